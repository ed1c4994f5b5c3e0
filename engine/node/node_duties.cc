#include <algorithm>
#include <cstddef>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/consensus/quorum.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"

// What a leader does besides replicating the log: it proposes expiries and
// chooses the voters. And how a node leaves.

namespace cachalot {
namespace {

constexpr absl::Duration VoterReviewInterval() {
  return absl::Milliseconds(200);
}
// While a member that wants to leave waits until a learner has caught up.
constexpr absl::Duration HurriedReviewInterval() {
  return absl::Milliseconds(10);
}
constexpr absl::Duration LeaveIntentInterval() {
  return absl::Milliseconds(100);
}
// A leader that leaves does not wait for a member that failed longer ago.
constexpr absl::Duration ReturnPatience() { return absl::Seconds(10); }
// How long a member that may go waits until it is saved that it has left.
constexpr absl::Duration SavingPatience() { return absl::Seconds(2); }

// A learner displaces a healthy voter after so many times promote_after, so
// that a member in a crash loop does not take a vote at each start.
constexpr int kSteadyFactor = 3;

// What an expiry of a session, or of a lock besides its key, takes in an entry.
constexpr size_t kExpiryBytes = 40;

// Leaves as much of it as one entry should have; the rest is due again at once.
// One entry cannot be divided, and over a slow link nothing else arrives
// meanwhile (engine/consensus/README.md, rule 28).
void Shorten(Expire& expire, size_t entry_bytes) {
  const size_t sessions = std::max<size_t>(1, entry_bytes / 2 / kExpiryBytes);
  if (expire.sessions.size() > sessions) expire.sessions.resize(sessions);
  size_t bytes = expire.sessions.size() * kExpiryBytes;
  const auto rest = std::find_if(expire.locks.begin(), expire.locks.end(),
                                 [&](const auto& lock) {
                                   const bool is_first = bytes == 0;
                                   bytes += lock.key.size() + kExpiryBytes;
                                   return !is_first && bytes > entry_bytes;
                                 });
  expire.locks.erase(rest, expire.locks.end());
}

}  // namespace

// --- Expiry -----------------------------------------------------------------

// When something is due, which may be over; never if that is not to be
// proposed.
SlowInstant Node::FindExpiry() const {
  if (!core_.consensus.HasCommittedInTerm() ||
      core_.consensus.is_handing_over() || !core_.consensus.HasAppliedAll()) {
    return SlowInstant::Never();
  }
  const bool is_under_way = expiry_term_ == core_.consensus.term() &&
                            expiry_proposed_ > core_.consensus.applied();
  if (is_under_way) return SlowInstant::Never();
  const std::optional<ClusterTime> due = core_.table().NextDeadline();
  if (!due.has_value()) return SlowInstant::Never();
  const absl::Duration wait = *due - core_.consensus.TimeAt(core_.now.slow);
  return std::max(core_.now.slow + wait, expiry_not_before_);
}

// Conditional, so nothing depends on when or how often this is done: what was
// renewed in the meantime does not expire (engine/client/README.md, lemma 2).
void Node::ProposeExpiry() {
  next_expiry_ = FindExpiry();
  if (next_expiry_ > core_.now.slow) return;
  // Once it is applied.
  next_expiry_ = SlowInstant::Never();
  Expire expire =
      core_.table().Due(core_.consensus.TimeAt(core_.now.slow),
                        core_.options.consensus.portions.expiries_per_entry);
  CHECK(!expire.empty());
  Shorten(expire, core_.options.consensus.portions.entry_bytes);
  core_.Observe([&] {
    ExpiryProposed proposed{.locks = expire.locks.size()};
    for (const Expire::OfSession& of : expire.sessions) {
      proposed.sessions.push_back(of.session);
    }
    return proposed;
  });
  core_.Note([&] {
    return absl::StrCat(expire.sessions.size(), " sessions and ",
                        expire.locks.size(),
                        " locks are due -> propose expiry");
  });
  core_.consensus.Propose(core_.now.slow,
                          EncodeCommands({LockCommand(std::move(expire))}));
  expiry_proposed_ = core_.consensus.last_index();
  expiry_term_ = core_.consensus.term();
}

// --- Voters -----------------------------------------------------------------

// Chooses the learners and, if the present voters should change, begins one
// joint change (engine/membership/README.md, R10; D3 of engine/README.md).
void Node::ReviewVoters() {
  if (!core_.consensus.leads() || next_voter_review_ > core_.now.slow) return;
  if (review_not_before_ > core_.now.slow) {
    next_voter_review_ = review_not_before_;
    return;
  }
  core_.consensus.ForgetSilentLeavers(core_.now.slow);
  next_voter_review_ =
      core_.now.slow + (core_.consensus.HasLeavers() ? HurriedReviewInterval()
                                                     : VoterReviewInterval());
  std::vector<NodeId> failing;
  for (const Survival::Voter& voter : FindSurvival().voters) {
    if (!voter.is_alive) failing.push_back(voter.id);
  }
  core_.roster.Report(core_.id(), failing);
  const std::vector<Voter> learners = ChooseLearners();
  core_.consensus.SetLearners(core_.now.slow, learners);
  EnableFeatures(learners);
  if (!core_.consensus.CanChangeVoters()) return;
  const std::optional<std::vector<Voter>> voters =
      ChooseVoters(core_.consensus.configuration().voters, JudgeVoters(),
                   core_.options.consensus.voters_max);
  if (!voters.has_value()) return NoteMovedVoters();
  // A change that those who answer cannot commit would only be in the way.
  const bool can_commit =
      HasMajority(*voters, [this](NodeId id) { return core_.Answers(id); });
  if (can_commit) core_.consensus.ChangeVoters(core_.now.slow, *voters);
}

// Enables the features that every member with a copy of the log has announced
// (engine/membership/README.md, R13).
void Node::EnableFeatures(const std::vector<Voter>& learners) {
  const Configuration& configuration = core_.consensus.configuration();
  uint32_t features = core_.options.features & ~configuration.features;
  if (features == 0 || !core_.consensus.CanChangeVoters()) return;
  for (const auto* members : {&configuration.voters, &learners}) {
    for (const Voter& member : *members) {
      if (member.id != core_.id()) {
        features &= core_.roster.FeaturesOf(member.id);
      }
    }
  }
  if (features != 0) core_.consensus.EnableFeatures(core_.now.slow, features);
}

// Voters that keep their logs may come back elsewhere. The configuration is
// where others look for them who know nobody.
void Node::NoteMovedVoters() {
  std::vector<Voter> voters = core_.consensus.configuration().voters;
  for (Voter& voter : voters) {
    voter.address = core_.AddressOf(voter.id).value_or(voter.address);
  }
  if (voters != core_.consensus.configuration().voters) {
    core_.consensus.MoveVoters(core_.now.slow, std::move(voters));
  }
}

// The members to which the log is sent although they do not vote. Members that
// are leaving may be among them, but are not made voters. Only members that
// have proven that they exist; the better candidates for a vote first, then
// present learners, then those that were proven earliest. Not by id: a node
// could choose its id so that it comes first.
std::vector<Voter> Node::ChooseLearners() {
  struct Candidate {
    int demerit;       // the opposite of its rank
    bool is_newcomer;  // not a learner now
    SlowInstant since;
    Voter voter;
    auto operator<=>(const Candidate&) const = default;
  };
  // A learner that does not answer appends is replaced by another member.
  const absl::Duration patience =
      std::max(core_.options.consensus.replace_voter_after,
               4 * core_.options.consensus.election_timeout);
  std::vector<Candidate> candidates;
  const bool is_on_one_machine = IsOnOneMachine();
  for (const auto& [id, fact] : core_.membership.others()) {
    const bool may_learn =
        fact.state <= MemberState::kSuspect && !core_.consensus.IsVoter(id) &&
        !core_.consensus.configuration().HasKicked(id) &&
        core_.membership.ProvenSince(id) != SlowInstant::Never();
    if (!may_learn) continue;
    // As a voter it could not be reached from other machines.
    if (fact.address.IsLoopback() && !is_on_one_machine) continue;
    const Profile profile = core_.FindProfile(id);
    if ((core_.consensus.configuration().features & ~profile.features) != 0) {
      continue;
    }
    const SlowInstant answered = core_.consensus.LastAnswer(id);
    const bool learns = answered != SlowInstant::Never();
    const bool is_mute = learns && core_.now.slow - answered >= patience;
    if (is_mute) core_.membership.Demote(core_.now.slow, id);
    candidates.push_back({.demerit = is_mute || core_.roster.Find(id) == nullptr
                                         ? 0
                                         : -RankOf(profile),
                          .is_newcomer = !learns || is_mute,
                          .since = core_.membership.ProvenSince(id),
                          .voter = {.id = id, .address = fact.address}});
  }
  const size_t count = std::min(candidates.size(), limits::kLearnersMax);
  std::partial_sort(candidates.begin(),
                    candidates.begin() + static_cast<ptrdiff_t>(count),
                    candidates.end());
  std::vector<Voter> learners;
  for (size_t i = 0; i < count; ++i) learners.push_back(candidates[i].voter);
  std::sort(learners.begin(), learners.end());
  return learners;
}

// As far as their addresses show.
bool Node::IsOnOneMachine() const {
  const auto& members = core_.membership.others();
  return std::all_of(members.begin(), members.end(), [this](const auto& m) {
    return m.second.state > MemberState::kSuspect ||
           core_.IsOfThisMachine(m.second.address);
  });
}

// Whether the member is the next process of a voter: it has that voter's
// address or, as a founder, its name.
bool Node::ReplacesVoter(const MemberFact& fact) const {
  const auto& members = core_.membership.others();
  return absl::c_any_of(
      core_.consensus.configuration().voters, [&](const Voter& voter) {
        if (core_.AddressOf(voter.id) == fact.address) return true;
        const auto known = members.find(voter.id);
        return core_.FindProfile(fact.id).is_founder &&
               known != members.end() && known->second.name == fact.name &&
               !core_.Answers(voter.id);
      });
}

// What this leader knows of each voter, and the learners that may be promoted:
// ChooseVoters() decides by it.
std::vector<VoterHealth> Node::JudgeVoters(NodeId kicked) const {
  using State = VoterHealth::State;
  const auto& members = core_.membership.others();
  const auto address_is_taken = [&](const Voter& voter) {
    const Address address = core_.AddressOf(voter.id).value_or(voter.address);
    return std::any_of(members.begin(), members.end(), [&](const auto& m) {
      return m.second.address == address && m.first != voter.id &&
             m.second.state == MemberState::kAlive &&
             core_.membership.ProvenSince(m.first) != SlowInstant::Never();
    });
  };
  const ConsensusOptions& options = core_.options.consensus;
  // An answer takes its time, whatever the options say.
  const auto patience = [&](NodeId id) {
    return std::max(4 * options.election_timeout,
                    core_.FindProfile(id).keeps_log
                        ? options.replace_disk_voter_after
                        : options.replace_voter_after);
  };
  // Stricter than what a voter loses its vote for, or it could win it back.
  const auto saves = [&](NodeId id) {
    return core_.now.slow - core_.consensus.LastKept(id) <
           std::min(patience(id), core_.consensus.SavePatience());
  };
  std::vector<VoterHealth> health;
  bool vote_is_free = false;  // one of these will not come back
  for (const Voter& voter : core_.consensus.configuration().voters) {
    VoterHealth& judged = health.emplace_back();
    judged.voter = voter;
    judged.is_leader = voter.id == core_.id();
    judged.profile = core_.FindProfile(voter.id);
    if (core_.consensus.IsLeaving(voter.id) || voter.id == kicked) {
      judged.state = State::kLeaving;
      vote_is_free = true;
      continue;
    }
    if (judged.is_leader) continue;
    const auto member = members.find(voter.id);
    const absl::Duration silent =
        core_.now.slow - core_.consensus.LastAnswer(voter.id);
    // Its process may live: with a disk that hangs, or behind a firewall.
    const absl::Duration useless =
        core_.now.slow - core_.consensus.LastSaved(voter.id);
    // Its port belongs to another process: it will not come back.
    const bool is_replaced =
        silent >= options.election_timeout && address_is_taken(voter);
    // It left without permission, at the end of its leave_timeout, and never
    // comes back.
    const bool has_left = member != members.end() &&
                          member->second.state == MemberState::kLeft &&
                          silent >= options.election_timeout;
    vote_is_free = vote_is_free || has_left || is_replaced;
    if (has_left) {
      judged.state = State::kLeaving;
    } else if (is_replaced || useless >= patience(voter.id)) {
      judged.state = State::kCrashed;
    } else if (!core_.Answers(voter.id)) {
      judged.state = State::kSilent;
    }
  }
  for (const auto& [id, fact] : members) {
    if (core_.consensus.IsVoter(id) || fact.state != MemberState::kAlive) {
      continue;
    }
    const SlowInstant since = core_.consensus.CloseSince(id);
    // promote_after keeps members that come and go from becoming voters. When a
    // vote is free anyway, a learner that has caught up and answers now is
    // better than none, and it is safe: it has the log. In a rolling restart
    // the next voter is often killed before promote_after has passed.
    const bool is_ready =
        since != SlowInstant::Never() && core_.AnsweredLately(id) &&
        saves(id) &&
        (vote_is_free ||
         core_.now.slow - since >= core_.options.consensus.promote_after) &&
        !core_.consensus.IsLeaving(id) &&
        !core_.consensus.configuration().HasKicked(id);
    if (!is_ready) continue;
    health.push_back(
        {.voter = {.id = id, .address = fact.address},
         .state = State::kReady,
         .profile = core_.FindProfile(id),
         .is_steady =
             core_.now.slow - since >= kSteadyFactor * options.promote_after,
         .may_lack_log = core_.roster.HasVoted(id) || ReplacesVoter(fact)});
  }
  return health;
}

Survival Node::FindSurvival() const {
  Survival survival;
  const Configuration& configuration = core_.consensus.configuration();
  const auto add = [&](const Voter& voter) {
    for (const Survival::Voter& known : survival.voters) {
      if (known.id == voter.id) return;
    }
    Survival::Voter& added = survival.voters.emplace_back();
    added.id = voter.id;
    added.address = core_.AddressOf(voter.id).value_or(voter.address);
    if (voter.id == core_.id()) {
      added.name = core_.options.name;
      added.is_alive = true;
      return;
    }
    const auto member = core_.membership.others().find(voter.id);
    const bool is_known = member != core_.membership.others().end();
    if (is_known) added.name = member->second.name;
    if (core_.consensus.leads()) {
      // One whose disk hangs answers, and saves nothing.
      added.is_alive = core_.AnsweredLately(voter.id) &&
                       core_.now.slow - core_.consensus.LastSaved(voter.id) <
                           core_.consensus.SavePatience();
    } else if (!core_.membership.isolated()) {
      // While this node is isolated its member list is old.
      added.is_alive =
          voter.id == core_.consensus.leader() ||
          (is_known && member->second.state == MemberState::kAlive);
    }
  };
  for (const Voter& voter : configuration.voters) add(voter);
  for (const Voter& voter : configuration.outgoing) add(voter);
  // Only the leader sees that a voter saves nothing.
  for (Survival::Voter& voter : survival.voters) {
    voter.is_alive &=
        core_.consensus.leads() ||
        !absl::c_linear_search(core_.roster.FailingBy(core_.consensus.leader()),
                               voter.id);
  }
  std::sort(survival.voters.begin(), survival.voters.end(),
            [](const auto& a, const auto& b) { return a.id < b.id; });
  const auto keeps_log = [this](const Survival::Voter& voter) {
    return core_.FindProfile(voter.id).keeps_log;
  };
  if (core_.options.keeps_log || absl::c_any_of(survival.voters, keeps_log)) {
    for (Survival::Voter& voter : survival.voters) {
      const bool is_known =
          voter.id == core_.id() || core_.roster.Find(voter.id) != nullptr;
      voter.lacks_log = is_known && !keeps_log(voter);
    }
  }
  const auto is_alive = [&survival](NodeId id) {
    return std::any_of(
        survival.voters.begin(), survival.voters.end(),
        [id](const auto& voter) { return voter.id == id && voter.is_alive; });
  };
  survival.has_majority = HasQuorum(configuration, is_alive);
  if (!survival.has_majority) return survival;
  // The worst case: all deaths hit the list that survives fewer of them.
  const auto spare = [&is_alive](const std::vector<Voter>& voters) {
    const auto alive =
        std::count_if(voters.begin(), voters.end(),
                      [&](const Voter& voter) { return is_alive(voter.id); });
    return static_cast<uint64_t>(alive) - MajorityOf(voters.size());
  };
  survival.deaths = spare(configuration.voters);
  if (configuration.IsJoint()) {
    survival.deaths = std::min(survival.deaths, spare(configuration.outgoing));
  }
  return survival;
}

// --- Without a leader -------------------------------------------------------

void Node::NoteHeard(NodeId id) {
  if (core_.consensus.IsVoter(id)) majority_.NoteHeard(core_.now.slow, id);
}

void Node::WatchMajority() {
  const std::optional<SlowInstant> lost = majority_.lost_since();
  std::vector<Voter> to_ask;
  const MajorityWatch::News news = majority_.Update(
      core_.now.slow,
      {.configuration = core_.consensus.configuration(),
       .self = core_.id(),
       .follows = !core_.consensus.leader().IsNone(),
       .is_served = core_.is_served(),
       .has_history =
           last_led_.has_value() || core_.consensus.last_index() > LogIndex()},
      &to_ask);
  for (const Voter& voter : to_ask) {
    core_.membership.Ask(
        voter.id, core_.AddressOf(voter.id).value_or(voter.address), core_.out);
  }
  switch (news) {
    case MajorityWatch::News::kNone:
      return;
    case MajorityWatch::News::kLost:
      core_.Note([] { return "no majority of the voters answers"; });
      core_.Observe([&] { return MajorityLost{FindOutage()}; });
      return;
    case MajorityWatch::News::kBack:
      core_.Note([] { return "a majority of the voters answers again"; });
      core_.Observe([&] { return MajorityBack{core_.now.slow - *lost}; });
      return;
  }
}

Outage Node::FindOutage() const {
  Outage outage;
  if (core_.identity.cluster.IsNone() || !core_.leader().IsNone()) {
    return outage;
  }
  outage.kind =
      last_led_.has_value() || core_.consensus.last_index() > LogIndex()
          ? Outage::Kind::kElecting
          : Outage::Kind::kNoLeaderYet;
  if (!majority_.is_watching()) {
    if (last_led_.has_value()) outage.leaderless = core_.now.slow - *last_led_;
    return outage;
  }
  outage.leaderless = core_.now.slow - *majority_.leaderless_since();
  if (!majority_.lost_since().has_value()) return outage;
  outage.kind = Outage::Kind::kMajorityLost;
  outage.hears_nobody = core_.membership.isolated();
  const auto& members = core_.membership.others();
  const Survival survival = FindSurvival();
  outage.voters = survival.voters.size();
  for (const Survival::Voter& voter : survival.voters) {
    const bool is_missing =
        voter.id != core_.id() && !majority_.Answers(core_.now.slow, voter.id);
    if (!is_missing) continue;
    SlowInstant heard = majority_.LastHeard(voter.id);
    // It may have been gone for long when the last one of a majority went.
    if (members.contains(voter.id)) {
      heard = std::min(heard, core_.membership.GoneSince(voter.id));
    }
    outage.missing.push_back({.id = voter.id,
                              .name = voter.name,
                              .address = voter.address,
                              .silent = core_.now.slow - heard});
  }
  return outage;
}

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
  if (!comes_back_ || core_.ended.has_value()) RememberLeaving();
  const bool is_to_be_saved = !memory_is_saved_;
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
    Emit();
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
      (!last_led_.has_value() || core_.now.slow - *last_led_ >= patience)) {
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
  return told_of_leader_.has_value() && core_.consensus.term() == Term() &&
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
  const NodeId leader = core_.consensus.leader().IsNone()
                            ? leader_guess_
                            : core_.consensus.leader();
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
    OnLeaveIntent(leader, intent);
  } else {
    core_.out.Send({.to = leader, .message = intent});
  }
}

void Node::OnLeaveIntent(NodeId from, const LeaveIntent& intent) {
  if (!core_.consensus.leads()) {
    core_.SendRedirect(from, /*busy=*/false);
    return;
  }
  const bool is_new = !core_.consensus.IsLeaving(from);
  core_.consensus.Receive(core_.now.slow, from, intent, core_.out);
  if (is_new) {
    core_.Note(
        [&] { return absl::StrCat(from.ToShortString(), " asks to leave"); });
    next_voter_review_ = core_.now.slow;
  }
}

}  // namespace cachalot
