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
  bootstrap_.NoteVotes(from, list);
  // A person may have said so at another node, and be wrong: a short election
  // is no loss. Without the log a node does not know who votes.
  const bool has_no_leader = monitor_.majority().is_watching()
                                 ? monitor_.majority().lost_since().has_value()
                                 : !monitor_.MayBeLed(core_);
  const bool has_ended = list.ended == core_.identity.cluster && has_no_leader;
  // Not by what it remembers of its votes: if it came back and has none, others
  // vote by now.
  const bool is_hopeless =
      bootstrap_.loss_proof().IsHopeless(core_.consensus.configuration());
  if (!has_ended && !is_hopeless) return;
  if (!core_.leader().IsNone() ||
      metadata_.memory().cluster != core_.identity.cluster) {
    return;
  }
  StartOver(ClusterDissolved::Reason::kVotersLost, ClusterId(), Address());
  if (has_ended) {
    bootstrap_.NoteEnd(core_, metadata_, metadata_.memory().cluster,
                       list.is_lost);
  }
  bootstrap_.GiveWayToFounder(core_, from, list);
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
    const bool was_one = !metadata_.memory().cluster.IsNone() ||
                         bootstrap_.birth().hears_of_loss();
    const bool seeks = was_one && bootstrap_.seeks_freely();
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
    bootstrap_.NoteEnd(core_, metadata_, metadata_.memory().cluster,
                       /*is_lost=*/true);
  }
  bootstrap_.BeginWithMost();
}

}  // namespace cachalot
