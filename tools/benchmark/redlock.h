#ifndef TOOLS_BENCHMARK_REDLOCK_H_
#define TOOLS_BENCHMARK_REDLOCK_H_

#include <vector>

#include "absl/status/statusor.h"
#include "engine/types/address.h"
#include "tools/base/child_process.h"
#include "tools/benchmark/pair_workload.h"

namespace cachalot::tools {

// Three of Debian's redis-server on loopback, without persistence, and clients
// that use them as Redlock does. The servers end when this is destroyed.
class Redlock {
 public:
  // Errors: NotFound (no redis-server), Unavailable (one did not start).
  static absl::StatusOr<Redlock> Start();

  // A client sends SET NX PX to all servers and has the lock when two agree. It
  // releases it with a script that compares and deletes, and is done when two
  // have answered. A refused client undoes its attempt and tries again after 1
  // to 3 ms. Of `options`, only `wanted` (kOwn or kOne), `clients`, `duration`
  // and `warm_up` count. With kOne, `waits` has only the grants that went to
  // another client than the one before.
  // Errors: Unavailable (a server failed or is silent).
  absl::StatusOr<PairFigures> MeasurePairs(const PairOptions& options) const;

 private:
  Redlock() = default;

  std::vector<ChildProcess> servers_;
  std::vector<Address> addresses_;
};

}  // namespace cachalot::tools

#endif  // TOOLS_BENCHMARK_REDLOCK_H_
