#ifndef TOOLS_DEV_BENCHMARK_CLIENT_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_CLIENT_WORKLOAD_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/dev/benchmark/cost_workload.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

struct InterfaceFigures {
  std::string name;
  Estimate p50_us;  // of a lock and its release
  Estimate ratio;   // to the local protocol, turn by turn
};

// One client at `agent` through the local protocol, the thin C++ client and
// HTTP. They take turns of a tenth of a second until each has had `duration`.
// Errors: those of an agent that goes away or refuses; Cancelled.
absl::StatusOr<std::vector<InterfaceFigures>> MeasureInterfaces(
    const AgentCluster& cluster, int agent, absl::Duration duration);

struct CrowdFigures {
  double kib_per_client = 0;  // by which the agent's resident memory has grown
  int64_t elections = 0;
};

// So many clients connect to the first agent, each takes a lock that the agent
// renews, and each checks it once a second for `duration`.
// Errors: as above; ResourceExhausted (too few descriptors).
absl::StatusOr<CrowdFigures> MeasureCrowd(AgentCluster& cluster, int clients,
                                          absl::Duration duration);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_CLIENT_WORKLOAD_H_
