#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/consensus/quorum.h"
#include "engine/consensus/voters.h"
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
  if (!consensus_.HasCommittedInTerm() || consensus_.is_handing_over() ||
      !consensus_.HasAppliedAll()) {
    return SlowInstant::Never();
  }
  const bool is_under_way = expiry_term_ == consensus_.term() &&
                            expiry_proposed_ > consensus_.applied();
  if (is_under_way) return SlowInstant::Never();
  const std::optional<ClusterTime> due = table_.NextDeadline();
  if (!due.has_value()) return SlowInstant::Never();
  const absl::Duration wait = *due - consensus_.TimeAt(now_.slow);
  return std::max(now_.slow + wait, expiry_not_before_);
}

// Conditional, so nothing depends on when or how often this is done: what was
// renewed in the meantime does not expire (engine/client/README.md, lemma 2).
void Node::ProposeExpiry() {
  next_expiry_ = FindExpiry();
  if (next_expiry_ > now_.slow) return;
  // Once it is applied.
  next_expiry_ = SlowInstant::Never();
  Expire expire = table_.Due(consensus_.TimeAt(now_.slow),
                             options_.consensus.portions.expiries_per_entry);
  CHECK(!expire.empty());
  Shorten(expire, options_.consensus.portions.entry_bytes);
  Observe([&] {
    ExpiryProposed proposed{.locks = expire.locks.size()};
    for (const Expire::OfSession& of : expire.sessions) {
      proposed.sessions.push_back(of.session);
    }
    return proposed;
  });
  Note([&] {
    return absl::StrCat(expire.sessions.size(), " sessions and ",
                        expire.locks.size(),
                        " locks are due -> propose expiry");
  });
  consensus_.Propose(now_.slow,
                     EncodeCommands({LockCommand(std::move(expire))}));
  expiry_proposed_ = consensus_.last_index();
  expiry_term_ = consensus_.term();
}

// --- Voters -----------------------------------------------------------------

// Chooses the learners and, if the present voters should change, begins one
// joint change (engine/membership/README.md, R10; D3 of engine/README.md).
void Node::ReviewVoters() {
  if (!consensus_.leads() || next_voter_review_ > now_.slow) return;
  if (review_not_before_ > now_.slow) {
    next_voter_review_ = review_not_before_;
    return;
  }
  consensus_.ForgetSilentLeavers(now_.slow);
  next_voter_review_ =
      now_.slow + (consensus_.HasLeavers() ? HurriedReviewInterval()
                                           : VoterReviewInterval());
  std::vector<NodeId> failing;
  for (const Survival::Voter& voter : FindSurvival().voters) {
    if (!voter.is_alive) failing.push_back(voter.id);
  }
  roster_.Report(identity_.node, failing);
  const std::vector<Voter> learners = ChooseLearners();
  consensus_.SetLearners(now_.slow, learners);
  EnableFeatures(learners);
  if (!consensus_.CanChangeVoters()) return;
  const std::optional<std::vector<Voter>> voters =
      ChooseVoters(consensus_.configuration().voters, JudgeVoters(),
                   options_.consensus.voters_max);
  if (!voters.has_value()) return NoteMovedVoters();
  // A change that those who answer cannot commit would only be in the way.
  const bool can_commit =
      HasMajority(*voters, [this](NodeId id) { return Answers(id); });
  if (can_commit) consensus_.ChangeVoters(now_.slow, *voters);
}

// Enables the features that every member with a copy of the log has announced
// (engine/membership/README.md, R13).
void Node::EnableFeatures(const std::vector<Voter>& learners) {
  const Configuration& configuration = consensus_.configuration();
  uint32_t features = options_.features & ~configuration.features;
  if (features == 0 || !consensus_.CanChangeVoters()) return;
  for (const auto* members : {&configuration.voters, &learners}) {
    for (const Voter& member : *members) {
      if (member.id != identity_.node)
        features &= roster_.FeaturesOf(member.id);
    }
  }
  if (features != 0) consensus_.EnableFeatures(now_.slow, features);
}

// A member that has not been heard yet is assumed to be of this node's kind.
Profile Node::FindProfile(NodeId id) const {
  if (id == identity_.node) return profile_;
  if (const Profile* const profile = roster_.Find(id)) return *profile;
  return {.is_announced = true,
          .keeps_log = profile_.keeps_log,
          .is_agent = profile_.is_agent || profile_.is_founder,
          .features = profile_.features};
}

// Voters that keep their logs may come back elsewhere. The configuration is
// where others look for them who know nobody.
void Node::NoteMovedVoters() {
  std::vector<Voter> voters = consensus_.configuration().voters;
  for (Voter& voter : voters) {
    voter.address = AddressOf(voter.id).value_or(voter.address);
  }
  if (voters != consensus_.configuration().voters) {
    consensus_.MoveVoters(now_.slow, std::move(voters));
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
      std::max(options_.consensus.replace_voter_after,
               4 * options_.consensus.election_timeout);
  std::vector<Candidate> candidates;
  const bool is_on_one_machine = IsOnOneMachine();
  for (const auto& [id, fact] : membership_.others()) {
    const bool may_learn = fact.state <= MemberState::kSuspect &&
                           !consensus_.IsVoter(id) &&
                           !consensus_.configuration().HasKicked(id) &&
                           membership_.ProvenSince(id) != SlowInstant::Never();
    if (!may_learn) continue;
    // As a voter it could not be reached from other machines.
    if (fact.address.IsLoopback() && !is_on_one_machine) continue;
    const Profile profile = FindProfile(id);
    if ((consensus_.configuration().features & ~profile.features) != 0)
      continue;
    const SlowInstant answered = consensus_.LastAnswer(id);
    const bool learns = answered != SlowInstant::Never();
    const bool is_mute = learns && now_.slow - answered >= patience;
    if (is_mute) membership_.Demote(now_.slow, id);
    candidates.push_back({.demerit = is_mute || roster_.Find(id) == nullptr
                                         ? 0
                                         : -RankOf(profile),
                          .is_newcomer = !learns || is_mute,
                          .since = membership_.ProvenSince(id),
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
  const auto& members = membership_.others();
  return std::all_of(members.begin(), members.end(), [this](const auto& m) {
    return m.second.state > MemberState::kSuspect ||
           IsOfThisMachine(m.second.address);
  });
}

bool Node::AnsweredLately(NodeId id) const {
  return now_.slow - consensus_.LastAnswer(id) <
         options_.consensus.election_timeout;
}

// LastAnswer() of a leader that was just elected is its election, so only real
// answers count.
bool Node::Answers(NodeId voter) const {
  return voter == identity_.node ||
         (consensus_.HasAnswered(voter) && AnsweredLately(voter));
}

// Whether the member is the next process of a voter: it has that voter's
// address or, as a founder, its name.
bool Node::ReplacesVoter(const MemberFact& fact) const {
  const auto& members = membership_.others();
  return absl::c_any_of(
      consensus_.configuration().voters, [&](const Voter& voter) {
        if (AddressOf(voter.id) == fact.address) return true;
        const auto known = members.find(voter.id);
        return FindProfile(fact.id).is_founder && known != members.end() &&
               known->second.name == fact.name && !Answers(voter.id);
      });
}

// What this leader knows of each voter, and the learners that may be promoted:
// ChooseVoters() decides by it.
std::vector<VoterHealth> Node::JudgeVoters(NodeId kicked) const {
  using State = VoterHealth::State;
  const auto& members = membership_.others();
  const auto address_is_taken = [&](const Voter& voter) {
    const Address address = AddressOf(voter.id).value_or(voter.address);
    return std::any_of(members.begin(), members.end(), [&](const auto& m) {
      return m.second.address == address && m.first != voter.id &&
             m.second.state == MemberState::kAlive &&
             membership_.ProvenSince(m.first) != SlowInstant::Never();
    });
  };
  const ConsensusOptions& options = options_.consensus;
  // An answer takes its time, whatever the options say.
  const auto patience = [&](NodeId id) {
    return std::max(4 * options.election_timeout,
                    FindProfile(id).keeps_log ? options.replace_disk_voter_after
                                              : options.replace_voter_after);
  };
  // Stricter than what a voter loses its vote for, or it could win it back.
  const auto saves = [&](NodeId id) {
    return now_.slow - consensus_.LastKept(id) <
           std::min(patience(id), consensus_.SavePatience());
  };
  std::vector<VoterHealth> health;
  bool vote_is_free = false;  // one of these will not come back
  for (const Voter& voter : consensus_.configuration().voters) {
    VoterHealth& judged = health.emplace_back();
    judged.voter = voter;
    judged.is_leader = voter.id == identity_.node;
    judged.profile = FindProfile(voter.id);
    if (consensus_.IsLeaving(voter.id) || voter.id == kicked) {
      judged.state = State::kLeaving;
      vote_is_free = true;
      continue;
    }
    if (judged.is_leader) continue;
    const auto member = members.find(voter.id);
    const absl::Duration silent = now_.slow - consensus_.LastAnswer(voter.id);
    // Its process may live: with a disk that hangs, or behind a firewall.
    const absl::Duration useless = now_.slow - consensus_.LastSaved(voter.id);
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
    } else if (!Answers(voter.id)) {
      judged.state = State::kSilent;
    }
  }
  for (const auto& [id, fact] : members) {
    if (consensus_.IsVoter(id) || fact.state != MemberState::kAlive) continue;
    const SlowInstant since = consensus_.CloseSince(id);
    // promote_after keeps members that come and go from becoming voters. When a
    // vote is free anyway, a learner that has caught up and answers now is
    // better than none, and it is safe: it has the log. In a rolling restart
    // the next voter is often killed before promote_after has passed.
    const bool is_ready =
        since != SlowInstant::Never() && AnsweredLately(id) && saves(id) &&
        (vote_is_free ||
         now_.slow - since >= options_.consensus.promote_after) &&
        !consensus_.IsLeaving(id) && !consensus_.configuration().HasKicked(id);
    if (!is_ready) continue;
    health.push_back(
        {.voter = {.id = id, .address = fact.address},
         .state = State::kReady,
         .profile = FindProfile(id),
         .is_steady =
             now_.slow - since >= kSteadyFactor * options.promote_after,
         .may_lack_log = roster_.HasVoted(id) || ReplacesVoter(fact)});
  }
  return health;
}

Survival Node::FindSurvival() const {
  Survival survival;
  const Configuration& configuration = consensus_.configuration();
  const auto add = [&](const Voter& voter) {
    for (const Survival::Voter& known : survival.voters) {
      if (known.id == voter.id) return;
    }
    Survival::Voter& added = survival.voters.emplace_back();
    added.id = voter.id;
    added.address = AddressOf(voter.id).value_or(voter.address);
    if (voter.id == identity_.node) {
      added.name = options_.name;
      added.is_alive = true;
      return;
    }
    const auto member = membership_.others().find(voter.id);
    const bool is_known = member != membership_.others().end();
    if (is_known) added.name = member->second.name;
    if (consensus_.leads()) {
      // One whose disk hangs answers, and saves nothing.
      added.is_alive = AnsweredLately(voter.id) &&
                       now_.slow - consensus_.LastSaved(voter.id) <
                           consensus_.SavePatience();
    } else if (!membership_.isolated()) {
      // While this node is isolated its member list is old.
      added.is_alive =
          voter.id == consensus_.leader() ||
          (is_known && member->second.state == MemberState::kAlive);
    }
  };
  for (const Voter& voter : configuration.voters) add(voter);
  for (const Voter& voter : configuration.outgoing) add(voter);
  // Only the leader sees that a voter saves nothing.
  for (Survival::Voter& voter : survival.voters) {
    voter.is_alive &= consensus_.leads() ||
                      !absl::c_linear_search(
                          roster_.FailingBy(consensus_.leader()), voter.id);
  }
  std::sort(survival.voters.begin(), survival.voters.end(),
            [](const auto& a, const auto& b) { return a.id < b.id; });
  const auto keeps_log = [this](const Survival::Voter& voter) {
    return FindProfile(voter.id).keeps_log;
  };
  if (options_.keeps_log || absl::c_any_of(survival.voters, keeps_log)) {
    for (Survival::Voter& voter : survival.voters) {
      const bool is_known =
          voter.id == identity_.node || roster_.Find(voter.id) != nullptr;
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
  if (consensus_.IsVoter(id)) majority_.NoteHeard(now_.slow, id);
}

void Node::WatchMajority(Outbox& out) {
  const std::optional<SlowInstant> lost = majority_.lost_since();
  std::vector<Voter> to_ask;
  const MajorityWatch::News news =
      majority_.Update(now_.slow,
                       {.configuration = consensus_.configuration(),
                        .self = identity_.node,
                        .follows = !consensus_.leader().IsNone(),
                        .is_served = guess_answers_,
                        .has_history = last_led_.has_value() ||
                                       consensus_.last_index() > LogIndex()},
                       &to_ask);
  for (const Voter& voter : to_ask) {
    membership_.Ask(voter.id, AddressOf(voter.id).value_or(voter.address), out);
  }
  switch (news) {
    case MajorityWatch::News::kNone:
      return;
    case MajorityWatch::News::kLost:
      Note([] { return "no majority of the voters answers"; });
      Observe([&] { return MajorityLost{FindOutage()}; });
      return;
    case MajorityWatch::News::kBack:
      Note([] { return "a majority of the voters answers again"; });
      Observe([&] { return MajorityBack{now_.slow - *lost}; });
      return;
  }
}

Outage Node::FindOutage() const {
  Outage outage;
  if (identity_.cluster.IsNone() || !leader().IsNone()) return outage;
  outage.kind = last_led_.has_value() || consensus_.last_index() > LogIndex()
                    ? Outage::Kind::kElecting
                    : Outage::Kind::kNoLeaderYet;
  if (!majority_.is_watching()) {
    if (last_led_.has_value()) outage.leaderless = now_.slow - *last_led_;
    return outage;
  }
  outage.leaderless = now_.slow - *majority_.leaderless_since();
  if (!majority_.lost_since().has_value()) return outage;
  outage.kind = Outage::Kind::kMajorityLost;
  outage.hears_nobody = membership_.isolated();
  const auto& members = membership_.others();
  const Survival survival = FindSurvival();
  outage.voters = survival.voters.size();
  for (const Survival::Voter& voter : survival.voters) {
    const bool is_missing =
        voter.id != identity_.node && !majority_.Answers(now_.slow, voter.id);
    if (!is_missing) continue;
    SlowInstant heard = majority_.LastHeard(voter.id);
    // It may have been gone for long when the last one of a majority went.
    if (members.contains(voter.id)) {
      heard = std::min(heard, membership_.GoneSince(voter.id));
    }
    outage.missing.push_back({.id = voter.id,
                              .name = voter.name,
                              .address = voter.address,
                              .silent = now_.slow - heard});
  }
  return outage;
}

// --- Leaving ----------------------------------------------------------------

// First the locks are released, then the vote is given up, then the others are
// told. The vote is given up when those who stay have committed a configuration
// without it, and not before: of two members the one that leaves may be the
// only voter, and an entry that only it has would be lost with it.
void Node::FireLeave(Outbox& out) {
  if (phase_ != Phase::kLeaving) return;
  if (leave_by_ > now_.slow) {
    if (comes_back_ ? !MayPause(out) : !client_.closed()) return;
    const bool leaves = !comes_back_;
    if (leaves && (!consensus_.HasAppliedAll() || !MayLeave(out))) {
      AskToLeave(out);
      return;
    }
  }
  client_.GiveUp();
  DrainClient();
  phase_ = Phase::kLeft;
  if (!comes_back_ || farewell_.has_value()) RememberLeaving();
  const bool is_to_be_saved = !memory_is_saved_;
  Flush(out);
  if (is_to_be_saved) {
    parting_ = {.save = consensus_.last_save(),
                .until = now_.slow + SavingPatience()};
  } else {
    SayGoodbye(out);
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
    SayGoodbye(outbox_);
    Emit(outbox_);
  } else if (parting_->until <= now_.slow) {
    parting_.reset();
    actions_.push_back(LeaveCompleted());
  }
}

void Node::SayGoodbye(Outbox& out) {
  if (!identity_.cluster.IsNone() && !comes_back_) {
    membership_.Leave(now_.slow, out);
  }
  actions_.push_back(LeaveCompleted());
}

// A leader hands over first, so that no election timeout passes without one.
// The heir may need this node's vote: it goes when somebody leads. If nobody
// does, the others may be stopped, too. Then its session cannot be closed, and
// ends by itself.
bool Node::MayPause(Outbox& out) {
  if (client_.held_count() > 0 || farewell_.has_value()) return false;
  const absl::Duration patience = 4 * options_.consensus.election_timeout;
  if (leader().IsNone() &&
      (!last_led_.has_value() || now_.slow - *last_led_ >= patience)) {
    return true;
  }
  if (!client_.closed()) return false;
  if (!consensus_.leads()) return !has_handed_over_ || !leader().IsNone();
  if (consensus_.is_handing_over()) return false;
  const NodeId heir = consensus_.FindHeir();
  if (has_handed_over_ || heir.IsNone() || !AnsweredLately(heir)) return true;
  if (!consensus_.CanChangeVoters()) return false;
  has_handed_over_ = true;
  consensus_.TransferTo(now_.slow, heir, out);
  return false;
}

// Whether nobody needs this node any more.
bool Node::MayLeave(Outbox& out) {
  if (identity_.cluster.IsNone() || consensus_.MayGo()) return true;
  bool is_alone = true;
  bool all_leave = consensus_.leads();
  const auto& members = membership_.others();
  // One that leaves may know a member that we have not heard of yet.
  const uint64_t present = membership_.HashOfPresent();
  const auto note_present = [&](NodeId id) {
    is_alone = false;
    all_leave = all_leave && consensus_.IsLeavingWith(id, present);
  };
  for (const auto& [id, fact] : members) {
    if (consensus_.configuration().HasKicked(id)) continue;
    if (fact.state <= MemberState::kSuspect || MayComeBack(fact)) {
      note_present(id);
    }
  }
  // A node that restarted from its disk knows the voters before it knows the
  // members.
  const Configuration& configuration = consensus_.configuration();
  for (const auto* voters : {&configuration.voters, &configuration.outgoing}) {
    for (const Voter& voter : *voters) {
      if (voter.id == identity_.node || members.contains(voter.id)) continue;
      if (!consensus_.leads() || AnsweredLately(voter.id)) {
        note_present(voter.id);
      }
    }
  }
  if (is_alone) return true;
  if (all_leave) return EndWithLastVote(out);
  // A node that joined a cluster with a leader is not made a voter before it
  // has answered appends, so it may go before that. A founder votes from the
  // start.
  return told_of_leader_.has_value() && consensus_.term() == Term() &&
         consensus_.last_index() == LogIndex();
}

// Everybody leaves. If this leader went before it has the only vote, the others
// could go on without it, and the cluster would not be over. True once it may
// go.
bool Node::EndWithLastVote(Outbox& out) {
  if (HasOnlyVote()) {
    Note([] { return "everybody leaves -> end the cluster"; });
    consensus_.LetAllGo(out);
    return true;
  }
  const std::vector<Voter>& voters = consensus_.configuration().voters;
  const auto self = absl::c_find_if(voters, [this](const Voter& voter) {
    return voter.id == identity_.node;
  });
  // Without a vote it hands over to one that has.
  if (self != voters.end() && consensus_.CanChangeVoters()) {
    consensus_.ChangeVoters(now_.slow, {*self});
  }
  return false;
}

bool Node::HasOnlyVote() const {
  const Configuration& configuration = consensus_.configuration();
  return configuration.voters.size() == 1 && !configuration.IsJoint() &&
         configuration.voters[0].id == identity_.node;
}

// If all other members have failed, the leader alone keeps the cluster for
// those that are merely cut off. So it waits ReturnPatience() for a member that
// has just failed, unless its machine says that the process is gone, or another
// process has been at its address since.
bool Node::MayComeBack(const MemberFact& fact) const {
  const bool is_awaited =
      consensus_.leads() && fact.state == MemberState::kFailed &&
      now_.slow - membership_.GoneSince(fact.id) < ReturnPatience() &&
      !deserted_.contains(fact.address);
  if (!is_awaited || fact.address == options_.address) return false;
  const auto& members = membership_.others();
  return std::none_of(members.begin(), members.end(), [&](const auto& other) {
    return other.second.address == fact.address &&
           other.second.state != MemberState::kFailed;
  });
}

void Node::AskToLeave(Outbox& out) {
  const NodeId leader =
      consensus_.leader().IsNone() ? leader_guess_ : consensus_.leader();
  if (next_leave_intent_ > now_.slow && leader == leave_asked_of_) return;
  next_leave_intent_ = now_.slow + LeaveIntentInterval();
  leave_asked_of_ = leader;
  if (leader.IsNone()) return;
  // The machine of one that is dead says so when it is spoken to. And a member
  // that a leader knows by hearsay alone can take its vote once it has
  // answered.
  for (const auto& [id, fact] : membership_.others()) {
    const bool is_hearsay = consensus_.leads() &&
                            fact.state <= MemberState::kSuspect &&
                            membership_.ProvenSince(id) == SlowInstant::Never();
    if (is_hearsay || MayComeBack(fact)) {
      membership_.Ask(id, fact.address, out);
    }
  }
  const LeaveIntent intent{
      .asked_at = static_cast<uint64_t>(now_.slow.nanoseconds()),
      .present = membership_.HashOfPresent()};
  if (leader == identity_.node) {
    OnLeaveIntent(leader, intent, out);
  } else {
    out.Send({.to = leader, .message = intent});
  }
}

void Node::OnLeaveIntent(NodeId from, const LeaveIntent& intent, Outbox& out) {
  if (!consensus_.leads()) {
    SendRedirect(from, /*busy=*/false, out);
    return;
  }
  const bool is_new = !consensus_.IsLeaving(from);
  consensus_.Receive(now_.slow, from, intent, out);
  if (is_new) {
    Note([&] { return absl::StrCat(from.ToShortString(), " asks to leave"); });
    next_voter_review_ = now_.slow;
  }
}

}  // namespace cachalot
