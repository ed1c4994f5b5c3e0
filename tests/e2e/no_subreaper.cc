// For LD_PRELOAD: prctl(2) knows no option, as under some emulators.

#include <cerrno>

extern "C" int prctl(int /*option*/, ...) {
  errno = EINVAL;
  return -1;
}
