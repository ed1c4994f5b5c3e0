#ifndef IO_OS_VIRTUAL_THREAD_H_
#define IO_OS_VIRTUAL_THREAD_H_

#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <mutex>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/types/instant.h"

namespace cachalot {

// What a thread of a simulated process (tools/simulation) has in place of the
// operating system. Where a caller's thread waits, reads a clock or starts a
// thread, the library asks Current() first. In production it is always null.
//
// Only one virtual thread runs at a time. `is_ready` is called by another
// thread while this one waits, so it needs no notification and no mutex.
class VirtualThread {
 public:
  static VirtualThread* Current() { return current_; }

  virtual ~VirtualThread() = default;

  virtual Now ReadClock() = 0;
  virtual absl::Time ReadWallClock() = 0;
  virtual std::string host_name() const = 0;

  // Throws if the process has been killed, which unwinds the thread.
  virtual void Checkpoint() = 0;
  // Waits until `is_ready`, or until `timeout` has passed. Throws like
  // Checkpoint().
  virtual void Wait(absl::FunctionRef<bool()> is_ready,
                    absl::Duration timeout) = 0;
  // The same for destructors, and for frames that a callback refers to. Never
  // throws. REQUIRES: the end of the process makes `is_ready` true.
  virtual void Await(absl::FunctionRef<bool()> is_ready,
                     absl::Duration timeout) = 0;

  // Starts another thread, and returns the function that joins it.
  virtual std::function<void()> Start(std::function<void()> run) = 0;
  // Ends the process as soon as this thread waits or returns.
  virtual void ExitProcess(absl::string_view why) = 0;

 protected:
  // To be called on the thread that this object stands for.
  void MakeCurrent() { current_ = this; }

 private:
  static inline thread_local VirtualThread* current_ = nullptr;
};

inline absl::Time ReadWallClock() {
  VirtualThread* const thread = VirtualThread::Current();
  return thread == nullptr ? absl::Now() : thread->ReadWallClock();
}

// As `changed.wait_for()`, also on a virtual thread.
template <typename IsReady>
void WaitFor(std::condition_variable& changed,
             std::unique_lock<std::mutex>& lock, absl::Duration timeout,
             IsReady is_ready) {
  VirtualThread* const thread = VirtualThread::Current();
  if (thread == nullptr) {
    changed.wait_for(lock, absl::ToChronoNanoseconds(timeout), is_ready);
    return;
  }
  lock.unlock();
  thread->Wait(is_ready, timeout);
  lock.lock();
}

// Waits for a future, also on a virtual thread. False after `timeout`.
template <typename Future>
bool AwaitFuture(const Future& future, absl::Duration timeout) {
  const auto is_ready_within = [&future](std::chrono::nanoseconds time) {
    return future.wait_for(time) == std::future_status::ready;
  };
  if (VirtualThread* const thread = VirtualThread::Current()) {
    thread->Await([&] { return is_ready_within({}); }, timeout);
    return is_ready_within({});
  }
  if (timeout != absl::InfiniteDuration())
    return is_ready_within(absl::ToChronoNanoseconds(timeout));
  future.wait();
  return true;
}

}  // namespace cachalot

#endif  // IO_OS_VIRTUAL_THREAD_H_
