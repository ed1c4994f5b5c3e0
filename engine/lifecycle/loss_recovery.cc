#include "engine/lifecycle/loss_recovery.h"

#include <algorithm>
#include <cstddef>

#include "absl/container/btree_set.h"
#include "absl/time/time.h"
#include "engine/birth/decision.h"
#include "engine/lifecycle/mandate.h"

namespace cachalot {
namespace {

// How often and how many other members are asked for their former votes.
constexpr absl::Duration VotesInterval() { return absl::Seconds(2); }
constexpr size_t kVotesAskedMax = 32;

}  // namespace

LossRecovery::LossRecovery(const NodeCore& core)
    : next_votes_asked_(core.now.slow) {
  if (core.MayRecover()) {
    survivors_ = Survivors(core.options.name, core.options.founders,
                           core.options.recovery_delay);
  }
}

Recovery LossRecovery::FindRecovery(const NodeCore& core,
                                    const Metadata& metadata,
                                    const QuorumMonitor& monitor,
                                    const Bootstrap& bootstrap) const {
  if (core.phase == Phase::kSeeking) {
    if (bootstrap.FindLostCluster(core, metadata).IsNone())
      return Recovery::kNothingLost;
    // They would have a second cluster beside this node's own.
    return bootstrap.birth().is_bound() ? Recovery::kFounding
                                        : Recovery::kPossible;
  }
  if (core.phase != Phase::kMember) return Recovery::kLeaving;
  if (!core.leader().IsNone()) return Recovery::kHasLeader;
  // It waits for the first entries of a cluster to which it has agreed.
  if (bootstrap.founders() != 0 && core.consensus.last_index() == LogIndex())
    return Recovery::kFounding;
  if (monitor.majority().lost_since().has_value()) return Recovery::kPossible;
  // A member without the log does not know who votes, but that nobody leads it.
  const bool knows_voters = monitor.majority().is_watching();
  return knows_voters || monitor.MayBeLed(core) ? Recovery::kMayElect
                                                : Recovery::kPossible;
}

std::optional<PushPull> LossRecovery::AskForFormerVotes(
    NodeCore& core, const Metadata& metadata, const QuorumMonitor& monitor) {
  // It was reported in an earlier step. One without a vote may not know who
  // votes, but that nobody leads.
  const std::optional<SlowInstant> lost = monitor.majority().lost_since();
  const bool has_lost = lost.has_value()
                            ? *lost != core.now.slow
                            : core.MayRecover() && !monitor.MayBeLed(core);
  if (!has_lost || next_votes_asked_ > core.now.slow ||
      core.phase != Phase::kMember) {
    return std::nullopt;
  }
  next_votes_asked_ = core.now.slow + VotesInterval();
  PushPull own = metadata.FormerVotes(core, monitor);
  PushPull question = own;
  question.is_reply = false;
  const auto& others = core.membership.others();
  absl::btree_set<NodeId> asked;
  // Founders that may recover have to hear of each other again and again (B14).
  for (const auto& [id, fact] : others) {
    if (!core.MayRecover()) break;
    if (std::ranges::contains(core.options.founders, fact.name)) {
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
    core.out.Send({.to = id, .message = question});
  }
  return own;
}

std::optional<PushPull> LossRecovery::AnswerMember(const NodeCore& core,
                                                   const Metadata& metadata,
                                                   const QuorumMonitor& monitor,
                                                   const PushPull& question) {
  if (question.is_reply) return std::nullopt;
  // It may be a voter without knowing so. It then asks nobody, and the others
  // would wait for it to be elected (B9).
  if (core.consensus.last_index() > LogIndex() && !monitor.MayBeLed(core) &&
      !monitor.majority().is_watching()) {
    return metadata.FormerVotes(core, monitor);
  }
  return metadata.AnswerVotes(core, monitor, question);
}

LossRecovery::Loss LossRecovery::WeighVotes(const NodeCore& core,
                                            const Metadata& metadata,
                                            const QuorumMonitor& monitor,
                                            Bootstrap& bootstrap, NodeId from,
                                            const PushPull& list) {
  if (core.phase != Phase::kMember) return Loss::kNotKnown;
  bootstrap.NoteVotes(metadata, from, list);
  // A person may have said so at another node, and be wrong: a short election
  // is no loss. Without the log a node does not know who votes.
  const bool has_no_leader = monitor.majority().is_watching()
                                 ? monitor.majority().lost_since().has_value()
                                 : !monitor.MayBeLed(core);
  const bool is_binding =
      !core.options.keeps_log ||
      Decide({.directory = Situation::Directory::kLog,
              .order = Mandate::FindReportedOrder(core, list)}) ==
          Decision::kGiveUpLog;
  const bool has_ended =
      list.ended == core.identity.cluster && has_no_leader && is_binding;
  // Not by what it remembers of its votes: if it came back and has none, others
  // vote by now.
  const bool is_hopeless =
      bootstrap.loss_proof().IsHopeless(core.consensus.configuration());
  const Log& log = core.consensus.log();
  const bool is_needed = bootstrap.loss_proof().MayNeedVoteOf(
      core.id(), log.last_term(), log.configuration_index());
  if (!has_ended && (!is_hopeless || is_needed)) return Loss::kNotKnown;
  if (!core.leader().IsNone() ||
      metadata.memory().cluster != core.identity.cluster) {
    return Loss::kNotKnown;
  }
  return has_ended ? Loss::kEnded : Loss::kHopeless;
}

void LossRecovery::HearSurvivor(const NodeCore& core, NodeId from,
                                const PushPull& list) {
  if (list.is_led) return;
  // One without a cluster introduces itself.
  const MemberFact* const seeker = list.Find(from);
  if (seeker != nullptr) {
    survivors_.Hear(core.now.slow, seeker->name, Survivors::State::kSeeks);
    return;
  }
  const auto member = core.membership.others().find(from);
  if (member == core.membership.others().end()) return;
  survivors_.Hear(core.now.slow, member->second.name, Survivors::State::kLost);
}

bool LossRecovery::RecoverWithoutOrder(NodeCore& core, Metadata& metadata,
                                       const QuorumMonitor& monitor,
                                       Bootstrap& bootstrap) {
  if (!core.MayRecover()) return false;
  Survivors::State state = Survivors::State::kFine;
  if (core.phase == Phase::kSeeking) {
    // Unless it was told to, or has not yet saved that it gave its votes up.
    // One that remembers nothing has to hear that there was a cluster.
    const bool was_one = !metadata.memory().cluster.IsNone() ||
                         bootstrap.birth().hears_of_loss();
    const bool seeks = was_one && bootstrap.seeks_freely();
    if (seeks) state = Survivors::State::kSeeks;
  } else if (FindRecovery(core, metadata, monitor, bootstrap) ==
             Recovery::kPossible) {
    state = Survivors::State::kLost;
  }
  if (!survivors_.Update(core.now.slow, state)) return false;
  if (state == Survivors::State::kLost) return true;
  if (metadata.memory().remembers_cluster()) {
    // Nobody has proven it: others may have been granted locks meanwhile.
    metadata.AssumeUnknownGrants(core);
    bootstrap.NoteEnd(core, metadata, metadata.memory().cluster,
                      /*is_lost=*/true);
    metadata.mutable_memory().DeclareLost();
  }
  bootstrap.BeginWithMost();
  return false;
}

}  // namespace cachalot
