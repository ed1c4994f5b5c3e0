#include "engine/core/voter_survey.h"

#include <algorithm>
#include <cstddef>

#include "absl/algorithm/container.h"
#include "engine/consensus/quorum.h"
#include "engine/membership/probe.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// The median of five ignores a pause, and follows a change in three rounds.
constexpr size_t kTripsKept = 5;
// An answer counts if it comes within so many rounds.
constexpr size_t kRoundsKept = 4;
// A learner pings in one of so many ticks, and when the voters have changed.
constexpr int kTicksPerLearnerRound = 10;
// Above the numbers of Membership and of RollCall.
constexpr uint64_t kFirstSurveyProbe = uint64_t{1} << 61 | kStreamBit;

absl::Duration ForReport(absl::Duration trip) {
  if (trip == absl::InfiniteDuration()) return absl::ZeroDuration();
  return std::clamp(trip, absl::Nanoseconds(1), limits::ProbeMax());
}

// It ignores one pause, but not a process that pauses often.
absl::Duration SecondLongest(std::vector<absl::Duration> trips) {
  absl::c_sort(trips);
  return trips[std::max<size_t>(trips.size(), 2) - 2];
}

}  // namespace

absl::Duration VoterSurvey::Interval(const ConsensusOptions& options) {
  return std::max(absl::Seconds(1), 20 * options.heartbeat_interval);
}

void VoterSurvey::Fire(NodeCore& core) {
  const Consensus& consensus = core.consensus;
  const bool votes = consensus.IsVoter(core.id());
  const bool has_peers =
      consensus.configuration().voters.size() > (votes ? 1U : 0U);
  if (!has_peers || (!votes && consensus.leader().IsNone())) {
    next_tick_ = SlowInstant::Never();
    return;
  }
  if (next_tick_ > core.now.slow && next_tick_ != SlowInstant::Never()) return;
  const bool is_due = next_tick_ <= core.now.slow;
  // At random, so that the samples do not keep step with a throttled process.
  const absl::Duration interval = Interval(core.options.consensus);
  next_tick_ =
      core.now.slow + core.random.Between(interval - interval / 5, interval);
  if (!is_due) return;
  const LogIndex configured_at = consensus.log().configuration_index();
  if (votes || configured_at != surveyed_at_ ||
      ++ticks_skipped_ >= kTicksPerLearnerRound) {
    ticks_skipped_ = 0;
    surveyed_at_ = configured_at;
    PingVoters(core);
  }
}

void VoterSurvey::PingVoters(NodeCore& core) {
  const Consensus& consensus = core.consensus;
  absl::erase_if(
      peers_, [&](const auto& peer) { return !consensus.IsVoter(peer.first); });
  const uint64_t probe =
      rounds_.empty() ? kFirstSurveyProbe : rounds_.back().probe + 2;
  for (const Voter& voter : consensus.configuration().voters) {
    // The place of a missing founder has no address.
    if (voter.id == core.id() || voter.address.IsNone()) continue;
    Ping ping = {.probe = probe};
    if (voter.id == consensus.leader() && consensus.IsVoter(core.id())) {
      if (FindTrip(voter.id) != absl::InfiniteDuration())
        ping.leader_trip = ForReport(SecondLongest(peers_[voter.id].trips));
      ping.quorum_trip = FindQuorumTrip(core);
      // The first answer counts. With packet loss, the busy stream of any
      // leader often waits for a retransmission, and a datagram does not.
      core.out.Send({.to = voter.id,
                     .channel = Outgoing::Channel::kDatagram,
                     .message = Ping{.probe = probe & ~kStreamBit}});
    }
    core.out.Send({.to = voter.id, .message = ping});
  }
  rounds_.push_back({.probe = probe, .sent = core.now.slow});
  if (rounds_.size() > kRoundsKept) rounds_.pop_front();
}

void VoterSurvey::OnAck(NodeCore& core, NodeId from, const Ack& ack) {
  const uint64_t probe = ack.probe | kStreamBit;
  const auto round = std::ranges::find(rounds_, probe, &Round::probe);
  if (round == rounds_.end() || !core.consensus.IsVoter(from)) return;
  Peer& peer = peers_[from];
  if (peer.answered >= probe) return;
  peer.answered = probe;
  // Only the latest answer of those that a partition has held back counts.
  const absl::Duration trip = core.now.slow - round->sent;
  const bool is_catching_up =
      !peer.trips.empty() &&
      peer.trips.back() - trip > Interval(core.options.consensus) / 2;
  if (is_catching_up) peer.trips.pop_back();
  peer.trips.push_back(trip);
  if (peer.trips.size() > kTripsKept) peer.trips.erase(peer.trips.begin());
  const absl::Duration quorum_trip = FindQuorumTrip(core);
  if (quorum_trip > absl::ZeroDuration())
    core.consensus.SetRoundTrip(quorum_trip);
}

absl::Duration VoterSurvey::FindTrip(NodeId voter) const {
  const auto peer = peers_.find(voter);
  if (peer == peers_.end() || peer->second.answered < rounds_.front().probe) {
    return absl::InfiniteDuration();
  }
  std::vector<absl::Duration> trips = peer->second.trips;
  absl::c_sort(trips);
  return trips[(trips.size() - 1) / 2];
}

absl::Duration VoterSurvey::FindQuorumTrip(const NodeCore& core) const {
  const std::vector<Voter>& voters = core.consensus.configuration().voters;
  if (voters.size() < 2) return absl::ZeroDuration();
  return ForReport(TimeToMajority(voters, [&](NodeId id) {
    return id == core.id() ? absl::ZeroDuration() : FindTrip(id);
  }));
}

}  // namespace cachalot
