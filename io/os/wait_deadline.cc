#include "io/os/wait_deadline.h"

#include <time.h>

#include <algorithm>

#include "engine/base/check.h"
#include "io/os/virtual_thread.h"

namespace cachalot {

absl::Duration WaitDeadline::left() const {
  if (at_ == absl::InfiniteDuration()) return at_;
  return std::max(at_ - MonotonicNow(), absl::ZeroDuration());
}

int WaitDeadline::PollTimeout() const {
  const absl::Duration wait =
      absl::Ceil(std::min(left(), absl::Hours(1)), absl::Milliseconds(1));
  return static_cast<int>(absl::ToInt64Milliseconds(wait));
}

absl::Duration WaitDeadline::MonotonicNow() {
  if (VirtualThread* const thread = VirtualThread::Current())
    return absl::Nanoseconds(thread->ReadClock().slow.nanoseconds());
  timespec time;
  CHECK(clock_gettime(CLOCK_MONOTONIC, &time) == 0);
  return absl::DurationFromTimespec(time);
}

}  // namespace cachalot
