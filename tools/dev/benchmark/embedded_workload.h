#ifndef TOOLS_DEV_BENCHMARK_EMBEDDED_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_EMBEDDED_WORKLOAD_H_

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "io/api/coordinator.h"
#include "io/api/embedded_coordinator.h"
#include "tools/dev/benchmark/pair_workload.h"

namespace cachalot::tools {

// Three voters in this process, in memory. The first bootstraps the cluster and
// leads it, in the caller's thread; it runs only within these calls, so an
// instance is good for measurements that follow each other without a pause.
class EmbeddedCluster {
 public:
  // Errors: those of Coordinator::Create(); DeadlineExceeded.
  static absl::StatusOr<EmbeddedCluster> Start();

  // The clients are callbacks in the leader's loop. Of `options`, only `wanted`
  // (kOwn or kOne), `clients`, `duration` and `warm_up` count.
  // Errors: those of a lock or a release.
  absl::StatusOr<PairFigures> MeasurePairs(const PairOptions& options);

 private:
  EmbeddedCluster() = default;

  void TakeTurn();

  std::unique_ptr<EmbeddedCoordinator> leader_;
  std::vector<std::unique_ptr<Coordinator>> followers_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_EMBEDDED_WORKLOAD_H_
