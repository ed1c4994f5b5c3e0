#ifndef TOOLS_SIMULATION_HANG_WATCH_H_
#define TOOLS_SIMULATION_HANG_WATCH_H_

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <future>
#include <thread>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace cachalot {

// Ends the test program with a message if the simulation makes no progress in
// real time, or if the tasks of one run sleep for that long in total. The
// blocked code refers to the test's variables, so the test cannot go on. A core
// dump or a debugger shows where it has blocked.
class HangWatch {
 public:
  explicit HangWatch(absl::Duration patience);
  ~HangWatch();
  HangWatch(const HangWatch&) = delete;
  HangWatch& operator=(const HangWatch&) = delete;

  void BeginRun(uint64_t seed);
  // Between runs the library may work for long, for example on a page.
  void EndRun() { is_in_run_ = false; }
  void NoteProgress() { has_progress_.store(true, std::memory_order_relaxed); }
  // The calling thread is a task on `machine`, and runs until EndTask().
  void BeginTask(int machine);
  void EndTask() { task_thread_ = 0; }

  // Any thread. Prints `what` with the seed and how to repeat it.
  [[noreturn]] void Abort(absl::string_view what) const;

 private:
  void Watch(absl::Duration patience);

  std::atomic<uint64_t> seed_ = 0;
  std::atomic<bool> is_in_run_ = false;
  std::atomic<bool> has_progress_ = false;
  std::atomic<pid_t> task_thread_ = 0;     // 0: no task runs
  std::atomic<int> machine_ = 0;           // of the last task
  std::atomic<int64_t> looks_asleep_ = 0;  // in this run
  std::promise<void> end_;
  const std::future<void> has_ended_ = end_.get_future();
  std::thread thread_;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_HANG_WATCH_H_
