#ifndef ENGINE_LIFECYCLE_CLUSTER_STAKE_H_
#define ENGINE_LIFECYCLE_CLUSTER_STAKE_H_

#include "engine/birth/merge.h"
#include "engine/core/node_core.h"

namespace cachalot {

// What a cluster would lose if it ended for another (engine/birth/README.md,
// B10).

// A stored log outlasts any outage, so its cluster may yet resume.
bool HasStoredLog(const NodeCore& core);
// Whether this node's cluster is protected as soon as it has something to lose.
bool MayBeProtected(const NodeCore& core);
// Whether only an administrator may end this node's cluster.
bool IsProtected(const NodeCore& core);
// The same once all entries of the log are committed. May copy the table.
bool WillBeProtected(const NodeCore& core);
// REQUIRES: this node leads.
Merge::Standing FindStanding(const NodeCore& core);

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_CLUSTER_STAKE_H_
