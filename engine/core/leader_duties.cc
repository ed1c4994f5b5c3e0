#include "engine/core/leader_duties.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/consensus/quorum.h"
#include "engine/consensus/voters.h"
#include "engine/core/upgrade.h"
#include "engine/core/voter_health.h"
#include "engine/types/survival.h"
#include "engine/wire/codec.h"

namespace cachalot {
namespace {

constexpr absl::Duration VoterReviewInterval() {
  return absl::Milliseconds(200);
}

// While a member that wants to leave waits until a learner has caught up.
constexpr absl::Duration HurriedReviewInterval() {
  return absl::Milliseconds(10);
}

// What an expiry of a session, or of a lock besides its key, takes in an entry.
constexpr size_t kExpiryBytes = 40;

// Leaves as much of it as one entry should have; the rest is due again at once.
// One entry cannot be divided, and over a slow link nothing else arrives
// meanwhile (engine/consensus/README.md, rule 28).
void Shorten(Expire& expire, size_t entry_bytes) {
  const size_t sessions = std::max<size_t>(1, entry_bytes / 2 / kExpiryBytes);
  if (expire.sessions.size() > sessions) expire.sessions.resize(sessions);
  size_t bytes = expire.sessions.size() * kExpiryBytes;
  const auto rest = std::ranges::find_if(expire.locks, [&](const auto& lock) {
    const bool is_first = bytes == 0;
    bytes += lock.key.size() + kExpiryBytes;
    return !is_first && bytes > entry_bytes;
  });
  expire.locks.erase(rest, expire.locks.end());
}

// Gossip may not have told the next voters of a member that has just joined. If
// they leave too, they would end the cluster under it.
void IntroduceLearnersToSuccessors(NodeCore& core,
                                   const std::vector<Voter>& learners) {
  const std::vector<NodeId> voters =
      IdsOf(core.consensus.configuration().voters);
  if (std::ranges::contains(voters, core.id())) return;
  Gossip gossip;
  for (const Voter& learner : learners) {
    if (!core.consensus.IsVoter(learner.id))
      gossip.facts.push_back(core.membership.others().at(learner.id));
  }
  if (gossip.facts.empty()) return;
  for (const NodeId voter : voters)
    core.out.Send({.to = voter, .message = gossip});
}

// No successor is bootstrapped without this founder, which now stores its
// metadata (engine/birth/README.md, B5).
void LiftValidityLimit(NodeCore& core) {
  const NodeOptions& options = core.options;
  const absl::Duration limit = core.consensus.configuration().validity_max;
  if (limit == absl::ZeroDuration() || limit >= options.validity_max) return;
  const bool is_founder = options.is_own_seed ||
                          std::ranges::contains(options.founders, options.name);
  if (is_founder && options.memory.has_value() &&
      core.consensus.CanChangeVoters()) {
    core.consensus.LimitValidity(core.now.slow, options.validity_max);
  }
}

// A process that has just been killed has still answered lately. If another
// member already listens at its address, it will not answer again.
bool MayAcknowledge(const NodeCore& core, NodeId voter) {
  if (!core.Answers(voter)) return false;
  const auto& members = core.membership.others();
  const auto fact = members.find(voter);
  if (fact == members.end() || fact->second.state < MemberState::kFailed)
    return true;
  return absl::c_none_of(members, [&](const auto& other) {
    return other.second.state == MemberState::kAlive &&
           other.second.address == fact->second.address;
  });
}

}  // namespace

// When something is due, which may be over; never if that is not to be
// proposed.
SlowInstant LeaderDuties::FindExpiry(const NodeCore& core) const {
  if (!core.consensus.HasCommittedInTerm() ||
      core.consensus.is_handing_over() || !core.consensus.HasAppliedAll()) {
    return SlowInstant::Never();
  }
  const bool is_under_way = expiry_term_ == core.consensus.term() &&
                            expiry_proposed_ > core.consensus.applied();
  if (is_under_way) return SlowInstant::Never();
  const std::optional<ClusterTime> due = core.table().NextDeadline();
  if (!due.has_value()) return SlowInstant::Never();
  const absl::Duration wait = *due - core.consensus.TimeAt(core.now.slow);
  return std::max(core.now.slow + wait, expiry_not_before_);
}

void LeaderDuties::ProposeExpiry(NodeCore& core) {
  next_expiry_ = FindExpiry(core);
  if (next_expiry_ > core.now.slow) return;
  // Once it is applied.
  next_expiry_ = SlowInstant::Never();
  Expire expire =
      core.table().Due(core.consensus.TimeAt(core.now.slow),
                       core.options.consensus.portions.expiries_per_entry);
  CHECK(!expire.empty());
  Shorten(expire, core.options.consensus.portions.entry_bytes);
  core.Observe([&] {
    ExpiryProposed proposed{.locks = expire.locks.size()};
    for (const Expire::OfSession& of : expire.sessions) {
      proposed.sessions.push_back(of.session);
    }
    return proposed;
  });
  core.Note([&] {
    return absl::StrCat(expire.sessions.size(), " sessions and ",
                        expire.locks.size(),
                        " locks are due -> propose expiry");
  });
  core.consensus.Propose(core.now.slow,
                         EncodeCommands({LockCommand(std::move(expire))}));
  expiry_proposed_ = core.consensus.last_index();
  expiry_term_ = core.consensus.term();
}

void LeaderDuties::ReviewVoters(NodeCore& core) {
  if (!core.consensus.leads() || next_voter_review_ > core.now.slow) return;
  if (review_not_before_ > core.now.slow) {
    next_voter_review_ = review_not_before_;
    return;
  }
  core.consensus.ForgetSilentLeavers(core.now.slow);
  next_voter_review_ =
      core.now.slow + (core.consensus.HasLeavers() ? HurriedReviewInterval()
                                                   : VoterReviewInterval());
  VoterReport report;
  for (const Survival::Voter& voter : FindSurvival(core).voters) {
    if (!voter.is_alive) report.failing.push_back(voter.id);
    if (voter.has_disk_problem) report.disk_problems.push_back(voter.id);
  }
  core.roster.Report(core.id(), std::move(report));
  const std::vector<Voter> learners = ChooseLearners(core);
  core.consensus.SetLearners(core.now.slow, learners);
  ReviewFeatures(core, learners);
  LiftValidityLimit(core);
  if (!core.consensus.CanChangeVoters())
    return IntroduceLearnersToSuccessors(core, learners);
  const std::optional<std::vector<Voter>> voters = ChooseVoters(
      core.consensus.configuration().voters, JudgeVoters(core, NodeId()),
      core.options.consensus.voters_max);
  if (!voters.has_value()) return NoteMovedVoters(core);
  // A change that those who answer cannot commit would only be in the way: the
  // present voters could not resume without a majority of the new ones.
  const bool can_commit =
      HasMajority(
          *voters,
          [&](NodeId id) { return core.AnswersSince(id, last_departure_); }) &&
      HasMajority(core.consensus.configuration().voters,
                  [&](NodeId id) { return MayAcknowledge(core, id); });
  if (can_commit) core.consensus.ChangeVoters(core.now.slow, *voters);
  IntroduceLearnersToSuccessors(core, learners);
}

// Voters that keep their logs may come back elsewhere. The configuration is
// where others look for them who know nobody.
void LeaderDuties::NoteMovedVoters(NodeCore& core) {
  std::vector<Voter> voters = core.consensus.configuration().voters;
  for (Voter& voter : voters) {
    voter.address = core.AddressOf(voter.id).value_or(voter.address);
  }
  if (voters != core.consensus.configuration().voters) {
    core.consensus.MoveVoters(core.now.slow, std::move(voters));
  }
}

void LeaderDuties::OnLeaveIntent(NodeCore& core, NodeId from,
                                 const LeaveIntent& intent) {
  if (!core.consensus.leads()) {
    core.SendRedirect(from, /*busy=*/false);
    return;
  }
  const bool is_new = !intent.is_retracted && !core.consensus.IsLeaving(from);
  core.consensus.Receive(core.now.slow, from, intent, core.out);
  if (is_new) {
    core.Note(
        [&] { return absl::StrCat(from.ToShortString(), " asks to leave"); });
    ReviewNow(core.now.slow);
    if (!core.consensus.IsVoter(from)) return;
    last_departure_ = core.now.slow;
    core.consensus.PollFollowers(core.now.slow, core.out);
  }
}

void LeaderDuties::NoteStall(const NodeCore& core, absl::Duration lateness) {
  // A keep-alive that is still to be read came within its session's time.
  expiry_not_before_ = std::max(
      expiry_not_before_,
      core.now.slow + std::min(lateness, core.options.lease.session_ttl));
  review_not_before_ =
      core.now.slow + std::min(lateness, core.consensus.election_timeout());
}

SlowInstant LeaderDuties::NextDeadline(const NodeCore& core) const {
  return core.consensus.leads() ? std::min(next_expiry_, next_voter_review_)
                                : next_expiry_;
}

}  // namespace cachalot
