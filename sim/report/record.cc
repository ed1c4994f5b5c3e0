#include "sim/report/record.h"

#include <algorithm>
#include <type_traits>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/client/client.h"
#include "engine/consensus/consensus.h"
#include "engine/locks/lock_table.h"
#include "engine/node/node.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "engine/wire/parcel.h"
#include "sim/world/describe.h"
#include "sim/world/trace.h"

namespace cachalot::sim {
namespace {

MessageFamily FamilyOf(const Message& message) {
  return std::visit(
      [](const auto& m) {
        using M = std::decay_t<decltype(m)>;
        if constexpr (std::is_constructible_v<MembershipMessage, const M&> ||
                      std::is_constructible_v<BirthMessage, const M&> ||
                      std::is_constructible_v<MergeMessage, const M&>) {
          return MessageFamily::kMembership;
        } else if constexpr (std::is_constructible_v<ConsensusMessage,
                                                     const M&>) {
          return MessageFamily::kConsensus;
        } else {
          static_assert(std::is_constructible_v<ClientMessage, const M&>);
          return MessageFamily::kClient;
        }
      },
      message);
}

const char* RoleOf(const Node& node) {
  if (node.has_left()) return "left";
  if (node.identity().cluster.IsNone()) return "seeking";
  const Consensus& consensus = node.consensus();
  const bool is_idle = consensus.role() == Consensus::Role::kFollower &&
                       !consensus.IsVoter(node.id());
  return is_idle ? "member" : RoleName(consensus.role());
}

Describer DescriberOf(const Scene& scene) {
  return Describer(
      [&scene](const Address& address) { return scene.NameOf(address); });
}

uint64_t HashOf(const std::string& bytes) {
  TraceHash hash;
  hash.Add(bytes);
  return hash.value();
}

std::vector<LockInfo> AllLocks(const LockTable& table) {
  std::vector<LockInfo> locks;
  ListLocksRequest page;
  for (bool more = true; more;) {
    std::vector<LockInfo> next = table.List(page, table.time(), &more);
    std::move(next.begin(), next.end(), std::back_inserter(locks));
    if (locks.empty()) break;
    page.after = locks.back().key;
    page.after_token = locks.back().token;
  }
  return locks;
}

// Why the belief that was granted to `request` was lost in this step.
std::string LossOf(RequestId request, const Actions& actions) {
  for (const Action& action : actions) {
    const auto* notice = std::get_if<NotifyHolder>(&action);
    if (notice == nullptr || notice->request != request) continue;
    if (notice->belief == Belief::kLost) return LossReasonName(notice->reason);
  }
  return "released";
}

}  // namespace

const char* MessageFamilyName(MessageFamily family) {
  switch (family) {
    case MessageFamily::kMembership:
      return "membership";
    case MessageFamily::kConsensus:
      return "consensus";
    case MessageFamily::kClient:
      return "callers";
    case MessageFamily::kNoise:
      return "noise";
  }
  return "?";
}

Recording RecordBuilder::Take() {
  Recording taken = recording_;
  for (const auto& [id, host] : hosts_of_) {
    taken.names.emplace_back(id.ToShortString(), host);
  }
  const RealInstant end = taken.end;
  const auto close = [end](auto& spans) {
    for (auto& item : spans) item.span.end = std::min(item.span.end, end);
  };
  close(taken.roles);
  close(taken.pauses);
  close(taken.cuts);
  close(taken.holds);
  close(taken.waits);
  return taken;
}

// --- Processes ---------------------------------------------------------------

void RecordBuilder::Started(const Scene& scene, HostId host) {
  processes_[host] = Process();
  NoteRole(scene, host);
  UpdateCutsAndPauses(scene, "");
}

void RecordBuilder::Stopping(const Scene& scene, HostId host) {
  Process& process = processes_[host];
  const RealInstant now = scene.now();
  if (process.role.has_value()) recording_.roles[*process.role].span.end = now;
  if (process.pause.has_value()) {
    recording_.pauses[*process.pause].span.end = now;
  }
  for (const auto& [request, beliefs] : process.beliefs) {
    EndBeliefs(scene, beliefs, "its process is gone");
  }
  for (const auto& [request, wait] : process.waits) {
    recording_.waits[wait].span.end = now;
    recording_.waits[wait].outcome = "its process is gone";
  }
  processes_.erase(host);
}

void RecordBuilder::Intervened(const Scene& scene, HostId host,
                               absl::string_view what) {
  recording_.interventions.push_back({scene.now(), host, std::string(what)});
  UpdateCutsAndPauses(scene, what);
}

void RecordBuilder::Annotated(const Scene& scene, HostId host,
                              absl::string_view text, bool is_failure) {
  recording_.notes.push_back(
      {scene.now(), host, std::string(text), is_failure});
  UpdateCutsAndPauses(scene, "");
}

void RecordBuilder::UpdateCutsAndPauses(const Scene& scene,
                                        absl::string_view why) {
  recording_.host_count = scene.host_count();
  recording_.end = scene.now();
  UpdateCuts(scene, why);
  for (const auto& [host, process] : processes_) UpdatePause(scene, host);
}

void RecordBuilder::UpdateCuts(const Scene& scene, absl::string_view why) {
  if (scene.cuts() == cuts_) return;
  if (!cuts_.empty()) recording_.cuts.back().span.end = scene.now();
  cuts_ = scene.cuts();
  if (cuts_.empty()) return;
  CutSpan cut;
  cut.span.begin = scene.now();
  cut.text = std::string(why);
  for (const auto& [from, to] : cuts_) {
    cut.links.emplace_back(scene.HostAt(from), scene.HostAt(to));
  }
  recording_.cuts.push_back(std::move(cut));
}

void RecordBuilder::UpdatePause(const Scene& scene, HostId host) {
  Process& process = processes_.at(host);
  if (scene.IsPaused(host) == process.pause.has_value()) return;
  if (process.pause.has_value()) {
    recording_.pauses[*process.pause].span.end = scene.now();
    process.pause.reset();
    return;
  }
  process.pause = recording_.pauses.size();
  recording_.pauses.push_back({{scene.now()}, host});
}

// --- Steps -------------------------------------------------------------------

void RecordBuilder::Stepping(const Scene& scene, HostId host,
                             const Event& event) {
  UpdateCutsAndPauses(scene, "");
  RecordedStep step;
  step.at = scene.now();
  step.host = host;
  recording_.steps.push_back(std::move(step));
  is_stepping_ = true;
  NoteArrival(scene, event);
}

void RecordBuilder::Noted(absl::string_view decision) {
  // Decisions of a process while it starts belong to no step.
  if (is_stepping_) step().decisions.emplace_back(decision);
}

void RecordBuilder::Stepped(const Scene& scene, HostId host, const Event& event,
                            const Actions& actions) {
  is_stepping_ = false;
  for (const Action& action : actions) NoteAction(scene, host, action);
  NoteRole(scene, host);
  NoteHolds(scene, host);
  NoteWaits(scene, host, event, actions);
  NoteBeliefs(scene, host, actions);
}

void RecordBuilder::NoteAction(const Scene& scene, HostId host,
                               const Action& action) {
  // Comes with each answer to a keep-alive; NoteBeliefs() shows its effect.
  if (std::holds_alternative<AnnounceSession>(action)) return;
  RecordedAction recorded;
  if (const auto* datagram = std::get_if<SendDatagram>(&action)) {
    recorded.message = NoteSent(scene, host, datagram->to,
                                /*is_datagram=*/true, datagram->bytes);
  }
  if (const auto* frame = std::get_if<SendFrame>(&action)) {
    recorded.message = NoteSent(scene, host, frame->to,
                                /*is_datagram=*/false, frame->bytes);
  }
  if (const auto* answer = std::get_if<AnswerFrame>(&action)) {
    recorded.message = NoteSent(scene, host, answer->to,
                                /*is_datagram=*/false, answer->bytes);
  }
  if (!recorded.message.has_value()) {
    recorded.text = DescriberOf(scene).Describe(action);
  }
  step().actions.push_back(std::move(recorded));
}

void RecordBuilder::NoteRole(const Scene& scene, HostId host) {
  const Node& node = *scene.node(host);
  hosts_of_[node.id()] = host;
  std::optional<size_t>& current = processes_.at(host).role;
  const char* const role = RoleOf(node);
  const Term term = node.consensus().term();
  if (current.has_value()) {
    RoleSpan& last = recording_.roles[*current];
    if (last.role == role && last.term == term) return;
    last.span.end = scene.now();
  }
  current = recording_.roles.size();
  recording_.roles.push_back({{scene.now()}, host, role, term});
}

// --- Locks -------------------------------------------------------------------

void RecordBuilder::NoteHolds(const Scene& scene, HostId host) {
  const Node& node = *scene.node(host);
  if (node.identity().cluster.IsNone()) return;
  const auto [found, is_new] = clusters_.try_emplace(node.identity().cluster);
  Cluster& cluster = found->second;
  if (is_new) cluster.number = clusters_.size() - 1;
  if (node.consensus().applied() <= cluster.applied) return;
  cluster.applied = node.consensus().applied();

  std::vector<HoldSpan>& holds = recording_.holds;
  std::map<Hold, size_t> still;
  for (LockInfo& lock : AllLocks(node.table())) {
    if (lock.token.IsNone()) continue;
    const Hold hold(lock.key, lock.token, lock.holder.node);
    const auto held = cluster.holds.find(hold);
    if (held != cluster.holds.end()) {
      still[hold] = held->second;
      continue;
    }
    const auto holder = hosts_of_.find(lock.holder.node);
    still[hold] = holds.size();
    holds.push_back({{scene.now()},
                     std::move(lock.key),
                     cluster.number,
                     holder == hosts_of_.end() ? HostId() : holder->second,
                     lock.token.ToString(),
                     lock.demand});
  }
  for (const auto& [hold, index] : cluster.holds) {
    if (!still.contains(hold)) holds[index].span.end = scene.now();
  }
  cluster.holds = std::move(still);
}

void RecordBuilder::NoteBeliefs(const Scene& scene, HostId host,
                                const Actions& actions) {
  Process& process = processes_.at(host);
  auto& open = process.beliefs;
  absl::btree_set<RequestId> still;
  for (const Client::Held& held : scene.node(host)->client().held()) {
    still.insert(held.request);
    NoteBelief(scene, host, held);
  }
  for (auto belief = open.begin(); belief != open.end();) {
    if (still.contains(belief->first)) {
      ++belief;
      continue;
    }
    EndBeliefs(scene, belief->second, LossOf(belief->first, actions));
    process.acquires.erase(belief->first);
    belief = open.erase(belief);
  }
}

// The end of a belief is known when it begins. A paused holder learns late that
// its belief has ended, but by its clock it has.
void RecordBuilder::NoteBelief(const Scene& scene, HostId host,
                               const Client::Held& held) {
  std::vector<BeliefRecord>& beliefs = recording_.beliefs;
  std::vector<size_t>& open = processes_.at(host).beliefs[held.request];
  const bool is_suspect = held.belief == Belief::kSuspect;
  if (!open.empty() && beliefs[open.front()].is_suspect == is_suspect) {
    const RealInstant until = scene.When(host, held.belief_end);
    for (const size_t belief : open) beliefs[belief].span.end = until;
    return;
  }
  EndBeliefs(scene, open, /*ended_by=*/"");
  open.clear();
  for (BeliefRecord& belief : BeliefsIn(scene, host, held)) {
    open.push_back(beliefs.size());
    beliefs.push_back(std::move(belief));
  }
}

std::vector<BeliefRecord> RecordBuilder::BeliefsIn(
    const Scene& scene, HostId host, const Client::Held& held) const {
  BeliefRecord belief = {
      .span = {scene.now(), scene.When(host, held.belief_end)},
      .key = held.key,
      .holder = host,
      .token = held.token.ToString(),
      .is_suspect = held.belief == Belief::kSuspect,
      .demand = std::nullopt,
      .is_portable = held.is_portable};
  const auto cluster = clusters_.find(scene.node(host)->identity().cluster);
  if (cluster != clusters_.end()) belief.cluster = cluster->second.number;
  const auto& acquires = processes_.at(host).acquires;
  const auto asked = acquires.find(held.request);
  if (asked == acquires.end()) return {belief};
  belief.demand = asked->second.demand;
  for (const FencingToken& token : asked->second.holding) {
    belief.holding.push_back(token.ToString());
  }
  std::vector<BeliefRecord> beliefs = {belief};
  for (const KeyDemand& other : asked->second.also) {
    belief.key = other.key;
    belief.demand = other.demand;
    beliefs.push_back(belief);
  }
  return beliefs;
}

void RecordBuilder::EndBeliefs(const Scene& scene,
                               const std::vector<size_t>& beliefs,
                               absl::string_view ended_by) {
  for (const size_t belief : beliefs) {
    BeliefRecord& record = recording_.beliefs[belief];
    record.span.end = std::min(record.span.end, scene.now());
    record.ended_by = std::string(ended_by);
  }
}

void RecordBuilder::NoteWaits(const Scene& scene, HostId host,
                              const Event& event, const Actions& actions) {
  Process& process = processes_.at(host);
  if (const auto* submitted = std::get_if<RequestSubmitted>(&event)) {
    if (const auto* acquire = std::get_if<AcquireRequest>(&submitted->body)) {
      process.acquires[submitted->request] = *acquire;
      process.waits[submitted->request] = recording_.waits.size();
      recording_.waits.push_back(
          {{scene.now()}, acquire->key, host, submitted->request, ""});
    }
  }
  for (const Action& action : actions) {
    const auto* answer = std::get_if<AnswerRequest>(&action);
    if (answer == nullptr) continue;
    const auto found = process.waits.find(answer->request);
    if (found == process.waits.end()) continue;
    WaitSpan& wait = recording_.waits[found->second];
    wait.span.end = scene.now();
    wait.outcome = OutcomeName(answer->answer.outcome);
    process.waits.erase(found);
    if (answer->answer.outcome != Outcome::kOk) {
      process.acquires.erase(answer->request);
    }
  }
}

// --- Messages ----------------------------------------------------------------

void RecordBuilder::NoteArrival(const Scene& scene, const Event& event) {
  const HostId host = step().host;
  if (const auto* datagram = std::get_if<DatagramReceived>(&event)) {
    const Link link(scene.HostAt(datagram->from), host);
    step().message = Match(link, /*is_datagram=*/true, datagram->bytes);
  }
  if (const auto* frame = std::get_if<FrameReceived>(&event)) {
    const Link link(scene.HostAt(frame->from), host);
    step().message = Match(link, /*is_datagram=*/false, frame->bytes);
  }
  if (const auto* change = std::get_if<LinkChanged>(&event)) {
    // The frames of the broken stream are lost.
    if (!change->up) frames_[{host, scene.HostAt(change->peer)}].clear();
  }
  if (!step().message.has_value()) {
    step().event = DescriberOf(scene).Describe(event);
  }
}

std::optional<size_t> RecordBuilder::Match(const Link& link, bool is_datagram,
                                           const std::string& bytes) {
  const uint64_t hash = HashOf(bytes);
  const std::optional<size_t> message =
      is_datagram ? MatchDatagram(link, hash) : MatchFrame(link, hash);
  if (message.has_value()) {
    recording_.messages[*message].taken.push_back(recording_.steps.size() - 1);
  }
  return message;
}

std::optional<size_t> RecordBuilder::MatchFrame(const Link& link,
                                                uint64_t hash) {
  std::deque<Frame>& frames = frames_[link];
  const auto found =
      std::find_if(frames.begin(), frames.end(),
                   [hash](const Frame& frame) { return frame.hash == hash; });
  if (found == frames.end()) return std::nullopt;
  const size_t message = found->message;
  // Those before it can no longer arrive.
  frames.erase(frames.begin(), found + 1);
  return message;
}

std::optional<size_t> RecordBuilder::MatchDatagram(const Link& link,
                                                   uint64_t hash) {
  const auto found = datagrams_.find({link, hash});
  if (found == datagrams_.end()) return std::nullopt;
  Flight& flight = found->second;
  if (!flight.open.empty()) {
    flight.last_taken = flight.open.front();
    flight.open.pop_front();
  }
  return flight.last_taken;
}

std::optional<size_t> RecordBuilder::NoteSent(const Scene& scene, HostId from,
                                              const Address& to,
                                              bool is_datagram,
                                              const std::string& bytes) {
  RecordedMessage message;
  message.from = from;
  message.to = scene.HostAt(to);
  if (message.to == HostId()) return std::nullopt;
  message.is_datagram = is_datagram;
  message.sent = recording_.steps.size() - 1;
  const std::optional<Parcel> parcel = DecodeParcel(bytes);
  const absl::StatusOr<Envelope> envelope =
      Decode(parcel.has_value() ? parcel->message : bytes);
  if (envelope.ok()) {
    message.family = FamilyOf(envelope->message);
    message.text = Describer::Describe(envelope->message);
    message.kind = message.text.substr(0, message.text.find(' '));
  } else {
    message.kind = "noise";
    message.text = absl::StrCat(bytes.size(), " bytes of noise");
  }
  const size_t index = recording_.messages.size();
  const Link link(from, message.to);
  recording_.messages.push_back(std::move(message));
  if (is_datagram) {
    datagrams_[{link, HashOf(bytes)}].open.push_back(index);
  } else {
    frames_[link].push_back({HashOf(bytes), index});
  }
  return index;
}

}  // namespace cachalot::sim
