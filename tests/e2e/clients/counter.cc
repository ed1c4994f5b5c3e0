// counter KEY FILE SECONDS: the thin C++ client of counter_test.py.

#include <time.h>

#include <algorithm>
#include <cstdint>
#include <fstream>

#include "absl/strings/numbers.h"
#include "absl/time/clock.h"
#include "io/api/coordinator.h"

namespace {

int64_t Now() {
  timespec time;
  clock_gettime(CLOCK_BOOTTIME, &time);
  return absl::ToInt64Nanoseconds(absl::DurationFromTimespec(time));
}

}  // namespace

int main(int argc, char** argv) {
  int64_t seconds = 0;
  if (argc != 4 || !absl::SimpleAtoi(argv[3], &seconds)) return 2;
  const auto client =
      cachalot::Coordinator::Create({.agent = cachalot::kDefaultAgent});
  if (!client.ok()) return 1;
  std::ofstream file(argv[2], std::ios::app);
  for (const int64_t end = Now() + seconds * 1'000'000'000; Now() < end;) {
    const auto lock = (*client)->Lock(
        argv[1], absl::Seconds(3), {.wait = absl::Seconds(20), .renew = true});
    if (!lock.ok()) continue;
    const int64_t begin = Now();
    const int64_t believed =
        begin + absl::ToInt64Nanoseconds(lock->remaining());
    absl::SleepFor(absl::Milliseconds(begin % 100));
    file << lock->token() << " " << begin << " " << std::min(Now(), believed)
         << " c++" << std::endl;
  }
}
