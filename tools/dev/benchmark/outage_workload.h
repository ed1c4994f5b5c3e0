#ifndef TOOLS_DEV_BENCHMARK_OUTAGE_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_OUTAGE_WORKLOAD_H_

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

// What happens to the agents while programs take and release locks.
enum class Outage {
  kKillLeader,  // SIGKILL
  kStopLeader,  // SIGSTOP: its connections stay open
  kRestartAll,  // SIGKILL to all, and all are started again at once
};

// The longest time without a grant, as programs at the agents that are left see
// it; after kRestartAll, from the kill on.
struct OutageFigures {
  absl::Duration any_client;    // in which nobody was granted a lock
  absl::Duration worst_client;  // in which one of them was not
  absl::Duration before;        // the same of any client, before the outage
};

// Agents that die are running again, and all vote, when it returns.
//
// Errors: DeadlineExceeded (a client was granted nothing for 30 s, or the
// agents did not come back), Cancelled (interrupted), those of AgentCluster.
absl::StatusOr<OutageFigures> MeasureOutage(AgentCluster& cluster,
                                            Outage outage);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_OUTAGE_WORKLOAD_H_
