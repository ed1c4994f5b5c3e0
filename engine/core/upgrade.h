#ifndef ENGINE_CORE_UPGRADE_H_
#define ENGINE_CORE_UPGRADE_H_

#include <string>
#include <vector>

#include "engine/core/node_core.h"
#include "engine/types/member.h"

// Decides when a cluster enables the features of a release
// (engine/membership/README.md, R13). All state is in the log.

namespace cachalot {

// Enables kBaseFeatures and the features of a new cluster, and starts, cancels
// or ends the waiting period of an upgrade. REQUIRES: this node leads.
void ReviewFeatures(NodeCore& core, const std::vector<Voter>& learners);

// Why an upgrade must not be finalized now.
struct UpgradeObstacles {
  // Voters and live members that lack a feature of this node.
  std::vector<std::string> older;
  // Voters that have not answered since `since`. They may be rolling back.
  std::vector<std::string> silent;
};
UpgradeObstacles FindUpgradeObstacles(const NodeCore& core, SlowInstant since);

UpgradeStatus FindUpgradeStatus(const NodeCore& core, bool has_table_copy);

}  // namespace cachalot

#endif  // ENGINE_CORE_UPGRADE_H_
