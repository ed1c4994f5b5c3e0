#include "io/os/futex_table.h"

#include <sys/prctl.h>

#include <cstdint>

namespace cachalot {
namespace {

// The headers of Debian 12 and 13 lack these.
constexpr int kFutexHash = 78;
constexpr uintptr_t kSetFutexSlots = 1;
constexpr uintptr_t kGetFutexSlots = 2;

constexpr int kFutexSlots = 8192;

}  // namespace

int CountFutexSlots() {
  return prctl(kFutexHash, kGetFutexSlots, 0UL, 0UL, 0UL);
}

void EnlargeFutexTable() {
  if (const int slots = CountFutexSlots(); slots > 0 && slots < kFutexSlots) {
    prctl(kFutexHash, kSetFutexSlots, uintptr_t{kFutexSlots}, 0UL, 0UL);
  }
}

}  // namespace cachalot
