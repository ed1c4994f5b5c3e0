#ifndef TOOLS_DEV_BENCHMARK_RENEWAL_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_RENEWAL_WORKLOAD_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

struct RenewalFigures {
  absl::Duration taking;  // until all locks were held
  int64_t lost = 0;
  // That were kept busy while the locks were held.
  double leader_cores = 0;
  double agents_cores = 0;
  // By write(2), so mainly to its journal if it has one.
  double leader_bytes_per_second = 0;
  int64_t elections = 0;        // before the kill
  double pairs_per_second = 0;  // of RenewalOptions::rate
};

struct RenewalOptions {
  int clients = 1;
  int locks = 1;
  absl::Duration duration;
  // Go clients use TLS if the agents have certificates. C++ clients use the
  // local sockets.
  bool in_go = false;
  // After the duration the leader is killed, and the locks are held for another
  // lease.
  bool kills_leader = false;
  // Pairs a second that other clients request during the duration.
  double rate = 0;
};

// Lets clients, spread over all agents, hold locks with leases of 30 s. The
// duration begins when each lock has been renewed twice.
// Errors: those of LoadProgram and of Coordinator::Lock().
absl::StatusOr<RenewalFigures> MeasureRenewals(AgentCluster& cluster,
                                               const RenewalOptions& options);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_RENEWAL_WORKLOAD_H_
