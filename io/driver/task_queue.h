#ifndef IO_DRIVER_TASK_QUEUE_H_
#define IO_DRIVER_TASK_QUEUE_H_

#include <deque>
#include <mutex>
#include <shared_mutex>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "io/os/event_loop.h"
#include "io/os/fork_guard.h"

namespace cachalot {

// The tasks that other threads post to a driver's thread.
class TaskQueue {
 public:
  using Task = absl::AnyInvocable<void()>;

  // `loop` is not owned and outlives the queue.
  explicit TaskQueue(EventLoop* loop) : loop_(loop) {}
  ~TaskQueue();

  // Any thread. False, and `task` never runs, once the queue has stopped.
  bool Post(Task task, bool may_be_asleep = true);
  // Any thread. The next Run() is the last; unless `is_running`, there is none.
  // False if the queue has stopped already.
  bool BeginStop(bool is_running);

  // Whether nothing is to be run. From then on a Post() wakes the loop.
  bool MaySleep();
  // Runs what was posted, so much of it as fits a turn; false if the driver is
  // to stop.
  bool Run(const ForkGuard& fork_guard);

 private:
  EventLoop* const loop_;
  std::vector<Task> running_;  // kept for its memory
  std::shared_mutex waking_;   // shared by the calls that are waking the loop

  // Guards what follows. Debian's absl::Mutex looks for deadlocks at each use.
  std::mutex mutex_;
  std::deque<Task> tasks_;
  bool is_asleep_ = false;
  bool is_stopping_ = false;
  bool is_stopped_ = false;
};

}  // namespace cachalot

#endif  // IO_DRIVER_TASK_QUEUE_H_
