#include "io/thin/shared_loop.h"

#include <pthread.h>
#include <sys/epoll.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "engine/base/check.h"
#include "io/os/quiet_thread.h"

namespace cachalot {
namespace {

// A turn needs about 10 KiB without optimization.
constexpr size_t kStackRoomMin = size_t{128} << 10;

struct Stack {
  void* low = nullptr;
  size_t size = 0;  // 0: unknown
};

Stack FindThreadStack() {
  Stack stack;
  pthread_attr_t attributes;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return stack;
  pthread_attr_getstack(&attributes, &stack.low, &stack.size);
  pthread_attr_destroy(&attributes);
  return stack;
}

// False on the stack of a fiber, whose size is unknown.
bool HasAmpleStack() {
  thread_local const Stack stack = FindThreadStack();
  const uintptr_t room =
      reinterpret_cast<uintptr_t>(__builtin_frame_address(0)) -
      reinterpret_cast<uintptr_t>(stack.low);
  return kStackRoomMin <= room && room < stack.size;
}

}  // namespace

absl::StatusOr<std::unique_ptr<SharedLoop>> SharedLoop::Create() {
  absl::StatusOr<std::unique_ptr<EventLoop>> loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  std::unique_ptr<SharedLoop> shared(new SharedLoop);
  shared->loop_ = *std::move(loop);
  shared->epoll_ = FileDescriptor(epoll_create1(EPOLL_CLOEXEC));
  if (!shared->epoll_.is_open()) return SystemError("epoll_create1", errno);
  if (!shared->Watch(EPOLL_CTL_ADD, EPOLLIN))
    return SystemError("epoll_ctl", errno);
  return shared;
}

bool SharedLoop::Watch(int operation, uint32_t events) {
  epoll_event event = {.events = events, .data = {}};
  return epoll_ctl(epoll_.get(), operation, loop_->fd(), &event) == 0;
}

void SharedLoop::Sleep(std::unique_lock<std::mutex>& ownership) {
  ownership.unlock();
  epoll_event event = {};
  epoll_wait(epoll_.get(), &event, 1, -1);
  ownership.lock();
}

SharedLoop::Loan::Loan(SharedLoop& shared)
    : shared_(shared), lock_(shared.mutex_, std::defer_lock) {
  if (HasAmpleStack() && lock_.try_lock())
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancellation_);
}

SharedLoop::Loan::~Loan() {
  if (waiting_.has_value()) {
    CHECK(shared_.Watch(EPOLL_CTL_MOD, EPOLLIN));
  }
  if (is_granted()) pthread_setcancelstate(cancellation_, nullptr);
}

void SharedLoop::Loan::Wait(absl::Duration timeout) {
  // The request is on its way, so these system calls do not delay it.
  if (!waiting_.has_value()) {
    CHECK(shared_.Watch(EPOLL_CTL_MOD, 0));
    waiting_.emplace();
  }
  shared_.loop_->Wait(timeout);
}

}  // namespace cachalot
