#ifndef TOOLS_DEV_BENCHMARK_HELD_WORKLOAD_H_
#define TOOLS_DEV_BENCHMARK_HELD_WORKLOAD_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/dev/benchmark/pair_workload.h"

namespace cachalot::tools {

struct HeldFigures {
  int held = 0;           // locks that were held at the end
  uint64_t lost = 0;      // of those that were taken
  absl::Duration taking;  // until all were held
  // The longest time for which a member's thread was busy, until all are given
  // up: of any member, and of the one that holds the locks.
  absl::Duration longest_stall;
  absl::Duration holders_stall;
  absl::Duration release_stall;  // of any member, until all are free again
  // The most CPU time of any member meanwhile: a stall that is longer had to
  // wait for a CPU.
  absl::Duration busiest_turn;
};

struct HeldPlan {
  int locks = 0;
  absl::Duration duration;
  bool renews = false;  // leases of 30 s that keep themselves renewed, else of
                        // an hour
  std::string folder;   // for data directories; empty: all is in memory
};

// Takes the locks in the last of three members that run in this process, or in
// as many more as they need. Holds them for the duration, looks at each again,
// and gives all up at once.
absl::StatusOr<HeldFigures> MeasureHeld(const HeldPlan& plan);

// Lets so many threads take a cached lock of their own and release it, again
// and again, in three members that run in this process. CPU time and memory are
// those of the process.
absl::StatusOr<PairFigures> MeasureCached(int clients, absl::Duration duration);

// Has so many locks held for an hour in the cluster of the member at `seed`.
// Members take them and end without leaving: so the voters carry the table, and
// no holder takes CPU time from them.
absl::Status FillTable(const std::string& seed, int locks);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_HELD_WORKLOAD_H_
