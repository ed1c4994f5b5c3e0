#ifndef IO_THIN_SHARED_LOOP_H_
#define IO_THIN_SHARED_LOOP_H_

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "io/os/event_loop.h"
#include "io/os/quiet_thread.h"
#include "io/os/socket.h"

namespace cachalot {

// An event loop that other threads can borrow while its own thread sleeps. Its
// events do not wake that thread then. Thread-safe.
class SharedLoop {
 public:
  // Borrows the loop, if no thread has it and the caller has an ample stack.
  // The borrower cannot be cancelled.
  class Loan {
   public:
    explicit Loan(SharedLoop& shared);
    ~Loan();
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;

    bool is_granted() const { return lock_.owns_lock(); }
    // EventLoop::Wait(). From here on the borrower's signals are blocked, so
    // that no handler keeps the loop from others.
    void Wait(absl::Duration timeout);

   private:
    SharedLoop& shared_;
    int cancellation_ = 0;
    std::optional<QuietScope> waiting_;  // outlives the lock
    std::unique_lock<std::mutex> lock_;
  };

  // Errors: Internal.
  static absl::StatusOr<std::unique_ptr<SharedLoop>> Create();

  // For the thread that has it, apart from EventLoop::Wake().
  EventLoop* loop() { return loop_.get(); }

  // The loop's own thread has it while it holds the result.
  std::unique_lock<std::mutex> Own() { return std::unique_lock(mutex_); }
  // Lets go of the loop until it has events.
  void Sleep(std::unique_lock<std::mutex>& ownership);

 private:
  SharedLoop() = default;
  bool Watch(int operation, uint32_t events);

  std::unique_ptr<EventLoop> loop_;
  FileDescriptor epoll_;  // watches the loop, unless a borrower waits
  std::mutex mutex_;
};

}  // namespace cachalot

#endif  // IO_THIN_SHARED_LOOP_H_
