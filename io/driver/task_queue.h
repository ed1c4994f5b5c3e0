#ifndef IO_DRIVER_TASK_QUEUE_H_
#define IO_DRIVER_TASK_QUEUE_H_

#include <deque>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "io/os/event_loop.h"
#include "io/os/fork_guard.h"

namespace cachalot {

// The tasks that other threads post to a driver's thread.
class TaskQueue {
 public:
  using Task = absl::AnyInvocable<void()>;

  // `loop` is not owned and outlives the queue.
  explicit TaskQueue(EventLoop* loop) : loop_(loop) {}

  // Any thread. False, and `task` never runs, once the queue has stopped.
  bool Post(Task task, bool may_be_asleep = true) ABSL_LOCKS_EXCLUDED(mutex_);
  // Any thread. The next Run() is the last; unless `is_running`, there is none.
  // False if the queue has stopped already.
  bool BeginStop(bool is_running) ABSL_LOCKS_EXCLUDED(mutex_);

  // Whether nothing is to be run. From then on a Post() wakes the loop.
  bool MaySleep() ABSL_LOCKS_EXCLUDED(mutex_);
  // Runs what was posted, so much of it as fits a turn; false if the driver is
  // to stop.
  bool Run(const ForkGuard& fork_guard) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  EventLoop* const loop_;
  std::vector<Task> running_;  // kept for its memory

  absl::Mutex mutex_;
  std::deque<Task> tasks_ ABSL_GUARDED_BY(mutex_);
  bool is_asleep_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_stopped_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace cachalot

#endif  // IO_DRIVER_TASK_QUEUE_H_
