// For LD_PRELOAD: a write to standard error blocks for a minute, as on a
// network file system that has lost its server.

#include <sys/syscall.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" ssize_t write(int fd, const void* bytes, size_t count) {
  if (fd == STDERR_FILENO) sleep(60);
  return syscall(SYS_write, fd, bytes, count);
}
