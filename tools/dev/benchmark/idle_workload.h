#ifndef TOOLS_DEV_BENCHMARK_IDLE_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_IDLE_WORKLOAD_H_

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace cachalot::tools {

struct IdleFigures {
  // For each agent and second, with TCP's acknowledgements and all headers.
  double packets = 0;
  double bytes = 0;
  double cores = 0;  // of all agents together
};

// Starts so many agents, waits until they have settled, and counts what crosses
// the loopback interface for `duration`. Traffic of other programs counts, too.
// Errors: those of an agent that does not start or join; Cancelled.
absl::StatusOr<IdleFigures> MeasureIdle(int agents, absl::Duration duration);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_IDLE_WORKLOAD_H_
