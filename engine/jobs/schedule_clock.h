#ifndef ENGINE_JOBS_SCHEDULE_CLOCK_H_
#define ENGINE_JOBS_SCHEDULE_CLOCK_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/jobs/job_port.h"
#include "engine/types/instant.h"

namespace cachalot {

// The time by which a process runs its jobs: that of its host's wall clock,
// unless the voters' clocks contradict it (README.md, J4).
class ScheduleClock {
 public:
  // Two clocks that differ by no more agree.
  static constexpr absl::Duration kTolerance = absl::Seconds(2);

  // Turns the host's time into the jobs' time. If the host's clock is set, the
  // former time continues until the next Compare().
  JobTime Correct(const JobTime& host);

  // Takes the Answer::voter_clocks of a request that was sent at `asked_at`.
  // Returns a line for the log if the verdict is new, and otherwise nothing.
  std::string Compare(const JobTime& host, FastInstant asked_at,
                      absl::Span<const int64_t> voter_clocks);

  // When the next comparison is due.
  FastInstant due() const { return due_; }
  bool is_checked() const { return trust_ != JobTime::Trust::kUnchecked; }

 private:
  enum class Verdict : uint8_t {
    kAgreed,
    kHostIsWrong,
    kVoterIsWrong,
    kUndecided,  // the earliest clock counts
  };

  std::string Explain(absl::Duration host_lead) const;

  // Both are a wall clock minus the fast clock.
  std::optional<absl::Duration> host_offset_;  // at the last call
  std::optional<absl::Duration> offset_;  // nothing: the host's clock counts
  JobTime::Trust trust_ = JobTime::Trust::kUnchecked;
  Verdict verdict_ = Verdict::kAgreed;
  // A voter has confirmed the jobs' time, and that has not moved since.
  bool is_confirmed_ = false;
  FastInstant due_;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_SCHEDULE_CLOCK_H_
