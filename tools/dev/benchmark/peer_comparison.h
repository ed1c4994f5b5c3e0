#ifndef TOOLS_DEV_BENCHMARK_PEER_COMPARISON_H_
#define TOOLS_DEV_BENCHMARK_PEER_COMPARISON_H_

#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/dev/benchmark/contest.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

// Runs each workload in turns on `in_memory` and on Redlock with either kind of
// Redlock::Log, `turns` times for `duration` each. The last workload compares
// `on_disks` with `in_memory`.
// Errors: those of Redlock and of MeasurePairs(); Cancelled.
absl::StatusOr<std::vector<ComparedFigure>> CompareWithRedlock(
    AgentCluster& in_memory, AgentCluster& on_disks, int turns,
    absl::Duration duration);

// The same with Go clients at the leaders of `secured`, which has disks and
// certificates, and of an EtcdCluster.
// Errors: those of EtcdCluster and LoadProgram; Cancelled.
absl::StatusOr<std::vector<ComparedFigure>> CompareWithEtcd(
    AgentCluster& secured, int turns, absl::Duration duration);

// The same with Java clients at the leaders of `on_disks` and of a
// ZooKeeperCluster, which they use through Curator.
// Errors: those of ZooKeeperCluster and LoadProgram; Cancelled.
absl::StatusOr<std::vector<ComparedFigure>> CompareWithCurator(
    AgentCluster& on_disks, int turns, absl::Duration duration);

// The same with Python clients of one agent and of one Redis, both in memory.
// Errors: those of StartRedis() and LoadProgram; Cancelled.
absl::StatusOr<std::vector<ComparedFigure>> CompareWithRedisPy(
    AgentCluster& single, int turns, absl::Duration duration);

// The median time of one round trip between two threads over TCP on loopback. A
// pair through an agent needs four, and one in the leader or with Redlock two.
// Errors: those of SystemError().
absl::StatusOr<absl::Duration> MeasureRoundTrip(absl::Duration duration);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_PEER_COMPARISON_H_
