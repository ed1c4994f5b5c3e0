#ifndef ENGINE_JOBS_JOB_DROP_H_
#define ENGINE_JOBS_JOB_DROP_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"

namespace cachalot {

// Consecutive ticks, or one retry, that were due and did not start.
struct JobDrop {
  // The reasons are stored as these words, to which a release may add others.
  static constexpr char kOverlap[] = "overlap";
  static constexpr char kMissed[] = "missed";
  static constexpr char kChanged[] = "changed";
  static constexpr char kRetired[] = "retired";
  static constexpr char kDisabled[] = "disabled";
  static constexpr char kStopped[] = "stopped";
  static constexpr char kReplaced[] = "replaced";
  static constexpr char kUnreported[] = "unreported";

  // For the log.
  std::string ToString() const;

  absl::Time first;
  absl::Time last;
  uint64_t count = 0;
  uint32_t attempt = 1;  // higher for a retry
  std::string reason;

  friend bool operator==(const JobDrop&, const JobDrop&) = default;
};

// How the log names a run, or its retry.
std::string NameRun(absl::Time tick, uint32_t attempt);
// The log's line for `count` runs that a runner leaves to the next one.
std::string DescribeUnstarted(absl::Time tick, uint32_t attempt,
                              uint64_t count = 1);

}  // namespace cachalot

#endif  // ENGINE_JOBS_JOB_DROP_H_
