#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/node/node.h"
#include "engine/types/limits.h"

// How a node comes to have a cluster: it founds one, joins one, or gives up its
// own for another. Two clusters never have the same id. Nodes that remember
// nothing cannot exclude that two clusters exist for a while; their tokens
// differ then, and rise when one is given up.

namespace cachalot {
namespace {

std::string DissolutionInWords(ClusterDissolved::Reason reason,
                               ClusterId other) {
  switch (reason) {
    case ClusterDissolved::Reason::kNobodyLeads:
      return "nobody leads this cluster";
    case ClusterDissolved::Reason::kOtherHasLeader:
      return absl::StrCat("cluster ", other.ToShortString(), " has a leader");
    case ClusterDissolved::Reason::kVotersLost:
      return "its voters have lost their logs";
    case ClusterDissolved::Reason::kAgreed:
      return absl::StrCat("this cluster has ended for ", other.ToShortString());
    case ClusterDissolved::Reason::kOrdered:
      return "an administrator says that its voters are gone";
    case ClusterDissolved::Reason::kRecovers:
      return "its majority is lost, and most founders are here";
    case ClusterDissolved::Reason::kOldState:
      return "a later process has promised more under this id";
  }
  return "";
}

}  // namespace

// --- By order ----------------------------------------------------------------

Recovery Node::FindRecovery() const {
  if (core_.phase == Phase::kSeeking) {
    if (metadata_.memory().cluster.IsNone()) return Recovery::kNothingLost;
    // They would have a second cluster beside this node's own.
    return bootstrap_.birth().is_bound() ? Recovery::kFounding
                                         : Recovery::kPossible;
  }
  if (core_.phase != Phase::kMember) return Recovery::kLeaving;
  if (!core_.leader().IsNone()) return Recovery::kHasLeader;
  if (monitor_.majority().lost_since().has_value()) return Recovery::kPossible;
  // A member without the log does not know who votes, but that nobody leads it.
  const bool knows_voters = monitor_.majority().is_watching();
  return knows_voters || monitor_.MayBeLed(core_) ? Recovery::kMayElect
                                                  : Recovery::kPossible;
}

// --- Two clusters ------------------------------------------------------------

// Forgets the cluster and takes another id: no process speaks under an id whose
// promises it has forgotten (engine/README.md, D1).
void Node::StartOver(ClusterDissolved::Reason reason, ClusterId other,
                     const Address& hint) {
  core_.Observe([&] {
    return ClusterDissolved{core_.identity.cluster, reason, other};
  });
  core_.Note([&] {
    return absl::StrCat(DissolutionInWords(reason, other),
                        " -> start over under another name");
  });
  // What it has said in this step it said under its old id. What promises
  // something that is not saved yet is never said.
  sender_.Emit(core_, witness_, actions_);
  std::vector<Address> seeds = core_.options.seeds;
  if (!hint.IsNone()) seeds.push_back(hint);
  for (const auto& [id, fact] : core_.membership.others()) {
    if (fact.state <= MemberState::kSuspect &&
        seeds.size() < limits::kSeedsMax) {
      seeds.push_back(fact.address);
    }
  }
  std::sort(seeds.begin(), seeds.end());
  seeds.erase(std::unique(seeds.begin(), seeds.end()), seeds.end());
  metadata_.GiveUpIdentity(core_, monitor_);
  core_.identity = Identity{.node = DrawId(core_.options, core_.random)};
  const bool leaves = core_.phase == Phase::kLeaving;
  core_.phase = leaves ? Phase::kLeaving : Phase::kSeeking;
  core_.membership =
      Membership(core_.options.membership, core_.id(), core_.options.address,
                 core_.options.name, std::move(seeds),
                 Random(core_.random.Next(), "membership"), core_.now.slow,
                 core_.options.observer);
  const SaveId last_save = core_.consensus.last_save();
  core_.consensus = Consensus(core_.options.consensus, core_.id(),
                              Random(core_.random.Next(), "consensus"),
                              core_.now.slow, core_.options.observer);
  core_.consensus.NumberSavesFrom(last_save);
  witness_.StartOver();
  core_.replica.Clear(core_.now.slow);
  core_.client.Dissolve(core_.now.fast, core_.id());
  monitor_ = QuorumMonitor(core_.options.consensus);
  sender_ = Sender(core_.options);
  router_ = RequestRouter(core_.now.slow);
  read_queue_ = ReadQueue();
  admin_ = AdminRequests();
  departure_.StartOver();
  duties_ = LeaderDuties(core_.now.slow);
  core_.served_by = NodeId();
  resolver_ = SplitResolver(resolver_.ends_seen());
  core_.ended.reset();
  bootstrap_.SeekAgain(core_, metadata_, other);
  admission_.StartOver(core_.now.slow);
}

// Starts over and looks for the cluster for which this one has ended.
void Node::GoOver() {
  const ClusterEnded ended = *core_.ended;
  resolver_.RememberEnd(core_.identity.cluster);
  metadata_.RememberSuccessor(core_, ended);
  StartOver(ClusterDissolved::Reason::kAgreed, ended.successor, ended.address);
  if (!metadata_.is_saved()) core_.consensus.RequestSave();
}

}  // namespace cachalot
