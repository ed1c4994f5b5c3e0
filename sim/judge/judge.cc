#include "sim/judge/judge.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "engine/base/overloaded.h"
#include "engine/node/node.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/complaint.h"
#include "sim/checkers/departure.h"
#include "sim/judge/caller_judge.h"
#include "sim/judge/convergence.h"
#include "sim/judge/departure_judge.h"
#include "sim/judge/durability_judge.h"
#include "sim/judge/log_judge.h"
#include "sim/judge/mutual_exclusion.h"
#include "sim/judge/quorums.h"

namespace cachalot::sim {
namespace {

// The node gave up its cluster and looks for another one under a new id.
void NoteNewName(JudgedStep& step) {
  ++step.evidence.counters.dissolutions;
  CheckGivenUp(step);
  step.dissolved = true;
  MemberRecord& member = step.process;
  if (!member.is_outdated)
    step.evidence.endings[member.node] = {Fate::kStartedOver, step.host};
  member = MemberRecord();
  member.node = step.node.id();
  step.process.majority.NoteNewId();
  step.evidence.vote_rules.ObserveNode(member.node, step.node.options());
}

void NoteEvent(const JudgedStep& step) {
  if (const auto* submitted = std::get_if<RequestSubmitted>(&step.event)) {
    step.process.callers.NoteRequest(step, *submitted);
  }
  if (const auto* saved = std::get_if<StateSaved>(&step.event)) {
    step.process.durability.NoteSaved(step, saved->save);
  }
  if (const auto* leave = std::get_if<LeaveRequested>(&step.event)) {
    step.process.departure.NoteRequest(step, *leave);
  }
}

void NoteMembers(const JudgedStep& step) {
  for (const auto& [id, member] : step.node.membership().others()) {
    step.Check(
        step.process.news.ObserveMember(id, member.incarnation, member.state));
  }
}

void NoteAction(JudgedStep& step, const Action& action) {
  ProcessRecord& process = step.process;
  std::visit(Overloaded{
                 [&](const SendDatagram&) {},
                 [&](const SendFrame& send) {
                   process.durability.NoteBytes(step, send.bytes);
                 },
                 [&](const AnswerFrame& send) {
                   process.durability.NoteBytes(step, send.bytes);
                 },
                 [&](const SaveState&) {},  // noted before
                 [&](const AnswerRequest& answer) {
                   process.callers.NoteAnswer(step, answer);
                 },
                 [&](const NotifyHolder& notice) {
                   process.callers.NoteNotice(step, notice);
                 },
                 [&](const AnnounceStanding&) {},
                 [](const LeaveCompleted&) {},
                 [&](const LeaveRefused&) {
                   process.departure.NoteRefusedDeparture(step);
                 },
                 [&](const AnnounceSession& session) {
                   process.callers.NoteSession(session);
                 },
             },
             action);
}

}  // namespace

Judge::Judge(JudgeOptions options) : evidence_(options) {}
Judge::Judge(const Judge& other) = default;
Judge& Judge::operator=(const Judge& other) = default;
Judge::Judge(Judge&& other) noexcept = default;
Judge& Judge::operator=(Judge&& other) noexcept = default;
Judge::~Judge() = default;

void Judge::Started(const World& world, HostId host) {
  ++evidence_.counters.processes;
  const Node& node = *world.node(host);
  ProcessRecord process;
  process.node = node.id();
  evidence_.vote_rules.ObserveNode(node.id(), node.options());
  const std::optional<SavedState> kept = world.disk(host).Kept();
  const bool goes_on = kept.has_value() && kept->identity.node == node.id();
  process.is_outdated = world.IsOutdated(host);
  if (!process.is_outdated) {
    evidence_.saved[node.id()] = goes_on ? SavedLog(*kept) : SavedLog();
    // A departure whose last save was lost has not happened.
    if (goes_on) evidence_.endings[node.id()] = {Fate::kCrashed, host};
  }
  process.durability = DurabilityJudge(node.id(), goes_on);
  process.log = LogJudge(node.consensus(), goes_on ? &*kept : nullptr);
  process.callers = CallerJudge(node.client().session_belief_end());
  if (goes_on) {
    process.term.Observe(kept->term.value());
    process.vote.Observe(kept->term, kept->vote);
  }
  evidence_.processes[host] = std::move(process);
  if (goes_on && !kept->vote.IsNone()) {
    Complaint complaint =
        evidence_.votes.ObserveVote(node.id(), kept->term, kept->vote);
    if (complaint.has_value())
      evidence_.Complain(world, host, *std::move(complaint));
  }
}

void Judge::Observed(const World& world, HostId host,
                     const Observation& observation) {
  const auto* const dissolved = std::get_if<ClusterDissolved>(&observation);
  if (dissolved != nullptr &&
      dissolved->reason == ClusterDissolved::Reason::kOldState &&
      !evidence_.processes.at(host).is_outdated) {
    evidence_.Complain(world, host,
                       "takes its disk for an old copy, and it is none");
  }
  if (dissolved != nullptr &&
      dissolved->reason == ClusterDissolved::Reason::kAgreed) {
    ProcessRecord& process = evidence_.processes.at(host);
    const Event event = TimeAdvanced{};
    const JudgedStep step = {.evidence = evidence_,
                             .world = world,
                             .host = host,
                             .node = *world.node(host),
                             .event = event,
                             .process = process,
                             .cluster = process.cluster};
    process.log.NoteLastCommits(step);
  }
  const auto* const member = std::get_if<MemberChanged>(&observation);
  if (member != nullptr && evidence_.processes.contains(host)) {
    evidence_.processes.at(host).news.ObserveChange(
        *member, world.node(host)->now().slow,
        world.node(host)->options().membership.reap_after);
  }
  const bool is_lost = std::holds_alternative<MajorityLost>(observation);
  if (!is_lost && !std::holds_alternative<MajorityBack>(observation)) return;
  const auto found = evidence_.processes.find(host);
  if (found != evidence_.processes.end()) {
    found->second.majority.NoteReport(is_lost);
  }
}

void Judge::Stopping(const World&, HostId host) {
  const auto found = evidence_.processes.find(host);
  // It started before this judge watched.
  if (found == evidence_.processes.end()) return;
  evidence_.endings[found->second.node] = {found->second.departure.fate(),
                                           host};
  evidence_.processes.erase(found);
}

// The log before answers and notices: these may depend on an entry that the
// same step has committed.
void Judge::Stepped(const World& world, HostId host, const Event& event,
                    const Actions& actions) {
  ++evidence_.counters.steps;
  const Node& node = *world.node(host);
  ProcessRecord& process = evidence_.processes.at(host);
  JudgedStep step = {.evidence = evidence_,
                     .world = world,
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
      process.durability.NoteOrder(*order);
      process.log.NoteOrder(*order);
      const std::optional<Snapshot>& snapshot = order->change.snapshot;
      if (snapshot.has_value()) step.snapshots.push_back(&*snapshot);
    }
  }
  if (!process.cluster.IsNone())
    process.log.NoteLog(step, evidence_.ClusterOf(node));
  for (const Action& action : actions) NoteAction(step, action);
  process.departure.NoteDeparture(step);
  step.Check(process.term.Observe(node.consensus().term().value()));
  step.Check(
      process.vote.Observe(node.consensus().term(), node.consensus().vote()));
  step.Check(process.incarnation.Observe(node.membership().self().incarnation));
  if (!node.consensus().leader().IsNone()) process.led_at = world.read_at();
  process.callers.CheckAnnounced(step);
  process.majority.NoteMajority(step);
  // Nobody forges here (engine/README.md, D6).
  if (node.stats().impersonations > 0) {
    step.Check("it has taken an honest message for an impersonation");
  }
  const bool is_thorough =
      world.steps() % evidence_.options.invariants_every == 0;
  process.callers.EndStep(step, is_thorough);
  if (is_thorough) {
    NoteMembers(step);
    node.CheckInvariants();
  }
}

void Judge::NoteHolderBelief(const World& world, HostId host,
                             const HolderBelief& belief) {
  CheckHolderBelief(evidence_, world, host, belief);
}

void Judge::NoteAgentPromise(const World& world, HostId host, ClusterId cluster,
                             const std::string& key, FencingToken token,
                             FastInstant end) {
  CheckAgentPromise(evidence_, world, host, cluster, key, token, end);
}

bool Judge::HadConflict(NodeId member, const std::string& key,
                        uint64_t since) const {
  const auto found = evidence_.conflicts.find({member, key});
  return found != evidence_.conflicts.end() && found->second >= since;
}

void Judge::Complain(const World& world, HostId host, std::string sentence) {
  evidence_.Complain(world, host, std::move(sentence));
}

// --- Views -------------------------------------------------------------------

std::string Judge::Unsettled(const World& world) const {
  std::string apart = FindDisagreement(world);
  if (!apart.empty()) return apart;
  std::optional<ClusterId> cluster;
  for (const auto& [host, process] : evidence_.processes) {
    if (process.cluster.IsNone()) continue;
    if (process.cluster != cluster.value_or(process.cluster)) {
      return Say(HostName(host), " is in another cluster");
    }
    cluster = process.cluster;
  }
  if (!cluster.has_value()) return "";
  return FindLeftover(world, evidence_.clusters.at(*cluster).model);
}

NodeEnding Judge::EndingOf(NodeId node) const {
  const auto found = evidence_.endings.find(node);
  return found == evidence_.endings.end() ? NodeEnding() : found->second;
}

size_t Judge::unanswered() const {
  size_t count = 0;
  for (const auto& [host, process] : evidence_.processes) {
    count += process.callers.unanswered();
  }
  return count;
}

std::vector<ClusterId> Judge::clusters() const {
  return evidence_.cluster_order;
}

LogIndex Judge::committed(ClusterId cluster) const {
  return evidence_.clusters.at(cluster).log.last();
}

const Configuration& Judge::configuration(ClusterId cluster) const {
  return evidence_.clusters.at(cluster).configurations.last();
}

const LockTable& Judge::table(ClusterId cluster) const {
  return evidence_.clusters.at(cluster).table;
}

bool Judge::MayGoOn(const World& world) const {
  return std::any_of(
      evidence_.cluster_order.begin(), evidence_.cluster_order.end(),
      [&](const ClusterId& cluster) { return MayGoOn(world, cluster); });
}

bool Judge::MayGoOn(const World& world, ClusterId cluster) const {
  return sim::MayGoOn(evidence_, world, cluster);
}

std::vector<Configuration> Judge::FindBindingVoters(ClusterId cluster) const {
  return sim::FindBindingVoters(evidence_, cluster);
}

}  // namespace cachalot::sim
