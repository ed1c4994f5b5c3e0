#include "sim/judge/departure_judge.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/consensus/quorum.h"
#include "engine/types/ids.h"
#include "engine/types/member.h"
#include "engine/types/saved_state.h"
#include "engine/wire/codec.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/endings.h"
#include "sim/judge/evidence.h"
#include "sim/judge/quorums.h"

namespace cachalot::sim {
namespace {

// Whether the event says that an administrator has declared the node's cluster
// lost, at this node or at its successor (engine/birth/README.md, B17).
bool DeclaresLoss(const JudgedStep& step) {
  if (std::holds_alternative<RecoveryOrdered>(step.event)) return true;
  const auto* const frame = std::get_if<FrameReceived>(&step.event);
  if (frame == nullptr) return false;
  const absl::StatusOr<Envelope> envelope = Decode(frame->bytes);
  const auto* const list =
      envelope.ok() ? std::get_if<PushPull>(&envelope->message) : nullptr;
  return list != nullptr &&
         std::ranges::contains(list->predecessors, step.cluster,
                               &Predecessor::cluster);
}

// Whether the voters that a node knew when it gave up its cluster could elect a
// leader, with its help (engine/birth/README.md, B9).
bool CouldElect(const JudgedStep& step) {
  absl::btree_set<NodeId> able = FindAble(step.world, step.cluster);
  able.insert(step.process.node);
  // An administrator knows the real voters, also those that the node has
  // missed.
  if (DeclaresLoss(step) &&
      step.evidence.clusters.at(step.cluster).log.last() > LogIndex()) {
    if (!CanCommit(able, FindBindingVoters(step.evidence, step.cluster)))
      return false;
  }
  const Configuration& known = step.process.log.known_voters();
  const auto is_broken = [&able](const std::vector<Voter>& voters) {
    const auto running = std::ranges::count_if(
        voters,
        [&able](const Voter& voter) { return able.contains(voter.id); });
    return !voters.empty() &&
           static_cast<size_t>(running) < MajorityOf(voters.size());
  };
  return !is_broken(known.voters) && !is_broken(known.outgoing);
}

}  // namespace

void DepartureJudge::NoteRequest(const JudgedStep& step,
                                 const LeaveRequested& leave) {
  // It has stopped with its place kept, and only waits for its last save.
  if (comes_back_ && step.node.has_left() && !step.node.memory().has_left)
    return;
  const absl::Duration timeout = step.node.options().lease.leave_timeout;
  const Now& now = step.world.reading();
  if (!leaves_) {
    leave_by_ = {now.slow + timeout, now.fast + timeout};
    asked_to_leave_at_ = step.world.now();
    comes_back_ = step.node.options().keeps_log;
    left_before_ = step.node.memory().has_left;
  }
  // Whoever says so last wants it to leave for good.
  comes_back_ &= leave.comes_back;
  leaves_ = true;
  is_forced_ |= leave.is_forced;
}

void DepartureJudge::NoteRefusedDeparture(const JudgedStep& step) {
  if (is_forced_ || comes_back_ || !leave_by_.IsDue(step.world.reading())) {
    step.Fail("refused to leave although it had to, or had time left");
  }
  leaves_ = false;
  leave_by_ = Deadline();
  refused_at_ = step.world.now();
}

// Late by either clock: the session and the vote use different ones.
void DepartureJudge::NoteDeparture(const JudgedStep& step) {
  if (!step.node.has_left() || std::exchange(has_left_, true)) return;
  const ProcessRecord& process = step.process;
  ++step.evidence.counters.departures;
  Departure departure = {.is_late = leave_by_.IsDue(step.world.reading())};
  if (departure.is_late) ++step.evidence.counters.late_departures;
  const auto cluster = step.evidence.clusters.find(step.cluster);
  for (const auto& [id, fact] : step.node.membership().others()) {
    // Nobody waits for one that was kicked, also if it does not know yet.
    const bool was_kicked = cluster != step.evidence.clusters.end() &&
                            cluster->second.configurations.last().HasKicked(id);
    if (fact.state > MemberState::kSuspect || was_kicked) continue;
    for (const auto& [host, other] : step.evidence.processes) {
      const bool stays = other.node == id && !other.departure.leaves_ &&
                         other.departure.refused_at_ <= asked_to_leave_at_ &&
                         !other.is_outdated && other.cluster == process.cluster;
      departure.somebody_stays |= stays;
    }
  }
  if (cluster != step.evidence.clusters.end()) {
    // Its own session, not that of an earlier process that died.
    departure.has_session =
        cluster->second.model.HasSession(step.node.client().session());
    const Configuration& agreed = cluster->second.configurations.last();
    departure.is_voter =
        agreed.Contains(process.node) ||
        Configuration{.voters = agreed.outgoing}.Contains(process.node);
    departure.takes_quorum_along = TakesQuorumAlong(step);
  }
  departure.comes_back = comes_back_;
  departure.is_forced = is_forced_;
  // Nobody can close its session then.
  departure.is_led = step.evidence.options.clocks_in_bound &&
                     process.led_at.has_value() &&
                     step.world.now() - *process.led_at <
                         3 * step.node.options().consensus.election_timeout;
  departure.has_given_up = step.node.memory().has_left && !left_before_;
  departure.was_kicked =
      cluster != step.evidence.clusters.end() &&
      cluster->second.configurations.last().HasKicked(process.node);
  fate_ = FateOf(departure);
  // A cluster that has ended for another closes no session and changes no vote.
  const bool has_ended = cluster != step.evidence.clusters.end() &&
                         cluster->second.table.succession().end.has_value();
  if (!process.is_outdated && !has_ended) step.Check(CheckDeparture(departure));
}

// Whether the node that has just left was needed by members that stay.
bool DepartureJudge::TakesQuorumAlong(const JudgedStep& step) const {
  absl::btree_set<NodeId> able = FindAble(step.world, step.cluster);
  const std::vector<Configuration> known = {
      step.evidence.clusters.at(step.cluster).configurations.last()};
  // A change of voters that is not committed may have ended the quorum already.
  if (!CanCommit(able, known) ||
      !MayGoOn(step.evidence, step.world, step.cluster))
    return false;
  able.erase(step.process.node);
  if (CanCommit(able, FindKnownVoters(step.evidence, step.world, step.cluster)))
    return false;
  // A member stays unless it was asked to leave at the same time.
  return std::ranges::any_of(step.evidence.processes, [&](const auto& running) {
    const ProcessRecord& other = running.second;
    return able.contains(other.node) && other.log.last() > LogIndex() &&
           !known[0].HasKicked(other.node) &&
           (!other.departure.leaves_ || other.departure.comes_back_) &&
           other.departure.refused_at_ <= asked_to_leave_at_;
  });
}

void CheckGivenUp(const JudgedStep& step) {
  // How long a node waits is by its own clock.
  if (!step.evidence.options.clocks_in_bound || !CouldElect(step)) return;
  const ProcessRecord& process = step.process;
  if (process.is_outdated) return;
  Endings::GivenUp given_up = {.cluster = step.cluster,
                               .took_part = process.log.commit() > LogIndex()};
  if (process.led_at.has_value()) {
    given_up.leaderless = step.world.now() - *process.led_at;
  }
  step.Check(step.evidence.cluster_endings.CheckGivenUp(given_up));
}

}  // namespace cachalot::sim
