#ifndef TOOLS_BENCHMARK_RENEWAL_WORKLOAD_H_
#define TOOLS_BENCHMARK_RENEWAL_WORKLOAD_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/harness/agent_cluster.h"

namespace cachalot::tools {

struct RenewalFigures {
  absl::Duration taking;  // until all locks were held
  int64_t lost = 0;
  // That were kept busy while the locks were held.
  double leader_cores = 0;
  double agents_cores = 0;
  int64_t elections = 0;
};

struct RenewalOptions {
  int clients = 1;
  int locks = 1;
  absl::Duration duration;
  // Go clients use TLS if the agents have certificates. C++ clients use the
  // local sockets.
  bool in_go = false;
};

// Lets clients, spread over all agents, hold locks with leases of 30 s.
// Errors: those of LoadProgram and of Coordinator::Lock().
absl::StatusOr<RenewalFigures> MeasureRenewals(AgentCluster& cluster,
                                               const RenewalOptions& options);

}  // namespace cachalot::tools

#endif  // TOOLS_BENCHMARK_RENEWAL_WORKLOAD_H_
