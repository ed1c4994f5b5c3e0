#include <algorithm>
#include <variant>

#include "absl/algorithm/container.h"
#include "engine/node/node.h"

// What a leader does besides replicating the log: it proposes expiries and
// chooses the voters. And how a node leaves.

namespace cachalot {
namespace {

constexpr absl::Duration LeaveIntentInterval() {
  return absl::Milliseconds(100);
}
// A leader that leaves does not wait for a member that failed longer ago.
constexpr absl::Duration ReturnPatience() { return absl::Seconds(10); }
// How long a member that may go waits until it is saved that it has left.
constexpr absl::Duration SavingPatience() { return absl::Seconds(2); }

}  // namespace

// --- Leaving ----------------------------------------------------------------

// First the locks are released, then the vote is given up, then the others are
// told. The vote is given up when those who stay have committed a configuration
// without it, and not before: of two members the one that leaves may be the
// only voter, and an entry that only it has would be lost with it.
void Node::FireLeave() {
  if (core_.phase != Phase::kLeaving) return;
  if (leave_by_ > core_.now.slow) {
    if (comes_back_ ? !MayPause() : !core_.client.closed()) return;
    const bool leaves = !comes_back_;
    if (leaves && (!core_.consensus.HasAppliedAll() || !MayLeave())) {
      AskToLeave();
      return;
    }
  }
  core_.client.GiveUp();
  DrainClient();
  core_.phase = Phase::kLeft;
  if (!comes_back_ || core_.ended.has_value()) metadata_.RememberLeaving(core_);
  const bool is_to_be_saved = !metadata_.is_saved();
  Flush();
  if (is_to_be_saved) {
    parting_ = {.save = core_.consensus.last_save(),
                .until = core_.now.slow + SavingPatience()};
  } else {
    SayGoodbye();
  }
}

// Nobody believes any more that an id is back which has said goodbye. So it is
// said once the disk knows that this node has left; and who may come back under
// its id, because the disk does not answer, says nothing.
void Node::FinishLeaving(const Event& event) {
  if (!parting_.has_value()) return;
  const auto* saved = std::get_if<StateSaved>(&event);
  if (saved != nullptr && saved->save >= parting_->save) {
    parting_.reset();
    SayGoodbye();
    sender_.Emit(core_, witness_, actions_);
  } else if (parting_->until <= core_.now.slow) {
    parting_.reset();
    actions_.push_back(LeaveCompleted());
  }
}

void Node::SayGoodbye() {
  if (!core_.identity.cluster.IsNone() && !comes_back_) {
    core_.membership.Leave(core_.now.slow, core_.out);
  }
  actions_.push_back(LeaveCompleted());
}

// A leader hands over first, so that no election timeout passes without one.
// The heir may need this node's vote: it goes when somebody leads. If nobody
// does, the others may be stopped, too. Then its session cannot be closed, and
// ends by itself.
bool Node::MayPause() {
  if (core_.client.held_count() > 0 || core_.ended.has_value()) return false;
  const absl::Duration patience = 4 * core_.options.consensus.election_timeout;
  if (core_.leader().IsNone() &&
      (!monitor_.last_led().has_value() ||
       core_.now.slow - *monitor_.last_led() >= patience)) {
    return true;
  }
  if (!core_.client.closed()) return false;
  if (!core_.consensus.leads()) {
    return !has_handed_over_ || !core_.leader().IsNone();
  }
  if (core_.consensus.is_handing_over()) return false;
  const NodeId heir = core_.consensus.FindHeir();
  if (has_handed_over_ || heir.IsNone() || !core_.AnsweredLately(heir)) {
    return true;
  }
  if (!core_.consensus.CanChangeVoters()) return false;
  has_handed_over_ = true;
  core_.consensus.TransferTo(core_.now.slow, heir, core_.out);
  return false;
}

// Whether nobody needs this node any more.
bool Node::MayLeave() {
  if (core_.identity.cluster.IsNone() || core_.consensus.MayGo()) return true;
  bool is_alone = true;
  bool all_leave = core_.consensus.leads();
  const auto& members = core_.membership.others();
  // One that leaves may know a member that we have not heard of yet.
  const uint64_t present = core_.membership.HashOfPresent();
  const auto note_present = [&](NodeId id) {
    is_alone = false;
    all_leave = all_leave && core_.consensus.IsLeavingWith(id, present);
  };
  for (const auto& [id, fact] : members) {
    if (core_.consensus.configuration().HasKicked(id)) continue;
    if (fact.state <= MemberState::kSuspect || MayComeBack(fact)) {
      note_present(id);
    }
  }
  // A node that restarted from its disk knows the voters before it knows the
  // members.
  const Configuration& configuration = core_.consensus.configuration();
  for (const auto* voters : {&configuration.voters, &configuration.outgoing}) {
    for (const Voter& voter : *voters) {
      if (voter.id == core_.id() || members.contains(voter.id)) continue;
      if (!core_.consensus.leads() || core_.AnsweredLately(voter.id)) {
        note_present(voter.id);
      }
    }
  }
  if (is_alone) return true;
  if (all_leave) return EndWithLastVote();
  // A node that joined a cluster with a leader is not made a voter before it
  // has answered appends, so it may go before that. A founder votes from the
  // start.
  return monitor_.was_told_of_leader() && core_.consensus.term() == Term() &&
         core_.consensus.last_index() == LogIndex();
}

// Everybody leaves. If this leader went before it has the only vote, the others
// could go on without it, and the cluster would not be over. True once it may
// go.
bool Node::EndWithLastVote() {
  if (core_.HasOnlyVote()) {
    core_.Note([] { return "everybody leaves -> end the cluster"; });
    core_.consensus.LetAllGo(core_.out);
    return true;
  }
  const std::vector<Voter>& voters = core_.consensus.configuration().voters;
  const auto self = absl::c_find_if(
      voters, [this](const Voter& voter) { return voter.id == core_.id(); });
  // Without a vote it hands over to one that has.
  if (self != voters.end() && core_.consensus.CanChangeVoters()) {
    core_.consensus.ChangeVoters(core_.now.slow, {*self});
  }
  return false;
}

// If all other members have failed, the leader alone keeps the cluster for
// those that are merely cut off. So it waits ReturnPatience() for a member that
// has just failed, unless its machine says that the process is gone, or another
// process has been at its address since.
bool Node::MayComeBack(const MemberFact& fact) const {
  const bool is_awaited =
      core_.consensus.leads() && fact.state == MemberState::kFailed &&
      core_.now.slow - core_.membership.GoneSince(fact.id) < ReturnPatience() &&
      !deserted_.contains(fact.address);
  if (!is_awaited || fact.address == core_.options.address) return false;
  const auto& members = core_.membership.others();
  return std::none_of(members.begin(), members.end(), [&](const auto& other) {
    return other.second.address == fact.address &&
           other.second.state != MemberState::kFailed;
  });
}

void Node::AskToLeave() {
  const NodeId leader = router_.FindTarget(core_);
  if (next_leave_intent_ > core_.now.slow && leader == leave_asked_of_) return;
  next_leave_intent_ = core_.now.slow + LeaveIntentInterval();
  leave_asked_of_ = leader;
  if (leader.IsNone()) return;
  // The machine of one that is dead says so when it is spoken to. And a member
  // that a leader knows by hearsay alone can take its vote once it has
  // answered.
  for (const auto& [id, fact] : core_.membership.others()) {
    const bool is_hearsay =
        core_.consensus.leads() && fact.state <= MemberState::kSuspect &&
        core_.membership.ProvenSince(id) == SlowInstant::Never();
    if (is_hearsay || MayComeBack(fact)) {
      core_.membership.Ask(id, fact.address, core_.out);
    }
  }
  const LeaveIntent intent{
      .asked_at = static_cast<uint64_t>(core_.now.slow.nanoseconds()),
      .present = core_.membership.HashOfPresent()};
  if (leader == core_.id()) {
    duties_.OnLeaveIntent(core_, leader, intent);
  } else {
    core_.out.Send({.to = leader, .message = intent});
  }
}

}  // namespace cachalot
