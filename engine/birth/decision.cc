#include "engine/birth/decision.h"

namespace cachalot {

Decision Decide(const Situation& situation) {
  using Claim = Situation::Claim;
  using Directory = Situation::Directory;
  using Order = Situation::Order;
  const auto [directory, claim, order, awaits_init] = situation;
  if (claim == Claim::kOtherLeader) {
    const bool keeps_log = directory == Directory::kLog &&
                           order != Order::kDissolve &&
                           order != Order::kRecover;
    return keeps_log ? Decision::kAwaitDissolution : Decision::kJoin;
  }
  if (order == Order::kRecover) return Decision::kBootstrapAlone;
  if (directory == Directory::kLog) {
    const bool has_ended = order == Order::kLeave || order == Order::kReplace;
    return has_ended ? Decision::kGiveUpLog : Decision::kAwaitRecovery;
  }
  if (claim == Claim::kDifferentSources) return Decision::kAwaitSource;
  if (order == Order::kReplace) return Decision::kBootstrap;
  if (claim == Claim::kEarlierCluster) return Decision::kAwaitRecovery;
  if (order == Order::kLeave) return Decision::kBootstrap;
  if (directory == Directory::kMetadata) return Decision::kAwaitRecovery;
  if (awaits_init && order != Order::kInit) return Decision::kAwaitInit;
  return Decision::kBootstrap;
}

}  // namespace cachalot
