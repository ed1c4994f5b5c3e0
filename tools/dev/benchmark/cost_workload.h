#ifndef TOOLS_DEV_BENCHMARK_COST_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_COST_WORKLOAD_H_

#include <vector>

#include "absl/status/statusor.h"
#include "tools/dev/benchmark/pair_workload.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

// The median of what was measured, and where the true one lies with a
// confidence of about 95 %.
struct Estimate {
  // By ranks, so that it needs no distribution. REQUIRES: not empty.
  static Estimate Of(std::vector<double> values);

  double median = 0;
  double low = 0;
  double high = 0;
};

struct CostFigures {
  Estimate pairs_per_s;
  Estimate p50_us;
  // Against the first cluster, round by round.
  Estimate lost_percent;  // of its pairs
  Estimate added_p50_us;
};

// Compares clusters that run side by side. The speed of a shared machine
// changes by more than what is to be measured, so they take turns, a tenth of a
// second each, until each has had `options.duration`.
//
// Errors: those of MeasurePairs(); Cancelled (Interrupted()).
absl::StatusOr<std::vector<CostFigures>> MeasureCosts(
    std::vector<AgentCluster>& clusters, PairOptions options);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_COST_WORKLOAD_H_
