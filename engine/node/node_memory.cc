#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/btree_set.h"
#include "engine/node/node.h"

// What a node remembers of its cluster, and how those who have lost their logs
// prove with it that the cluster is lost (engine/birth/README.md, B6 to B9);
// and when most founders need no such proof (B14).

namespace cachalot {
namespace {

// How often and how many other members are asked for their former votes.
constexpr absl::Duration VotesInterval() { return absl::Seconds(2); }
constexpr size_t kVotesAskedMax = 32;

}  // namespace

// --- Copied directories ------------------------------------------------------

// Without a memory nobody counts the starts.
void Node::RestoreWitness(const SavedState& saved) {
  if (!core_.options.memory.has_value()) return;
  const uint64_t process = Witness::ProcessNumber(
      metadata_.memory().starts, Random(core_.options.seed, "process").Next());
  witness_ = Witness(process, core_.consensus.promised(), saved.witnessed);
  const Configuration& configuration = core_.consensus.configuration();
  std::vector<Voter> others;
  absl::c_set_union(configuration.voters, configuration.outgoing,
                    std::back_inserter(others));
  std::erase_if(others,
                [this](const Voter& voter) { return voter.id == core_.id(); });
  witness_.Await(std::move(others));
}

// In the first step: with many locks that is long after Create() read the
// clock.
void Node::AskWitnesses() {
  for (const Voter& voter : witness_.TakeUnasked(
           core_.now.slow, core_.options.consensus.election_timeout)) {
    core_.membership.Ask(voter.id, voter.address, core_.out);
  }
}

// A directory that was copied, or restored from a backup, brings an id back
// without all that was promised under it (D5).
bool Node::IsOfLatestProcess(const Envelope& envelope, const Origin& origin) {
  const auto is_member = [this](NodeId id) {
    return core_.consensus.IsVoter(id) ||
           core_.membership.others().contains(id);
  };
  switch (witness_.Hear(envelope, is_member)) {
    case Witness::Verdict::kCurrent:
      return true;
    case Witness::Verdict::kSenderIsOutdated:
      ++core_.stats.misaddressed;
      // The envelope of the answer tells it.
      admission_.AnswerStranger(core_, envelope.from, origin,
                                PushPull{.is_reply = true});
      break;
    case Witness::Verdict::kReceiverIsOutdated:
      GiveUpOldId(origin);
      break;
  }
  return false;
}

// To the others the node has crashed for good. It proves nothing about its
// votes: a later process may give them yet.
void Node::GiveUpOldId(const Origin& origin) {
  metadata_.mutable_memory().ForgetVotes();
  StartOver(ClusterDissolved::Reason::kOldState, ClusterId(),
            origin.SourceListener());
  if (!core_.options.memory.has_value()) return;
  metadata_.mutable_memory().has_given_up = true;
  metadata_.Save(core_);
}

// --- Lost clusters -----------------------------------------------------------

// This node may have agreed to a birth. It remembers so before it says so: the
// others may begin that cluster without its knowledge, and cannot do without
// its vote if they lose others (B8).
void Node::SayOnceRemembered(Outbox birth) {
  const ClusterId cluster = birth_.agreed_to();
  const bool is_new = !cluster.IsNone() &&
                      metadata_.mutable_memory().AgreeToBirth(
                          cluster, core_.id(), HashFounders(FounderNames()));
  if (is_new) metadata_.Save(core_);
  for (Outgoing& outgoing : birth.sends) {
    outgoing.after = core_.consensus.PendingSave();
    core_.out.Send(std::move(outgoing));
  }
}

// `cluster` is the one that this node looks for, or the one that it is in.
LossProof Node::MakeLossProof(ClusterId cluster) const {
  // Its earlier processes, and those that it was before it started over.
  std::vector<NodeId> ended;
  const VotingRecord* const votes = metadata_.memory().FindVotes(cluster);
  if (votes != nullptr) ended = votes->ids;
  std::erase(ended, core_.id());
  // A member has not ended itself.
  std::vector<std::string> founders;
  if (core_.phase == Phase::kSeeking) founders = FounderNames();
  return LossProof(cluster, std::move(ended), core_.options.name,
                   std::move(founders));
}

// Whether the cluster that this node looks for is lost (B8).
void Node::CheckLoss() {
  if (!metadata_.memory().remembers_cluster()) return;
  if (!loss_proof_.IsComplete(metadata_.memory().votes)) return;
  // Those who have told their votes may found nothing, and so not be asked.
  metadata_.RaiseTokens(loss_proof_.tokens_seen());
  NoteEnd(metadata_.memory().cluster, /*is_lost=*/true);
}

// A member of the cluster that this node has been in knows no leader. It may
// have to learn that too many voters have ended, or that a founder is here.
void Node::TellVotes(const Envelope& envelope, const Origin& origin) {
  const VotingRecord* const past =
      metadata_.FindPastVotes(core_, envelope.cluster);
  const bool may_count = envelope.cluster == metadata_.memory().cluster ||
                         past != nullptr || !core_.options.founders.empty();
  if (!may_count || to_seek_.has_value()) return;
  PushPull votes = core_.membership.IntroduceSelf();
  votes.is_reply = true;  // to be noted, not answered
  // Not what a person has said of that cluster: it has members, which may find
  // a leader yet.
  if (past != nullptr) {
    votes.sought = envelope.cluster;
    votes.votes = *past;
  }
  core_.out.Send({.to = envelope.from,
                  .address = origin.source,
                  .channel = Outgoing::Channel::kSameStream,
                  .message = std::move(votes)});
}

// The sender, which has no cluster, looks for one in which this node was
// before. While it looks for that one, no founder can do without it.
void Node::AnswerSeeker(const Envelope& envelope, const PushPull& list,
                        const Origin& origin) {
  if (list.is_reply || to_seek_.has_value()) return;
  PushPull votes = core_.membership.IntroduceSelf();
  votes.is_reply = true;  // to be noted, not answered
  if (!metadata_.TellPast(core_, list.sought, votes)) return;
  core_.out.Send({.to = envelope.from,
                  .address = origin.source,
                  .channel = Outgoing::Channel::kSameStream,
                  .message = std::move(votes)});
}

// The next processes of voters that have ended may be members again: then
// nobody looks for this cluster, and it has no leader. So a member that has
// lost its majority asks the others whether they have voted before.
void Node::AskForFormerVotes() {
  // It was reported in an earlier step. One without a vote may not know who
  // votes, but that nobody leads.
  const std::optional<SlowInstant> lost = monitor_.majority().lost_since();
  const bool has_lost = lost.has_value()
                            ? *lost != core_.now.slow
                            : core_.MayRecover() && !monitor_.MayBeLed(core_);
  if (!has_lost || next_votes_asked_ > core_.now.slow ||
      core_.phase != Phase::kMember) {
    return;
  }
  next_votes_asked_ = core_.now.slow + VotesInterval();
  const PushPull own = metadata_.FormerVotes(core_, monitor_);
  PushPull question = own;
  question.is_reply = false;
  const auto& others = core_.membership.others();
  absl::btree_set<NodeId> asked;
  // Founders that may recover have to hear of each other again and again (B14).
  for (const auto& [id, fact] : others) {
    if (!core_.MayRecover()) break;
    if (absl::c_linear_search(core_.options.founders, fact.name)) {
      asked.insert(id);
    }
  }
  // The others in turn: there may be many.
  auto next = others.upper_bound(votes_asked_of_);
  for (size_t i = 0; i < std::min(others.size(), kVotesAskedMax); ++i, ++next) {
    if (next == others.end()) next = others.begin();
    votes_asked_of_ = next->first;
    asked.insert(next->first);
  }
  for (const NodeId& id : asked) {
    if (others.at(id).state > MemberState::kSuspect) continue;
    core_.out.Send({.to = id, .message = question});
  }
  // Itself, too.
  NoteFormerVoter(core_.id(), own);
}

// A process that was in this cluster has lost its log. If so many voters have
// that those whom this node knows elect no leader any more, it gives up the
// cluster. To the others that is a crash, which is safe at any time; and it
// completes the proof that the cluster is lost.
void Node::NoteFormerVoter(NodeId from, const PushPull& list) {
  if (core_.phase != Phase::kMember) return;
  loss_proof_.Observe(from, /*name=*/"", list);
  // A person may have said so at another node, and be wrong: a short election
  // is no loss. Without the log a node does not know who votes.
  const bool has_no_leader = monitor_.majority().is_watching()
                                 ? monitor_.majority().lost_since().has_value()
                                 : !monitor_.MayBeLed(core_);
  const bool has_ended = list.ended == core_.identity.cluster && has_no_leader;
  // Not by what it remembers of its votes: if it came back and has none, others
  // vote by now.
  const bool is_hopeless =
      loss_proof_.IsHopeless(core_.consensus.configuration());
  if (!has_ended && !is_hopeless) return;
  if (!core_.leader().IsNone() ||
      metadata_.memory().cluster != core_.identity.cluster) {
    return;
  }
  StartOver(ClusterDissolved::Reason::kVotersLost, ClusterId(), Address());
  if (has_ended) NoteEnd(metadata_.memory().cluster, list.is_lost);
  GiveWayToFounder(from, list);
}

// --- Without a person --------------------------------------------------------

// Another process has told this one that it has no leader.
void Node::HearSurvivor(NodeId from, const PushPull& list) {
  if (list.is_led) return;
  // One without a cluster introduces itself.
  const MemberFact* const seeker = list.Find(from);
  if (seeker != nullptr) {
    survivors_.Hear(core_.now.slow, seeker->name, Survivors::State::kSeeks);
    return;
  }
  const auto member = core_.membership.others().find(from);
  if (member == core_.membership.others().end()) return;
  survivors_.Hear(core_.now.slow, member->second.name, Survivors::State::kLost);
}

// Most founders may replace a cluster that has lost its majority (B14).
void Node::RecoverWithoutOrder() {
  if (!core_.MayRecover()) return;
  Survivors::State state = Survivors::State::kFine;
  if (core_.phase == Phase::kSeeking) {
    // Unless it was told to, or has not yet saved that it gave its votes up.
    // One that remembers nothing has to hear that there was a cluster.
    const bool was_one =
        !metadata_.memory().cluster.IsNone() || birth_.hears_of_loss();
    const bool seeks =
        was_one && lost_by_order_.IsNone() && !to_seek_.has_value();
    if (seeks) state = Survivors::State::kSeeks;
  } else if (FindRecovery() == Recovery::kPossible) {
    state = Survivors::State::kLost;
  }
  if (!survivors_.Update(core_.now.slow, state)) return;
  if (state == Survivors::State::kLost) {
    StartOver(ClusterDissolved::Reason::kRecovers, ClusterId(), Address());
    return;
  }
  if (metadata_.memory().remembers_cluster()) {
    // Nobody has proven it: others may have been granted locks meanwhile.
    metadata_.SkipUnheardTokens(core_, monitor_);
    NoteEnd(metadata_.memory().cluster, /*is_lost=*/true);
  }
  birth_.BeginWithMost();
}

}  // namespace cachalot
