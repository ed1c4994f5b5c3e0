#include "io/local/death_watch.h"

#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace cachalot {

namespace {

// SO_PEERPIDFD of Linux 6.5, which also works across pid namespaces.
constexpr int kPeerPidFd = 77;

}  // namespace

DeathWatch::DeathWatch(FileDescriptor watched, EventLoop* loop,
                       std::function<void()> on_death)
    : watched_(std::move(watched)),
      loop_(loop),
      on_death_(std::move(on_death)) {}

DeathWatch::~DeathWatch() {
  if (watched_.is_open()) loop_->Remove(watched_.get());
}

std::unique_ptr<DeathWatch> DeathWatch::Start(FileDescriptor watched,
                                              uint32_t events, EventLoop* loop,
                                              std::function<void()> on_death) {
  std::unique_ptr<DeathWatch> watch(
      new DeathWatch(std::move(watched), loop, std::move(on_death)));
  const bool is_watched =
      watch->has_died() ||
      loop->Add(watch->watched_.get(), events, watch.get()).ok();
  if (!is_watched) watch.reset();
  return watch;
}

std::unique_ptr<DeathWatch> DeathWatch::OfLifeline(
    FileDescriptor lifeline, EventLoop* loop, std::function<void()> on_death) {
  struct stat status = {};
  if (fstat(lifeline.get(), &status) != 0 || !S_ISFIFO(status.st_mode)) {
    return nullptr;
  }
  // What a program writes into it is no event.
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function
  return Start(std::move(lifeline), EPOLLHUP, loop, std::move(on_death));
}

std::unique_ptr<DeathWatch> DeathWatch::OfPeer(int socket, pid_t process,
                                               EventLoop* loop,
                                               std::function<void()> on_death) {
  int fd = -1;
  socklen_t size = sizeof fd;
  if (getsockopt(socket, SOL_SOCKET, kPeerPidFd, &fd, &size) != 0) {
    // Before Linux 6.16, these say that the process has been reaped.
    bool is_gone = errno == ESRCH || errno == EINVAL;
    if (!is_gone && process > 0) {
      // A new process with the same id only delays the release.
      fd = static_cast<int>(syscall(SYS_pidfd_open, process, 0));
      is_gone = fd < 0 && errno == ESRCH;
    }
    if (fd < 0 && !is_gone) return nullptr;
  }
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): std::function
  return Start(FileDescriptor(fd), EPOLLIN, loop, std::move(on_death));
}

void DeathWatch::OnReady(uint32_t /*events*/) {
  loop_->Remove(watched_.get());
  watched_.Close();
  std::exchange(on_death_, nullptr)();
}

}  // namespace cachalot
