#include "engine/lifecycle/departure.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"

namespace cachalot {
namespace {

constexpr absl::Duration LeaveIntentInterval() {
  return absl::Milliseconds(100);
}

// A leader that leaves does not wait for a member that failed longer ago.
constexpr absl::Duration ReturnPatience() { return absl::Seconds(10); }
// How long a member that may go waits until it is saved that it has left.
constexpr absl::Duration SavingPatience() { return absl::Seconds(2); }

// Voters that joined after a member failed do not know it, and would end the
// cluster without it.
void TellOfAbsentMembers(NodeCore& core, const VoteNeed& need) {
  Gossip gossip = {.are_absent = true};
  for (const auto& [id, fact] : core.membership.others()) {
    if (gossip.facts.size() == Gossip::kAbsentMax) break;
    if (need.IsAbsent(fact)) gossip.facts.push_back(fact);
  }
  if (gossip.facts.empty()) return;
  for (const Voter& voter : core.consensus.configuration().voters) {
    if (voter.id != core.id())
      core.out.Send({.to = voter.id, .message = gossip});
  }
}

}  // namespace

bool Departure::Begin(NodeCore& core, const LeaveRequested& event,
                      bool is_bound) {
  // A process without a log cannot keep its vote when it ends.
  is_forced_ |= event.is_forced || was_kicked_ ||
                (event.comes_back && !core.options.keeps_log);
  if (leave_by_ == SlowInstant::Never()) {
    leave_by_ = core.now.slow + core.options.lease.leave_timeout;
    comes_back_ = core.options.keeps_log && !was_kicked_;
  }
  // A request to leave for good overrides one to pause.
  comes_back_ = comes_back_ && event.comes_back;
  if (core.phase == Phase::kLeaving || (is_bound && core.now.slow < leave_by_))
    return false;
  core.Note([&] { return comes_back_ ? "asked to pause" : "asked to leave"; });
  core.phase = Phase::kLeaving;
  core.client.Leave(core.now.fast,
                    was_kicked_ ? LossReason::kKicked : LossReason::kLeft);
  return true;
}

Departure::Verdict Departure::Decide(NodeCore& core, const Memory& memory,
                                     const QuorumMonitor& monitor,
                                     const RequestRouter& router,
                                     LeaderDuties& duties) {
  const bool is_late = leave_by_ <= core.now.slow;
  if (comes_back_) {
    return is_late || MayPause(core, monitor) ? Verdict::kGo : Verdict::kWait;
  }
  const VoteNeed need = {core, memory, deserted_};
  if (is_late) {
    const bool may_go = is_forced_ || was_kicked_ || !need.MayBeNeeded() ||
                        MayLeave(core, need, monitor);
    return may_go ? Verdict::kGo : Verdict::kStay;
  }
  if (!core.client.closed()) return Verdict::kWait;
  // The leader's permission does not depend on what this member has applied.
  if ((core.consensus.MayGo() || core.consensus.HasAppliedAll()) &&
      MayLeave(core, need, monitor)) {
    TellOfAbsentMembers(core, need);
    return Verdict::kGo;
  }
  AskToLeave(core, need, router, duties);
  return Verdict::kWait;
}

LeaveRefused Departure::Stay(NodeCore& core, const Memory& memory,
                             const RequestRouter& router) {
  core.Note([] { return "its vote may be needed -> stay"; });
  core.phase = Phase::kMember;
  leave_by_ = SlowInstant::Never();
  has_handed_over_ = false;
  core.client.Stay(core.now.fast);
  // The leader may promote it again, so no earlier permission counts.
  last_arrival_ = core.now.slow;
  const LeaveIntent retraction = {
      .asked_at = static_cast<uint64_t>(core.now.slow.nanoseconds()),
      .is_retracted = true};
  for (const NodeId leader :
       absl::btree_set<NodeId>{leave_asked_of_, router.FindTarget(core)}) {
    if (leader == core.id()) {
      core.consensus.Receive(core.now.slow, leader, retraction, core.out);
    } else if (!leader.IsNone()) {
      core.out.Send({.to = leader, .message = retraction});
    }
  }
  return {.reason = VoteNeed{core, memory, deserted_}.Explain()};
}

// An intent can arrive long after its sender has decided to stay. It shows that
// everybody leaves only if it was sent during this node's own departure.
void Departure::TakeIntent(NodeCore& core, LeaderDuties& duties, NodeId from,
                           LeaveIntent intent) const {
  const bool leaves = core.phase == Phase::kLeaving && !comes_back_;
  const auto challenge = static_cast<uint64_t>(leave_by_.nanoseconds()) | 1;
  const bool is_current = leaves && intent.challenge == challenge;
  if (intent.may_be_retracted && !is_current) {
    intent.present = 0;
    if (leaves && core.consensus.leads()) {
      core.out.Send(
          {.to = from, .message = LeaveReply{.challenge = challenge}});
    }
  }
  duties.OnLeaveIntent(core, from, intent);
}

void Departure::TakeChallenge(SlowInstant now, uint64_t challenge) {
  if (std::exchange(challenge_, challenge) != challenge)
    next_leave_intent_ = now;
}

std::string Departure::FindObstacle(const NodeCore& core,
                                    const Memory& memory) const {
  const VoteNeed need = {core, memory, deserted_};
  if (!core.HasOnlyVote() || !need.MayBeNeeded()) return "";
  const bool has_candidate =
      absl::c_any_of(core.membership.others(), [](const auto& member) {
        return member.second.state <= MemberState::kSuspect;
      });
  return has_candidate || need.FindAbsentMember().empty() ? "" : need.Explain();
}

void Departure::Part(NodeCore& core, Actions& actions, bool is_to_be_saved) {
  if (is_to_be_saved) {
    parting_ = {.save = core.consensus.last_save(),
                .until = core.now.slow + SavingPatience()};
  } else {
    SayGoodbye(core, actions);
  }
}

void Departure::FinishLeaving(NodeCore& core, Actions& actions,
                              const Event& event) {
  if (!parting_.has_value()) return;
  const auto* saved = std::get_if<StateSaved>(&event);
  if (saved != nullptr && saved->save >= parting_->save) {
    parting_.reset();
    SayGoodbye(core, actions);
  } else if (parting_->until <= core.now.slow) {
    parting_.reset();
    actions.push_back(LeaveCompleted());
  }
}

void Departure::SayGoodbye(NodeCore& core, Actions& actions) {
  if (!core.identity.cluster.IsNone() && !comes_back_) {
    core.membership.Leave(core.now.slow, core.out);
  }
  actions.push_back(LeaveCompleted());
}

// A leader hands over first, so that no election timeout passes without one.
// The heir may need this node's vote: it goes when somebody leads. If nobody
// does, the others may be stopped, too. Then its session cannot be closed, and
// ends by itself.
bool Departure::MayPause(NodeCore& core, const QuorumMonitor& monitor) {
  if (core.client.held_count() > 0 || core.ended.has_value()) return false;
  const absl::Duration patience = 4 * core.consensus.election_timeout();
  if (core.leader().IsNone() &&
      (!monitor.last_led().has_value() ||
       core.now.slow - *monitor.last_led() >= patience)) {
    return true;
  }
  if (!core.client.closed()) return false;
  if (!core.consensus.leads()) {
    return !has_handed_over_ || !core.leader().IsNone();
  }
  if (core.consensus.is_handing_over()) return false;
  const NodeId heir = core.consensus.FindHeir();
  if (has_handed_over_ || heir.IsNone() || !core.AnsweredLately(heir)) {
    return true;
  }
  if (!core.consensus.CanChangeVoters()) return false;
  has_handed_over_ = true;
  core.consensus.TransferTo(core.now.slow, heir, core.out);
  return false;
}

// Whether nobody needs this node any more.
bool Departure::MayLeave(NodeCore& core, const VoteNeed& need,
                         const QuorumMonitor& monitor) {
  if (core.identity.cluster.IsNone() || core.consensus.MayGo()) return true;
  bool is_alone = true;
  bool all_leave = core.consensus.leads();
  const auto& members = core.membership.others();
  // One that leaves may know a member that we have not heard of yet.
  const uint64_t present = core.membership.HashOfPresent();
  const auto note_present = [&](NodeId id) {
    is_alone = false;
    all_leave = all_leave &&
                core.consensus.IsLeavingWith(
                    id, present, core.now.slow - 3 * LeaveIntentInterval());
  };
  for (const auto& [id, fact] : members) {
    if (core.consensus.configuration().HasKicked(id)) continue;
    if (fact.state <= MemberState::kSuspect || MayComeBack(core, fact)) {
      note_present(id);
    }
  }
  // A node that restarted from its disk knows the voters before it knows the
  // members.
  const Configuration& configuration = core.consensus.configuration();
  for (const auto* voters : {&configuration.voters, &configuration.outgoing}) {
    for (const Voter& voter : *voters) {
      if (voter.id == core.id() || members.contains(voter.id)) continue;
      if (!core.consensus.leads() || core.AnsweredLately(voter.id)) {
        note_present(voter.id);
      }
    }
  }
  // Members that seem to have failed may only be cut off, or be restarting.
  const bool may_end =
      is_forced_ || !need.MayBeNeeded() ||
      (core.consensus.leads() && need.FindAbsentMember().empty());
  if (may_end && is_alone) return true;
  if (may_end && all_leave) return EndWithLastVote(core);
  // A node that joined a cluster with a leader is not made a voter before it
  // has answered appends, so it may go before that. A founder votes from the
  // start.
  return monitor.was_told_of_leader() && core.consensus.term() == Term() &&
         core.consensus.last_index() == LogIndex();
}

// Everybody leaves. If this leader went before it has the only vote, the others
// could go on without it, and the cluster would not be over. True once it may
// go.
bool Departure::EndWithLastVote(NodeCore& core) {
  if (core.HasOnlyVote()) {
    core.Note([] { return "everybody leaves -> end the cluster"; });
    core.consensus.LetAllGo(core.out);
    return true;
  }
  const std::vector<Voter>& voters = core.consensus.configuration().voters;
  const auto self = std::ranges::find(voters, core.id(), &Voter::id);
  // Without a vote it hands over to one that has.
  if (self != voters.end() && core.consensus.CanChangeVoters()) {
    core.consensus.ChangeVoters(core.now.slow, {*self});
  }
  return false;
}

// If all other members have failed, the leader alone keeps the cluster for
// those that are merely cut off. So it waits ReturnPatience() for a member that
// has just failed, unless its machine says that the process is gone, or another
// process has been at its address since.
bool Departure::MayComeBack(const NodeCore& core,
                            const MemberFact& fact) const {
  const bool is_awaited =
      core.consensus.leads() && fact.state == MemberState::kFailed &&
      core.now.slow - core.membership.GoneSince(fact.id) < ReturnPatience() &&
      !deserted_.contains(fact.address);
  if (!is_awaited || fact.address == core.options.address) return false;
  return absl::c_none_of(core.membership.others(), [&](const auto& other) {
    return other.second.address == fact.address &&
           other.second.state != MemberState::kFailed;
  });
}

void Departure::AskToLeave(NodeCore& core, const VoteNeed& need,
                           const RequestRouter& router, LeaderDuties& duties) {
  const NodeId leader = router.FindTarget(core);
  if (next_leave_intent_ > core.now.slow && leader == leave_asked_of_) return;
  next_leave_intent_ = core.now.slow + LeaveIntentInterval();
  leave_asked_of_ = leader;
  if (leader.IsNone()) return;
  // The machine of one that is dead says so when it is spoken to. And a member
  // that a leader knows by hearsay alone can take its vote once it has
  // answered.
  for (const auto& [id, fact] : core.membership.others()) {
    const bool is_hearsay =
        core.consensus.leads() && fact.state <= MemberState::kSuspect &&
        core.membership.ProvenSince(id) == SlowInstant::Never();
    if (is_hearsay || MayComeBack(core, fact)) {
      core.membership.Ask(id, fact.address, core.out);
    }
  }
  TellOfAbsentMembers(core, need);
  const LeaveIntent intent{
      .asked_at = static_cast<uint64_t>(core.now.slow.nanoseconds()),
      .present = core.membership.HashOfPresent(),
      .may_be_retracted = !is_forced_,
      .challenge = challenge_};
  if (leader == core.id()) {
    duties.OnLeaveIntent(core, leader, intent);
  } else {
    core.out.Send({.to = leader, .message = intent});
  }
}

void Departure::NoteKicked(const NodeCore& core) {
  if (was_kicked_ || core.identity.cluster.IsNone()) return;
  was_kicked_ = true;
  comes_back_ = false;
  core.Note([] { return "kicked out of the cluster"; });
  core.Observe([] { return Kicked{}; });
}

SlowInstant Departure::NextDeadline(const NodeCore& core) const {
  if (core.phase == Phase::kLeft) {
    return parting_.has_value() ? parting_->until : SlowInstant::Never();
  }
  const bool asks =
      core.phase == Phase::kLeaving && core.client.closed() && !comes_back_;
  return asks ? std::min(leave_by_, next_leave_intent_) : leave_by_;
}

void Departure::NoteListening(const Address& address) {
  deserted_.erase(address);
}

void Departure::NoteDeserted(const Address& address) {
  if (deserted_.size() < limits::kMembersMax) deserted_.insert(address);
}

}  // namespace cachalot
