#ifndef IO_THIN_SHARED_LOOP_H_
#define IO_THIN_SHARED_LOOP_H_

#include <cstdint>
#include <memory>
#include <mutex>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "io/os/event_loop.h"
#include "io/os/socket.h"

namespace cachalot {

// An event loop that other threads can borrow while its own thread sleeps. Its
// events do not wake that thread then. Thread-safe.
class SharedLoop {
 public:
  // Errors: Internal.
  static absl::StatusOr<std::unique_ptr<SharedLoop>> Create();

  // For the thread that has it, apart from EventLoop::Wake().
  EventLoop* loop() { return loop_.get(); }

  // The loop's own thread has it while it holds the result.
  std::unique_lock<std::mutex> Own() { return std::unique_lock(mutex_); }
  // Lets go of the loop until it has events.
  void Sleep(std::unique_lock<std::mutex>& ownership);

  // Calls `prepare`, if no thread has the loop and the caller has an ample
  // stack. If that returns true, calls `use` with signals blocked, and returns
  // true. Only `prepare` may throw.
  bool Borrow(absl::FunctionRef<bool()> prepare, absl::FunctionRef<void()> use);

 private:
  SharedLoop() = default;
  bool Watch(int operation, uint32_t events);

  std::unique_ptr<EventLoop> loop_;
  FileDescriptor epoll_;  // watches the loop, unless that is borrowed
  std::mutex mutex_;
};

}  // namespace cachalot

#endif  // IO_THIN_SHARED_LOOP_H_
