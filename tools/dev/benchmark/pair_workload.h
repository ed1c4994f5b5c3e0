#ifndef TOOLS_DEV_BENCHMARK_PAIR_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_PAIR_WORKLOAD_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/dev/benchmark/histogram.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

// Which locks the clients want.
enum class Wanted {
  kOwn,     // each has a key of its own
  kOne,     // all the same
  kShared,  // all the same, and all at once: they read
  kMixed,   // the same; one client in ten writes
};

struct PairOptions {
  Wanted wanted = Wanted::kOwn;
  int clients = 1;
  absl::Duration duration;
  // How many pairs all clients together begin in a second, whether or not
  // earlier ones are done. A pair that has to wait for the one before counts
  // from the time at which it was due: so a pause is seen in as many pairs as
  // it delays, and not in one for each client (coordinated omission; Tene, "How
  // NOT to Measure Latency"). 0: each begins when the one before is done.
  double rate = 0;
  std::string via = "all";  // or the agents: "leader", "follower"
  // Before anything is counted: caches, branch predictors, the first growth of
  // queues.
  absl::Duration warm_up = absl::Milliseconds(500);
};

struct PairFigures {
  // From the request for a lock to the answer to its release, and to its grant.
  Histogram latencies;
  Histogram waits;
  std::vector<uint64_t> pairs;  // of each client
  double cores = 0;             // that all agents together kept busy
  double largest_mib = 0;       // the most resident memory that one has had
};

// Those that clients are spread over, the leader first.
absl::StatusOr<std::vector<int>> ChooseAgents(const AgentCluster& cluster,
                                              const std::string& via);

// Lets clients take a lock and release it, again and again. Those of one agent
// share a connection.
//
// Errors: those of an agent that goes away, is silent for 10 s, or refuses.
absl::StatusOr<PairFigures> MeasurePairs(AgentCluster& cluster,
                                         const PairOptions& options);

// The figure after `label` in /proc/PID/status.
double ReadKibOf(pid_t process, const std::string& label);

// The highest of a figure in the status of all agents.
int64_t FindHighest(const AgentCluster& cluster, const char* figure);

// The CPU time that a process, or all agents, have used so far.
absl::Duration CpuTimeOf(pid_t process);
absl::Duration CpuTimeOfAll(AgentCluster& cluster);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_PAIR_WORKLOAD_H_
