#include "io/os/unshared.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "gtest/gtest.h"
#include "io/os/forked_child.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

int OpenSocket() { return socket(AF_UNIX, SOCK_STREAM, 0); }

bool IsOpenInAChild(int fd) {
  const auto look = [fd] { return fcntl(fd, F_GETFD) == -1 ? 1 : 0; };
  return ForkedChild::Start(look).value().Wait() == 0;
}

TEST(UnsharedTest, AChildKeepsANumberThatAnotherThreadHasReused) {
  const FileDescriptor listener(OpenSocket());
  const int closed = OpenSocket();
  CloseInChildren(closed);
  close(closed);

  // Relaxed, so that TSan sees no order between the two threads.
  std::atomic<bool> is_opened = false;
  FileDescriptor reused;
  std::thread other([&] {
    reused = FileDescriptor(OpenSocket());
    is_opened.store(true, std::memory_order_relaxed);
  });
  while (!is_opened.load(std::memory_order_relaxed)) std::this_thread::yield();
  CloseInChildren(listener.get());
  other.join();

  ASSERT_EQ(reused.get(), closed);
  EXPECT_TRUE(IsOpenInAChild(reused.get()));
  EXPECT_FALSE(IsOpenInAChild(listener.get()));
}

}  // namespace
}  // namespace cachalot
