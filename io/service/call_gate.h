#ifndef IO_SERVICE_CALL_GATE_H_
#define IO_SERVICE_CALL_GATE_H_

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <stop_token>
#include <thread>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "io/os/fork_guard.h"

namespace cachalot {

// Where other threads meet the driver's: counts the calls that they post, and
// lets them wait until the member is ready. Thread-safe.
class CallGate {
 public:
  explicit CallGate(size_t posted_calls_max)
      : posted_calls_max_(posted_calls_max) {}

  // This process is a child, by fork(), of the one that made the gate.
  bool is_forked() const { return fork_guard_.IsForked(); }
  // Why a call cannot be posted. FailedPrecondition.
  absl::Status ClosedError() const;
  // Counts a call that is about to be posted; FinishPostedCall() when the
  // driver's thread has come to it. Errors: ResourceExhausted.
  absl::Status BeginPostedCall();
  void FinishPostedCall() { --posted_calls_; }
  // Waits until locks can be taken.
  // Errors: DeadlineExceeded, Cancelled, FailedPrecondition (leaving, left,
  // stopped or forked).
  absl::Status WaitUntilReady(absl::Duration timeout,
                              const std::stop_token& stop);
  // Waits until no CallerScope of another thread is left. After Stop().
  void AwaitCallers();
  // `thread` is where the call began. A fiber may end it in another.
  void CountCaller(int change,
                   std::thread::id thread = std::this_thread::get_id());
  bool is_stopped();

  void NoteReady(bool is_ready) { Set(is_ready_, is_ready); }
  void NoteLeaving() { Set(is_leaving_, true); }
  void NoteStaying() { Set(is_leaving_, false); }
  void NoteStopped() { Set(is_stopped_, true); }

 private:
  // Sets one of the flags that mutex_ guards, and wakes whoever waits for it.
  void Set(bool& flag, bool value);

  const ForkGuard fork_guard_;
  const size_t posted_calls_max_;
  std::atomic<size_t> posted_calls_{0};
  // Guards the rest. The standard library's mutex, because a
  // timed wait of Abseil's goes by the wall clock.
  std::mutex mutex_;
  std::condition_variable has_changed_;
  bool is_ready_ = false;
  bool is_leaving_ = false;  // or has left
  bool is_stopped_ = false;
  int callers_ = 0;
  // A signal handler may call exit() in a thread that is within a call.
  absl::flat_hash_map<std::thread::id, int> calls_by_thread_;
};

}  // namespace cachalot

#endif  // IO_SERVICE_CALL_GATE_H_
