#include "engine/core/leader_placement.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/consensus/quorum.h"
#include "engine/core/voter_survey.h"

namespace cachalot {
namespace {

// A rival's round trip is shorter by this factor, and by this much.
constexpr int kRivalFactor = 3;
constexpr absl::Duration RivalMargin() { return absl::Milliseconds(20); }

// In intervals of the survey: for how long a report counts, for how long a
// rival must be better, and for how long none must be for has_been_best. The
// last two exceed the time in which a median follows a change, or recovers from
// one burst of retransmissions.
constexpr int kReportIntervals = 3;
constexpr int kRivalIntervals = 6;
constexpr int kBestIntervals = 6;

// Each handover doubles the time before this node's next one, so many times.
constexpr int kYieldDoublingsMax = 7;
// Handovers are forgotten after this time without one.
constexpr absl::Duration YieldMemory() { return absl::Minutes(10); }

// About 10,000 commands. A leader that orders so much in a second answers late
// because of that work, and so would its successor.
constexpr uint64_t kBusyBytes = uint64_t{1} << 20;

bool IsBusyLeader(const NodeCore& core) {
  const Log& log = core.consensus.log();
  const ClusterTime now = core.consensus.TimeAt(core.now.slow);
  uint64_t bytes = 0;
  for (LogIndex index = log.last_index();
       index > log.base_index() && bytes < kBusyBytes &&
       now - log.TimeAt(index) <= absl::Seconds(1);
       index = index.Previous()) {
    bytes += log.Find(index)->payload.size();
  }
  return bytes >= kBusyBytes;
}

}  // namespace

void LeaderPlacement::OnPing(NodeCore& core, NodeId from, const Ping& ping) {
  Consensus& consensus = core.consensus;
  if (!consensus.leads() || !consensus.IsVoter(from) ||
      ping.leader_trip == absl::ZeroDuration()) {
    return;
  }
  const SlowInstant now = core.now.slow;
  if (tenure_.term != consensus.term()) {
    tenure_ = {.term = consensus.term(),
               .began = now,
               .since = now,
               .has_been_best = !consensus.was_handed_over()};
  }
  absl::erase_if(tenure_.reports, [&](const auto& report) {
    return !consensus.IsVoter(report.first);
  });
  SlowInstant last_report = tenure_.since;
  for (const auto& [voter, report] : tenure_.reports) {
    last_report = std::max(last_report, report.heard);
  }
  tenure_.reports[from] = {now, ping.leader_trip, ping.quorum_trip};
  if (now - last_yield_ >= YieldMemory()) yields_ = 0;

  const std::optional<LeaderYields> rival = FindRival(core);
  const absl::Duration interval = VoterSurvey::Interval(core.options.consensus);
  tenure_.has_been_best |=
      !tenure_.has_rival && now - tenure_.since >= kBestIntervals * interval;
  if (tenure_.has_rival && !rival.has_value()) {
    // Time without a rival cancels as much time with one, because a process
    // that is short of CPU time answers some pings at once.
    tenure_.since = std::min(now, tenure_.since + 2 * (now - last_report));
    tenure_.has_rival = tenure_.since < now;
  } else if (!tenure_.has_rival && rival.has_value()) {
    tenure_.since = now;
    tenure_.has_rival = true;
  }
  if (!rival.has_value() || !MayYield(core, *rival)) return;
  core.Note([&] {
    return absl::StrCat(rival->successor.ToShortString(),
                        " is better placed -> yield");
  });
  core.Observe([&] { return *rival; });
  yields_ = std::min(yields_ + 1, kYieldDoublingsMax);
  last_yield_ = tenure_.since = now;
  consensus.TransferTo(now, rival->successor, core.out);
}

const LeaderPlacement::Report* LeaderPlacement::FindReport(const NodeCore& core,
                                                           NodeId voter) const {
  const auto found = tenure_.reports.find(voter);
  const bool is_fresh =
      found != tenure_.reports.end() &&
      core.now.slow - found->second.heard <
          kReportIntervals * VoterSurvey::Interval(core.options.consensus);
  return is_fresh ? &found->second : nullptr;
}

// The leader's own round trips are those that its followers measure, because a
// process that is short of CPU time does not notice how long others wait.
std::optional<LeaderYields> LeaderPlacement::FindRival(
    const NodeCore& core) const {
  const Consensus& consensus = core.consensus;
  const std::vector<Voter>& voters = consensus.configuration().voters;
  const absl::Duration own_trip = TimeToMajority(voters, [&](NodeId id) {
    if (id == core.id()) return absl::ZeroDuration();
    const Report* const report = FindReport(core, id);
    return report == nullptr ? absl::InfiniteDuration() : report->leader_trip;
  });
  if (own_trip == absl::InfiniteDuration()) return std::nullopt;
  // Hysteresis: a rival remains one down to half of the threshold.
  const int leniency = tenure_.has_rival ? 2 : 1;
  std::optional<LeaderYields> best;
  for (const Voter& voter : voters) {
    const Report* const report = FindReport(core, voter.id);
    const bool is_fit = report != nullptr &&
                        report->quorum_trip > absl::ZeroDuration() &&
                        core.Answers(voter.id) && core.KeepsUp(voter.id) &&
                        !consensus.IsLeaving(voter.id);
    if (!is_fit) continue;
    const absl::Duration trip = report->quorum_trip;
    const bool is_in_zone = core.FindProfile(voter.id).is_in_leader_zone;
    const bool is_for_zone = is_in_zone && !core.profile.is_in_leader_zone;
    const bool is_faster =
        is_in_zone == core.profile.is_in_leader_zone &&
        leniency * own_trip >=
            std::max(kRivalFactor * trip, trip + RivalMargin()) &&
        !IsBusyLeader(core);
    if (!is_for_zone && !is_faster) continue;
    if (!best.has_value() ||
        std::pair(!is_for_zone, trip) <
            std::pair(!best->is_for_zone, best->successor_round_trip)) {
      best = {.successor = voter.id,
              .is_for_zone = is_for_zone,
              .own_round_trip = own_trip,
              .successor_round_trip = trip};
    }
  }
  return best;
}

bool LeaderPlacement::MayYield(const NodeCore& core,
                               const LeaderYields& rival) const {
  const SlowInstant now = core.now.slow;
  // If every leader is slow because of its load, the next one is as slow.
  const bool may_help = rival.is_for_zone || tenure_.has_been_best ||
                        now - tenure_.began >= YieldMemory();
  const absl::Duration wait = (kRivalIntervals << yields_) *
                              VoterSurvey::Interval(core.options.consensus);
  return may_help && now - tenure_.since >= wait &&
         core.phase == Phase::kMember && core.consensus.CanChangeVoters();
}

}  // namespace cachalot
