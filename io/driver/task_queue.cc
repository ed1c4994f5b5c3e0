#include "io/driver/task_queue.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

namespace cachalot {
namespace {

// A few milliseconds of work. A program that drops 100,000 locks at once posts
// as many calls: in one turn they would keep heartbeats waiting.
constexpr size_t kTasksPerTurnMax = 128;

}  // namespace

// A task may lead to the queue's end while its Post() still wakes the loop.
TaskQueue::~TaskQueue() { const std::lock_guard lock(waking_); }

bool TaskQueue::Post(Task task, bool may_be_asleep) {
  std::unique_lock lock(mutex_);
  if (is_stopped_) return false;
  tasks_.push_back(std::move(task));
  if (!std::exchange(is_asleep_, false) || !may_be_asleep) return true;
  const std::shared_lock waking(waking_);
  // The woken thread may preempt this one, and needs the mutex at once.
  lock.unlock();
  loop_->Wake();
  return true;
}

bool TaskQueue::BeginStop(bool is_running) {
  const std::lock_guard lock(mutex_);
  if (is_stopped_) return false;
  is_stopping_ = true;
  is_stopped_ = !is_running;
  if (is_running) loop_->Wake();
  return true;
}

bool TaskQueue::MaySleep() {
  const std::lock_guard lock(mutex_);
  is_asleep_ = tasks_.empty() && !is_stopping_;
  return is_asleep_;
}

bool TaskQueue::Run(const ForkGuard& fork_guard) {
  bool is_running = true;
  {
    const std::lock_guard lock(mutex_);
    is_asleep_ = false;
    if (tasks_.empty() && !is_stopping_) return true;
    size_t count = std::min(tasks_.size(), kTasksPerTurnMax);
    if (is_stopping_) {
      count = tasks_.size();
      is_running = false;
      is_stopped_ = true;
    }
    const auto end = tasks_.begin() + static_cast<ptrdiff_t>(count);
    running_.assign(std::make_move_iterator(tasks_.begin()),
                    std::make_move_iterator(end));
    tasks_.erase(tasks_.begin(), end);
  }
  for (Task& task : running_) {
    task();
    if (fork_guard.IsForked()) return false;
  }
  running_.clear();
  return is_running;
}

}  // namespace cachalot
