#ifndef TOOLS_CLI_RUN_BELIEF_INSTANT_H_
#define TOOLS_CLI_RUN_BELIEF_INSTANT_H_

#include <time.h>

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"
#include "engine/base/check.h"

namespace cachalot::tools {

// A moment on the two clocks by which a holder measures: CLOCK_BOOTTIME, which
// counts suspend, and CLOCK_MONOTONIC_RAW, which NTP does not slew. It is
// reached as soon as either clock has reached its part, so that a clock which
// is slow cannot prolong belief. All processes of a machine share it.
struct BeliefInstant {
  int64_t boottime = 0;  // nanoseconds
  int64_t raw = 0;

  static BeliefInstant Now() {
    const auto read = [](clockid_t clock) {
      timespec time;
      CHECK(clock_gettime(clock, &time) == 0);
      return int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
    };
    return {.boottime = read(CLOCK_BOOTTIME), .raw = read(CLOCK_MONOTONIC_RAW)};
  }
  // Zero or less: it is reached.
  absl::Duration Until() const {
    const BeliefInstant now = Now();
    return absl::Nanoseconds(std::min(boottime - now.boottime, raw - now.raw));
  }

  friend BeliefInstant operator+(BeliefInstant instant, absl::Duration d) {
    return {.boottime = instant.boottime + absl::ToInt64Nanoseconds(d),
            .raw = instant.raw + absl::ToInt64Nanoseconds(d)};
  }
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_BELIEF_INSTANT_H_
