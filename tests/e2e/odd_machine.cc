// A library for LD_PRELOAD. The sizes of two files say what is odd:
// $ODD_MACHINE.disk how many milliseconds each sync takes longer, and
// $ODD_MACHINE.clock how many seconds the wall clock is ahead.

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

namespace {

off_t Oddness(const char* part) {
  char path[PATH_MAX];
  snprintf(path, sizeof(path), "%s.%s", getenv("ODD_MACHINE"), part);
  struct stat info = {};
  return stat(path, &info) == 0 ? info.st_size : 0;
}

}  // namespace

extern "C" int fdatasync(int fd) {
  usleep(static_cast<useconds_t>(1000 * Oddness("disk")));
  return static_cast<int>(syscall(SYS_fdatasync, fd));
}

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
  if (clock == CLOCK_REALTIME) time->tv_sec += Oddness("clock");
  return result;
}
