#ifndef TOOLS_DEV_BENCHMARK_RECONNECT_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_RECONNECT_WORKLOAD_H_

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

// So many clients connect to the first agent at once, each with a handshake of
// its own, and take a lock. The time until all have it.
// REQUIRES: the agents have certificates. Errors: the first of a client;
// Unavailable (the leader has changed).
absl::StatusOr<absl::Duration> MeasureReconnect(const AgentCluster& cluster,
                                                int clients);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_RECONNECT_WORKLOAD_H_
