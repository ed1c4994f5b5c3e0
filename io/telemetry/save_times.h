#ifndef IO_TELEMETRY_SAVE_TIMES_H_
#define IO_TELEMETRY_SAVE_TIMES_H_

#include <cstdint>

#include "absl/time/time.h"

namespace cachalot {

// How a member's disk does, since the process has started. One save may have
// what many requests wait for.
struct SaveTimes {
  uint64_t saves = 0;  // that are done
  absl::Duration total;
  absl::Duration longest;
};

}  // namespace cachalot

#endif  // IO_TELEMETRY_SAVE_TIMES_H_
