#include "sim/judge/judge.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/base/overloaded.h"
#include "engine/birth/majority_watch.h"
#include "engine/client/client.h"
#include "engine/consensus/consensus.h"
#include "engine/membership/membership.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"
#include "engine/types/member.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "engine/wire/parcel.h"
#include "sim/judge/convergence.h"
#include "sim/world/network.h"

// The events and actions of nodes, and what their callers believe. The log is
// judged in judge_log.cc.

namespace cachalot::sim {
namespace {

// How long a caller waits for its answer at most.
absl::Duration PatienceFor(const Request& request, const NodeOptions& options) {
  if (const auto* watch = std::get_if<WatchRequest>(&request)) {
    return watch->wait + options.lease.request_timeout;
  }
  const auto* acquire = std::get_if<AcquireRequest>(&request);
  const bool waits = acquire != nullptr && acquire->wait > absl::ZeroDuration();
  return waits ? std::min(acquire->wait, limits::WaitMax())
               : options.lease.request_timeout;
}

// What is decoded each time: what promises something, and what is rare.
bool IsAlwaysRead(const std::string& sent) {
  static const size_t kRedirect = Message(Redirect()).index();
  static const size_t kVote = Message(VoteReply()).index();
  static const size_t kAppend = Message(AppendReply()).index();
  static const size_t kSnapshot = Message(SnapshotReply()).index();
  const size_t kind = KindOfEncoded(sent);
  return kind == kVote || kind == kAppend || kind == kSnapshot ||
         kind == kRedirect;
}

// Clusters that were bootstrapped apart cannot agree on their tokens. One pair
// in 1,024 draws the same low bits, and may then grant the same token.
bool SharesTokenBits(const Judge& judge, ClusterId cluster) {
  const auto bits = [&judge](ClusterId id) {
    return judge.table(id).last_token().number() % TokenCounter::kDenseStep;
  };
  for (const ClusterId other : judge.clusters()) {
    if (other != cluster && bits(other) == bits(cluster)) return true;
  }
  return false;
}

}  // namespace

Judge::Judge(JudgeOptions options)
    : options_(options), observed_tokens_(options.clocks_in_bound) {}
Judge::Judge(const Judge& other) = default;
Judge& Judge::operator=(const Judge& other) = default;
Judge::Judge(Judge&& other) noexcept = default;
Judge& Judge::operator=(Judge&& other) noexcept = default;
Judge::~Judge() = default;

void Judge::Started(const World& world, HostId host) {
  ++counters_.processes;
  const Node& node = *world.node(host);
  Process process;
  process.node = process.saves_as = node.id();
  vote_rules_.ObserveNode(node.id(), node.options());
  const std::optional<SavedState> kept = world.disk(host).Kept();
  const bool goes_on = kept.has_value() && kept->identity.node == node.id();
  process.is_outdated = world.IsOutdated(host);
  if (!process.is_outdated) {
    saved_[node.id()] = goes_on ? SavedLog(*kept) : SavedLog();
  }
  process.is_saved_as = goes_on;
  if (goes_on) {
    LogIndex index = kept->first;
    for (const Entry& entry : kept->entries) {
      process.appended[index] = entry;
      index = index.Next();
    }
  }
  const Consensus& consensus = node.consensus();
  process.applied = consensus.applied();
  process.commit = consensus.commit();
  process.last = process.commit;
  process.configuration_index = consensus.log().configuration_index();
  process.known_voters = consensus.configuration();
  process.session_end = node.client().session_belief_end();
  if (goes_on) {
    process.term.Observe(kept->term.value());
    process.vote.Observe(kept->term, kept->vote);
  }
  processes_[host] = std::move(process);
  if (goes_on && !kept->vote.IsNone()) {
    Complaint complaint = votes_.ObserveVote(node.id(), kept->term, kept->vote);
    if (complaint.has_value()) Complain(world, host, *std::move(complaint));
  }
}

void Judge::Observed(const World& world, HostId host,
                     const Observation& observation) {
  const auto* const dissolved = std::get_if<ClusterDissolved>(&observation);
  if (dissolved != nullptr &&
      dissolved->reason == ClusterDissolved::Reason::kOldState &&
      !processes_.at(host).is_outdated) {
    Complain(world, host, "takes its disk for an old copy, and it is none");
  }
  if (dissolved != nullptr &&
      dissolved->reason == ClusterDissolved::Reason::kAgreed) {
    // The node may be the first to commit the cluster's end, and its log is
    // gone when the step has ended.
    Process& process = processes_.at(host);
    const Event event = TimeAdvanced{};
    const Step step = {.world = world,
                       .host = host,
                       .node = *world.node(host),
                       .event = event,
                       .process = process,
                       .cluster = process.cluster};
    const LogIndex end = std::min(step.node.consensus().commit(), process.last);
    while (process.commit < end) {
      process.commit = process.commit.Next();
      NoteCommit(step, ClusterOf(step.node), process.commit);
    }
  }
  const auto* const member = std::get_if<MemberChanged>(&observation);
  if (member != nullptr && processes_.contains(host)) {
    processes_.at(host).news.ObserveChange(
        *member, world.node(host)->now().slow,
        world.node(host)->options().membership.reap_after);
  }
  const bool is_lost = std::holds_alternative<MajorityLost>(observation);
  if (!is_lost && !std::holds_alternative<MajorityBack>(observation)) return;
  const auto found = processes_.find(host);
  if (found != processes_.end()) {
    found->second.majority_news.push_back(is_lost);
  }
}

void Judge::Stopping(const World&, HostId host) {
  const auto found = processes_.find(host);
  // It started before this judge watched.
  if (found == processes_.end()) return;
  endings_[found->second.node] = {found->second.fate, host};
  processes_.erase(found);
}

// The log before answers and notices: these may depend on an entry that the
// same step has committed.
void Judge::Stepped(const World& world, HostId host, const Event& event,
                    const Actions& actions) {
  ++counters_.steps;
  const Node& node = *world.node(host);
  Process& process = processes_.at(host);
  Step step = {.world = world,
               .host = host,
               .node = node,
               .event = event,
               .process = process,
               .cluster = process.cluster};
  if (node.id() != process.node) NoteNewName(step);
  process.cluster = node.identity().cluster;
  NoteEvent(step);
  for (const Action& action : actions) {
    if (const auto* order = std::get_if<SaveState>(&action)) {
      NoteOrder(step, *order);
      const std::optional<Snapshot>& snapshot = order->change.snapshot;
      if (snapshot.has_value()) step.snapshots.push_back(&*snapshot);
    }
  }
  if (!process.cluster.IsNone()) NoteLog(step, ClusterOf(node));
  for (const Action& action : actions) NoteAction(step, action);
  Check(step, process.term.Observe(node.consensus().term().value()));
  Check(step,
        process.vote.Observe(node.consensus().term(), node.consensus().vote()));
  Check(step,
        process.incarnation.Observe(node.membership().self().incarnation));
  if (!node.consensus().leader().IsNone()) process.led_at = world.read_at();
  CheckAnnounced(step);
  NoteMajority(step);
  // Nobody forges here (engine/README.md, D6).
  if (node.stats().impersonations > 0) {
    Check(step, "it has taken an honest message for an impersonation");
  }
  const bool is_thorough = world.steps() % options_.invariants_every == 0;
  const FastInstant session_end = node.client().session_belief_end();
  if (session_end != process.session_end) step.beliefs_grew = true;
  process.session_end = session_end;
  // A renewal that was answered kUnknown may yet succeed.
  process.has_late_renewals &= !process.beliefs.held().empty();
  step.beliefs_grew |= process.has_late_renewals;
  if (step.beliefs_grew || is_thorough) NoteBeliefs(step);
  for (const std::string& key : step.granted) {
    Check(step, CheckSole(world, process.cluster, key));
  }
  if (is_thorough) {
    NoteMembers(step);
    Check(step, process.answers.CheckDeadlines(world.reading().fast));
    node.CheckInvariants();
  }
}

Judge::Cluster::Cluster(const JudgeOptions& options)
    : time(options.clocks_in_bound
               ? std::optional<int64_t>(options.rate_bound_ppm)
               : std::nullopt),
      leases(options.rate_bound_ppm) {}

Judge::Cluster& Judge::ClusterOf(const Node& node) {
  const Identity& identity = node.identity();
  const auto [found, is_new] =
      clusters_.try_emplace(identity.cluster, options_);
  if (is_new) cluster_order_.push_back(identity.cluster);
  return found->second;
}

void Judge::Complain(const World& world, HostId host, std::string sentence) {
  violations_.push_back(
      {std::move(sentence), host, world.steps(), world.now()});
}

void Judge::Fail(const Step& step, const std::string& sentence) {
  Complain(step.world, step.host, sentence);
}

// The node gave up its cluster and looks for another one under a new id.
void Judge::NoteNewName(Step& step) {
  ++counters_.dissolutions;
  CheckGivenUp(step);
  step.dissolved = true;
  Named& named = step.process;
  if (!named.is_outdated)
    endings_[named.node] = {Fate::kStartedOver, step.host};
  named = Named();
  named.node = step.node.id();
  vote_rules_.ObserveNode(named.node, step.node.options());
}

void Judge::CheckGivenUp(const Step& step) {
  // How long a node waits is by its own clock.
  if (!options_.clocks_in_bound || !CouldElect(step)) return;
  const Named& named = step.process;
  if (named.is_outdated) return;
  Endings::GivenUp given_up = {.cluster = step.cluster,
                               .took_part = named.commit > LogIndex()};
  if (named.led_at.has_value()) {
    given_up.leaderless = step.world.now() - *named.led_at;
  }
  Check(step, cluster_endings_.CheckGivenUp(given_up));
}

// --- Events ------------------------------------------------------------------

void Judge::NoteEvent(const Step& step) {
  if (const auto* submitted = std::get_if<RequestSubmitted>(&step.event)) {
    NoteRequest(step, *submitted);
  }
  if (const auto* saved = std::get_if<StateSaved>(&step.event)) {
    NoteSaved(step, saved->save);
  }
  if (const auto* leave = std::get_if<LeaveRequested>(&step.event)) {
    // It has stopped with its place kept, and only waits for its last save.
    if (step.process.comes_back && step.node.has_left() &&
        !step.node.memory().has_left)
      return;
    const absl::Duration timeout = step.node.options().lease.leave_timeout;
    const Now& now = step.world.reading();
    if (!step.process.leaves) {
      step.process.leave_by = {now.slow + timeout, now.fast + timeout};
      step.process.asked_to_leave_at = step.world.now();
      step.process.comes_back = step.node.options().keeps_log;
      step.process.left_before = step.node.memory().has_left;
    }
    // Whoever says so last wants it to leave for good.
    step.process.comes_back &= leave->comes_back;
    step.process.leaves = true;
    step.process.is_forced |= leave->is_forced;
  }
}

void Judge::NoteRequest(const Step& step, const RequestSubmitted& submitted) {
  Process& process = step.process;
  process.answers.ObserveRequest(
      submitted.request, step.world.reading().fast +
                             PatienceFor(submitted.body, step.node.options()));
  if (const auto* acquire = std::get_if<AcquireRequest>(&submitted.body)) {
    process.acquires[submitted.request] = {acquire->key, acquire->demand,
                                           acquire->holding, acquire->also,
                                           acquire->portable};
  }
  const bool reads = std::holds_alternative<ListLocksRequest>(submitted.body) ||
                     std::holds_alternative<GetRequest>(submitted.body) ||
                     std::holds_alternative<WatchRequest>(submitted.body);
  const auto cluster = clusters_.find(process.cluster);
  if (reads && cluster != clusters_.end()) {
    Reading& reading = process.readings[submitted.request];
    reading = {submitted.body, cluster->first, cluster->second.log.last()};
    const Consensus& consensus = step.node.consensus();
    if (consensus.leads()) reading.led = consensus.term();
  }
  if (std::holds_alternative<RenewRequest>(submitted.body)) {
    process.renewals.insert(submitted.request);
  }
}

void Judge::NoteSaved(const Step& step, SaveId save) {
  Process& process = step.process;
  while (!process.unsaved.empty() && process.unsaved.front().save <= save) {
    const StateChange& change = process.unsaved.front().change;
    if (change.identity.has_value()) {
      process.saves_as = change.identity->node;
      // Without its cluster the next process would not go on with it.
      process.is_saved_as = !change.identity->cluster.IsNone();
    }
    saved_[process.saves_as].Apply(change);
    if (change.term.has_value() && !change.vote.IsNone()) {
      Check(step,
            votes_.ObserveVote(process.saves_as, *change.term, change.vote));
    }
    process.unsaved.pop_front();
  }
}

void Judge::NoteOrder(const Step& step, const SaveState& order) {
  Process& process = step.process;
  process.unsaved.push_back(order);
  LogIndex index = order.change.first;
  for (const Entry& entry : order.change.entries) {
    if (index > process.commit) process.appended[index] = entry;
    index = index.Next();
  }
}

void Judge::NoteMembers(const Step& step) {
  for (const auto& [id, member] : step.node.membership().others()) {
    Check(step, step.process.news.ObserveMember(id, member.incarnation,
                                                member.state));
  }
}

// --- Actions -----------------------------------------------------------------

void Judge::NoteAction(Step& step, const Action& action) {
  std::visit(Overloaded{
                 [&](const SendDatagram&) {},
                 [&](const SendFrame& send) { NoteBytes(step, send.bytes); },
                 [&](const AnswerFrame& send) { NoteBytes(step, send.bytes); },
                 [&](const SaveState&) {},  // noted before
                 [&](const AnswerRequest& answer) { NoteAnswer(step, answer); },
                 [&](const NotifyHolder& notice) { NoteNotice(step, notice); },
                 [&](const AnnounceStanding&) {},
                 [&](const LeaveCompleted&) { NoteDeparture(step); },
                 [&](const LeaveRefused&) { NoteRefusedDeparture(step); },
                 [&](const AnnounceSession& session) {
                   step.process.announced = session;
                 },
             },
             action);
}

// Drivers know the end of the session's belief by AnnounceSession alone.
void Judge::CheckAnnounced(const Step& step) {
  const Client& client = step.node.client();
  if (!client.has_session()) return;
  const AnnounceSession& announced = step.process.announced;
  if (announced.session == client.session() &&
      announced.belief_end == client.session_belief_end()) {
    return;
  }
  Complain(step.world, step.host,
           Say("believes in session ", client.session().number, " until ",
               client.session_belief_end().nanoseconds(),
               ", and has announced session ", announced.session.number,
               " until ", announced.belief_end.nanoseconds()));
}

void Judge::NoteBytes(const Step& step, const std::string& bytes) {
  if (bytes.size() > kPromiseBytesMax || DecodeParcel(bytes).has_value())
    return;
  const bool is_due = ++counters_.frames % options_.frames_every == 0;
  if (!is_due && !IsAlwaysRead(bytes)) return;
  const absl::StatusOr<Envelope> envelope = Decode(bytes);
  if (!envelope.ok()) {
    Complain(step.world, step.host,
             absl::StrCat("a node sent what does not decode: ",
                          envelope.status().message()));
    return;
  }
  if (const auto* vote = std::get_if<VoteReply>(&envelope->message)) {
    NotePromise(step, *envelope, *vote);
  }
  if (const auto* reply = std::get_if<AppendReply>(&envelope->message)) {
    NotePromise(step, envelope->from, *reply);
  }
  if (const auto* reply = std::get_if<SnapshotReply>(&envelope->message)) {
    NotePromise(step, envelope->from, *reply);
  }
  const auto* redirect = std::get_if<Redirect>(&envelope->message);
  if (redirect != nullptr && redirect->busy) ++counters_.refusals;
}

// Promises are those of the id that sent them: the node may have started over
// within the same step.

void Judge::NotePromise(const Step& step, const Envelope& envelope,
                        const VoteReply& reply) {
  if (!reply.granted || reply.is_pre_vote) return;
  ++counters_.votes;
  const NodeId voter = envelope.from;
  CheckName(step, voter);
  Check(step, CheckVotePromise(saved_[voter], envelope.to, reply));
  Check(step, votes_.ObserveVote(voter, reply.term, envelope.to));
}

void Judge::NotePromise(const Step& step, NodeId from,
                        const AppendReply& reply) {
  if (!reply.accepted) return;
  CheckName(step, from);
  const Consensus& consensus = step.node.consensus();
  std::optional<Term> own;
  if (consensus.term() == reply.term &&
      reply.index >= consensus.first_index() &&
      reply.index <= consensus.last_index()) {
    own = consensus.TermAt(reply.index);
  }
  Check(step, CheckAppendPromise(saved_[from], reply, own));
}

// A part of a snapshot promises nothing. The snapshot is complete and installed
// if the node's commit index has reached it.
void Judge::NotePromise(const Step& step, NodeId from,
                        const SnapshotReply& reply) {
  if (reply.received == 0) return;
  if (step.node.consensus().commit() < reply.index) {
    ++counters_.snapshot_parts;
    return;
  }
  CheckName(step, from);
  Check(step, CheckSnapshotPromise(saved_[from], reply));
}

// A node whose id is not saved would come back under another and not keep the
// promise.
void Judge::CheckName(const Step& step, NodeId from) {
  ++counters_.promises;
  const Process& process = step.process;
  if (step.world.disk(step.host).IsOldCopyOf(from)) {
    return Fail(step,
                Say(from, " made a promise with an old copy of its disk"));
  }
  if (process.is_saved_as && process.saves_as == from) return;
  Complain(step.world, step.host,
           Say(from, " made a promise before its id was saved"));
}

void Judge::NoteAnswer(Step& step, const AnswerRequest& answer) {
  Process& process = step.process;
  Check(step, process.answers.ObserveAnswer(answer.request));
  if (process.renewals.erase(answer.request) == 1) {
    step.beliefs_grew = true;
    process.has_late_renewals |= answer.answer.outcome == Outcome::kUnknown;
  }
  const auto reading = process.readings.extract(answer.request);
  if (!reading.empty()) NoteReading(step, reading.mapped(), answer.answer);
  const auto found = process.acquires.find(answer.request);
  if (found == process.acquires.end()) return;
  auto [key, demand, holding, also, portable] = std::move(found->second);
  process.acquires.erase(found);
  if (answer.answer.outcome == Outcome::kNotHeld) {
    NoteRefusedMove(step, key, portable);
  }
  if (answer.answer.outcome != Outcome::kOk) return;
  ++counters_.grants_told;
  if (!demand.IsPlain()) ++counters_.shared_grants_told;
  const FencingToken& token = answer.answer.token;
  // Of two who have it together, the later may hear first.
  // A portable grant is told again with each move.
  const bool is_portable = answer.answer.is_portable;
  const bool is_new =
      !is_portable || ClusterOf(step.node).portable_told.insert(token).second;
  const bool has_order = demand.IsPlain() && holding.empty() && is_new &&
                         portable.resumes.IsNone();
  if (has_order) {
    Check(step, observed_tokens_.ObserveGrant(
                    NameOfLock(key, process.cluster), token,
                    step.world.read_at(), step.world.now(), process.cluster,
                    options_.clusters_apart &&
                        SharesTokenBits(*this, process.cluster)));
  }
  if (has_order && options_.clocks_in_bound) {
    Check(step, process.tokens.ObserveGrant(key, token, step.world.read_at(),
                                            step.world.now()));
  }
  Check(step, process.beliefs.ObserveGrant(
                  answer.request, key, token, step.node.client().session(),
                  demand, std::move(holding), also, is_portable));
  if (!also.empty()) ++counters_.several_keys_told;
  if (!answer.answer.values.empty()) ++counters_.values_told;
  std::vector<KeyDemand> keys = std::move(also);
  keys.insert(keys.begin(), {std::move(key), demand});
  // Otherwise a grant may be handed out after its end, without its values.
  // So may a portable grant that its holder has released elsewhere.
  const bool is_released =
      is_portable && !ClusterOf(step.node).model.IsHeld(keys[0].key, token);
  if (options_.clocks_in_bound && !step.dissolved && !is_released) {
    Check(step, ClusterOf(step.node).stories.CheckGrant(keys, answer.answer));
  }
  for (KeyDemand& granted : keys) {
    step.granted.push_back(std::move(granted.key));
  }
  step.beliefs_grew = true;
}

// Two clusters that were founded apart each have a lock of that key, until one
// of them ends.
std::string Judge::NameOfLock(const std::string& key, ClusterId cluster) const {
  if (!options_.clusters_apart) return key;
  return absl::StrCat(key, "@", cluster.ToShortString());
}

void Judge::NoteReading(const Step& step, const Reading& reading,
                        const Answer& answer) {
  if (answer.outcome != Outcome::kOk || reading.cluster != step.cluster) return;
  ++counters_.reads_told;
  const Cluster& cluster = clusters_.at(reading.cluster);
  const Consensus& consensus = step.node.consensus();
  if (consensus.leads() && reading.led == consensus.term()) {
    Check(step, CheckReadIndex(reading.asked, consensus.applied()));
  }
  if (const auto* watch = std::get_if<WatchRequest>(&reading.request)) {
    counters_.events_told += answer.news.events.size();
    return Check(
        step, cluster.stories.CheckWatch(*watch, reading.asked, answer.news));
  }
  if (const auto* get = std::get_if<GetRequest>(&reading.request)) {
    if (!get->token.IsNone() || answer.more) return;
    return Check(step,
                 cluster.stories.CheckGet(get->key, reading.asked, answer));
  }
  const auto& list = std::get<ListLocksRequest>(reading.request);
  // A lock that is held throughout the read may be attached only after it.
  if (!list.anchor.IsNone())
    return Check(step, cluster.reads.CheckAnswer(reading.asked, answer, {}));
  bool more = false;
  Check(step, cluster.reads.CheckAnswer(
                  reading.asked, answer,
                  cluster.table.List(list, ClusterTime(), &more)));
}

void Judge::NoteNotice(const Step& step, const NotifyHolder& notice) {
  if (!notice.anchor.IsNone()) return;  // the node has no belief in that grant
  LossFacts facts = {.now = step.world.Read(step.host).fast,
                     .has_left = step.process.leaves,
                     .dissolved = step.dissolved};
  if (const auto* submitted = std::get_if<RequestSubmitted>(&step.event)) {
    const auto* release = std::get_if<ReleaseRequest>(&submitted->body);
    facts.was_released = release != nullptr && release->key == notice.key &&
                         release->token == notice.token;
  }
  const auto cluster = clusters_.find(step.cluster);
  facts.was_kicked =
      cluster != clusters_.end() &&
      cluster->second.configurations.last().HasKicked(step.process.node);
  facts.is_granted = cluster != clusters_.end() &&
                     cluster->second.model.IsHeld(notice.key, notice.token);
  if (facts.is_granted) {
    facts.revoke_reason =
        cluster->second.model.RevokeReasonOf(notice.key, notice.token);
  }
  const bool is_portable = step.process.beliefs.IsPortable(notice.request);
  Check(step, step.process.beliefs.ObserveNotice(notice, facts));
  if (notice.belief == Belief::kSuspect) ++counters_.suspicions;
  if (notice.is_wanted) ++counters_.recalls_told;
  if (notice.belief != Belief::kLost || is_portable) return;
  if (facts.is_granted && notice.reason != LossReason::kReleased) {
    cluster->second.stories.ObserveLoss(notice.token);
  }
  ++counters_.losses;
  if (notice.reason == LossReason::kExpired) ++counters_.losses_by_expiry;
  if (notice.reason == LossReason::kRevoked) ++counters_.losses_by_revocation;
}

void Judge::NoteRefusedDeparture(const Step& step) {
  Process& process = step.process;
  if (process.is_forced || process.comes_back ||
      !process.leave_by.IsDue(step.world.reading())) {
    Fail(step, "refused to leave although it had to, or had time left");
  }
  process.leaves = false;
  process.leave_by = Deadline();
  process.refused_at = step.world.now();
}

// Late by either clock: the session and the vote use different ones.
void Judge::NoteDeparture(const Step& step) {
  const Process& process = step.process;
  ++counters_.departures;
  Departure departure = {.is_late =
                             process.leave_by.IsDue(step.world.reading())};
  if (departure.is_late) ++counters_.late_departures;
  const auto cluster = clusters_.find(step.cluster);
  for (const auto& [id, fact] : step.node.membership().others()) {
    // Nobody waits for one that was kicked, also if it does not know yet.
    const bool was_kicked = cluster != clusters_.end() &&
                            cluster->second.configurations.last().HasKicked(id);
    if (fact.state > MemberState::kSuspect || was_kicked) continue;
    for (const auto& [host, other] : processes_) {
      const bool stays = other.node == id && !other.leaves &&
                         other.refused_at <= process.asked_to_leave_at &&
                         !other.is_outdated && other.cluster == process.cluster;
      departure.somebody_stays |= stays;
    }
  }
  if (cluster != clusters_.end()) {
    // Its own session, not that of an earlier process that died.
    departure.has_session =
        cluster->second.model.HasSession(step.node.client().session());
    const Configuration& agreed = cluster->second.configurations.last();
    departure.is_voter =
        agreed.Contains(process.node) ||
        Configuration{.voters = agreed.outgoing}.Contains(process.node);
    departure.takes_quorum_along = TakesQuorumAlong(step);
  }
  departure.comes_back = process.comes_back;
  departure.is_forced = process.is_forced;
  // Nobody can close its session then.
  departure.is_led = options_.clocks_in_bound && process.led_at.has_value() &&
                     step.world.now() - *process.led_at <
                         3 * step.node.options().consensus.election_timeout;
  departure.has_given_up = step.node.memory().has_left && !process.left_before;
  departure.was_kicked =
      cluster != clusters_.end() &&
      cluster->second.configurations.last().HasKicked(process.node);
  step.process.fate = FateOf(departure);
  // A cluster that has ended for another closes no session and changes no vote.
  const bool has_ended = cluster != clusters_.end() &&
                         cluster->second.table.succession().end.has_value();
  if (!process.is_outdated && !has_ended)
    Check(step, CheckDeparture(departure));
}

// --- The majority ------------------------------------------------------------

void Judge::NoteMajority(const Step& step) {
  Process& process = step.process;
  const std::vector<bool> news = std::exchange(process.majority_news, {});
  // How long a node waits is by its own clock.
  if (!options_.clocks_in_bound || process.is_outdated) return;
  const Node& node = step.node;
  const bool follows = !node.consensus().leader().IsNone();
  const bool is_led = process.cluster.IsNone() || !node.leader().IsNone();
  process.has_followed = follows || (process.has_followed && !is_led);
  MajorityReports& reports = process.majority;
  MajorityReports::Facts facts;
  if (!is_led || !news.empty()) facts = FindMajorityFacts(step);
  for (const bool is_lost : news) {
    if (is_lost) ++counters_.majorities_lost;
    Check(step, is_lost ? reports.ObserveLost(facts) : reports.ObserveBack());
  }
  Check(step,
        is_led ? reports.ObserveLeader() : reports.ObserveLeaderless(facts));
}

MajorityReports::Facts Judge::FindMajorityFacts(const Step& step) const {
  const World& world = step.world;
  const Consensus& consensus = step.node.consensus();
  const Configuration& own = consensus.configuration();
  const bool is_part =
      step.process.has_followed ||
      (own.Contains(step.process.node) && consensus.last_index() > LogIndex());
  MajorityReports::Facts facts = {
      .now = world.now(),
      .clock = world.reading().slow,
      .patience = MajorityWatch::Patience(step.node.options().consensus)};
  for (const std::vector<Voter>* voters : {&own.voters, &own.outgoing}) {
    if (voters->empty()) continue;
    std::vector<MajorityReports::Voter>& list = facts.lists.emplace_back();
    for (const Voter& voter : *voters) {
      MajorityReports::Voter& seen = list.emplace_back();
      seen.id = voter.id;
      for (const auto& [host, other] : processes_) {
        const bool is_it = other.node == voter.id && !other.is_outdated &&
                           other.cluster == step.process.cluster &&
                           !world.node(host)->has_left();
        if (!is_it) continue;
        seen.runs = true;
        seen.is_reached = IsReached(step, host);
      }
    }
  }
  facts.must_report = is_part && !facts.lists.empty() &&
                      !world.IsSlow(step.host) && !world.network().HasClogs();
  return facts;
}

bool Judge::IsReached(const Step& step, HostId voter) const {
  const World& world = step.world;
  const Network& network = world.network();
  for (const HostId host : {step.host, voter}) {
    if (world.IsPaused(host) || world.IsSlow(host) ||
        world.SpeaksOtherVersion(host)) {
      return false;
    }
  }
  const Address own = HostAddress(step.host);
  const Address other = HostAddress(voter);
  return !network.IsCut(own, other) && !network.IsCut(other, own) &&
         !network.HasClogs();
}

// --- Beliefs -----------------------------------------------------------------

// A belief grows only by an answer to a keep-alive or a renewal, and is checked
// then.
void Judge::NoteBeliefs(const Step& step) {
  Process& process = step.process;
  const Client& client = step.node.client();
  const std::vector<Client::Held> all = client.held();
  if (all.size() != process.beliefs.held().size()) {
    Complain(step.world, step.host,
             Say("the node believes in ", all.size(), " locks, its callers in ",
                 process.beliefs.held().size()));
  }
  const auto cluster = clusters_.find(process.cluster);
  const FastInstant now = step.world.reading().fast;
  // It may tell its holders in parts, as long as it goes on at once.
  const bool is_being_told =
      step.node.options().lease.losses_per_step <
          LeaseOptions().losses_per_step &&
      step.node.NextDeadline().fast <= now + absl::Milliseconds(1);
  for (const Client::Held& held : all) {
    ++counters_.beliefs;
    Check(step, process.beliefs.ObserveBelief(held.request, held.token,
                                              client.session(), held.belief_end,
                                              now, is_being_told));
    if (!options_.clocks_in_bound || cluster == clusters_.end()) continue;
    const RealInstant until = EndOf(step.world, step.host, held.belief_end);
    if (held.is_portable || until <= step.world.now()) continue;
    Check(step, cluster->second.leases.CheckBelief(held.key, client.session(),
                                                   held.token, until));
  }
}

// A belief begins: nobody else may believe in the same lock at this instant,
// also no paused process. Beliefs that begin later are checked when they begin.
// Clusters that were founded apart do not know each other; one that was founded
// after another was lost waits until the beliefs of that one are over (B5 of
// engine/birth/README.md).
Complaint Judge::CheckSole(const World& world, ClusterId cluster,
                           const std::string& key) const {
  if (!options_.clocks_in_bound) return std::nullopt;
  std::vector<BeliefSpan> beliefs;
  for (const auto& [host, process] : processes_) {
    const bool is_apart = options_.clusters_apart && process.cluster != cluster;
    if (is_apart) continue;
    for (const auto& [request, held] : process.beliefs.held()) {
      const Demand* const demand = held.FindDemand(key);
      if (demand == nullptr || held.is_portable) continue;
      beliefs.push_back({HostName(host), held.token,
                         EndOf(world, host, held.until), *demand,
                         held.holding});
    }
  }
  AddHolderBeliefs(cluster, key, beliefs);
  return CheckSoleBelief(key, world.now(), beliefs);
}

RealInstant Judge::EndOf(const World& world, HostId host,
                         FastInstant until) const {
  return world.clock(host).fast.When(until.nanoseconds());
}

// --- Views -------------------------------------------------------------------

std::string Judge::Unsettled(const World& world) const {
  std::string apart = FindDisagreement(world);
  if (!apart.empty()) return apart;
  std::optional<ClusterId> cluster;
  for (const auto& [host, process] : processes_) {
    if (process.cluster.IsNone()) continue;
    if (process.cluster != cluster.value_or(process.cluster)) {
      return Say(HostName(host), " is in another cluster");
    }
    cluster = process.cluster;
  }
  if (!cluster.has_value()) return "";
  return FindLeftover(world, clusters_.at(*cluster).model);
}

Judge::Ending Judge::EndingOf(NodeId node) const {
  const auto found = endings_.find(node);
  return found == endings_.end() ? Ending() : found->second;
}

size_t Judge::unanswered() const {
  size_t count = 0;
  for (const auto& [host, process] : processes_) {
    count += process.answers.open();
  }
  return count;
}

std::vector<ClusterId> Judge::clusters() const { return cluster_order_; }

LogIndex Judge::committed(ClusterId cluster) const {
  return clusters_.at(cluster).log.last();
}

const Configuration& Judge::configuration(ClusterId cluster) const {
  return clusters_.at(cluster).configurations.last();
}

const LockTable& Judge::table(ClusterId cluster) const {
  return clusters_.at(cluster).table;
}

}  // namespace cachalot::sim
