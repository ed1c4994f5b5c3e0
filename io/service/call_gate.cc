#include "io/service/call_gate.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "io/os/futex_table.h"
#include "io/os/virtual_thread.h"
#include "io/os/wait_deadline.h"

namespace cachalot {

absl::Status CallGate::ClosedError() const {
  return is_forked() ? ForkedError()
                     : absl::FailedPreconditionError("this member was closed");
}

absl::Status CallGate::WaitUntilReady(absl::Duration timeout,
                                      const std::stop_token& stop) {
  if (is_forked()) return ForkedError();
  if (VirtualThread* const thread = VirtualThread::Current())
    thread->Checkpoint();
  const auto is_decided = [&] {
    return is_ready_ || is_leaving_ || is_stopped_ || stop.stop_requested();
  };
  const std::stop_callback on_stop(stop, [this] {
    const std::lock_guard lock(mutex_);
    has_changed_.notify_all();
  });
  const WaitDeadline deadline = WaitDeadline::After(timeout);
  std::unique_lock lock(mutex_);
  while (!is_decided() && !deadline.has_passed()) {
    // Some part of it: the sum of now and a long time has no representation.
    const absl::Duration part = std::min(deadline.left(), absl::Hours(1));
    WaitFor(has_changed_, lock, part, is_decided);
  }
  if (is_stopped_) return ClosedError();
  if (is_leaving_) {
    return absl::FailedPreconditionError(
        "this member has left, or is leaving: create a new one");
  }
  if (stop.stop_requested()) {
    return absl::CancelledError("cancelled by the caller");
  }
  if (is_ready_) return absl::OkStatus();
  return absl::DeadlineExceededError("not ready in time");
}

void CallGate::AwaitCallers() {
  std::unique_lock lock(mutex_);
  has_changed_.wait(lock, [this] {
    return calls_by_thread_.size() ==
           calls_by_thread_.count(std::this_thread::get_id());
  });
}

bool CallGate::is_stopped() {
  const std::lock_guard lock(mutex_);
  return is_stopped_;
}

void CallGate::Set(bool& flag, bool value) {
  const std::lock_guard lock(mutex_);
  flag = value;
  has_changed_.notify_all();
}

absl::Status CallGate::BeginPostedCall() {
  if (++posted_calls_ <= posted_calls_max_) return absl::OkStatus();
  --posted_calls_;
  return absl::ResourceExhaustedError(
      absl::StrCat("more than ", posted_calls_max_,
                   " calls are queued for this member's thread: wait for "
                   "answers before making more calls"));
}

void CallGate::CountCaller(int change, std::thread::id thread) {
  std::unique_lock lock(mutex_);
  callers_ += change;
  const auto calls = calls_by_thread_.try_emplace(thread).first;
  calls->second += change;
  if (calls->second == 0) calls_by_thread_.erase(calls);
  if (change < 0 && calls_by_thread_.size() <= 1) has_changed_.notify_all();
  if (change > 0 && callers_ == kCrowdOfThreads) {
    lock.unlock();
    EnlargeFutexTable();
  }
}

}  // namespace cachalot
