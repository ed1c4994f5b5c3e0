#ifndef TOOLS_DEV_BENCHMARK_HISTOGRAM_H_
#define TOOLS_DEV_BENCHMARK_HISTOGRAM_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/time/time.h"

namespace cachalot::tools {

// Counts durations and answers for their quantiles, to within 0.8 %, in 60 KB
// whatever their number (HdrHistogram's buckets: 128 to each power of two).
//
// Not thread-safe: one for each thread, merged at the end.
class Histogram {
 public:
  Histogram();

  // Negative durations count as zero.
  void Record(absl::Duration duration);
  void Merge(const Histogram& other);

  uint64_t count() const { return count_; }
  // Exact. Zero of nothing.
  absl::Duration Mean() const;
  // The least recorded duration that `fraction` of all do not exceed, rounded
  // up by at most 0.8 %. Zero of nothing. REQUIRES: 0 < fraction <= 1.
  absl::Duration Quantile(double fraction) const;
  absl::Duration Max() const { return absl::Nanoseconds(max_); }

 private:
  static size_t BucketOf(uint64_t nanoseconds);
  // The greatest value that falls into it.
  static uint64_t UpperEdge(size_t bucket);

  std::vector<uint64_t> counts_;
  uint64_t count_ = 0;
  uint64_t sum_ = 0;  // ns; overflows after 584 years of recorded time
  uint64_t max_ = 0;
};

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_HISTOGRAM_H_
