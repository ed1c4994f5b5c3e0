#ifndef TOOLS_DEV_BENCHMARK_FAILOVER_COMPARISON_H_
#define TOOLS_DEV_BENCHMARK_FAILOVER_COMPARISON_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/base/child_process.h"
#include "tools/dev/benchmark/contest.h"
#include "tools/dev/benchmark/load_program.h"

namespace cachalot::tools {

// Sends `signal` to `leader`, and returns the time until a client of `follower`
// has completed a pair. The client begins an attempt every 5 ms, so a request
// that the failure has swallowed does not count against its system.
// Errors: those of LoadProgram.
absl::StatusOr<absl::Duration> MeasureFailover(const LoadProgram& load,
                                               const std::string& system,
                                               const std::string& follower,
                                               ChildProcess& leader,
                                               int signal);

// Kills and stops the leaders of Cachalot and of etcd, both with disks and TLS,
// `turns` times with the default election timeout of each. Every failover has a
// new cluster.
// Errors: those of AgentCluster, EtcdCluster and LoadProgram; Cancelled.
absl::StatusOr<std::vector<ComparedFigure>> CompareFailoversWithEtcd(int turns);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_FAILOVER_COMPARISON_H_
