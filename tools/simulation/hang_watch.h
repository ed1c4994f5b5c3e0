#ifndef TOOLS_SIMULATION_HANG_WATCH_H_
#define TOOLS_SIMULATION_HANG_WATCH_H_

#include <atomic>
#include <cstdint>
#include <future>
#include <thread>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace cachalot {

// Ends the test program with a message if the simulation makes no progress in
// real time. The blocked code refers to the test's variables, so the test
// cannot go on. A core dump or a debugger shows where it has blocked.
class HangWatch {
 public:
  explicit HangWatch(absl::Duration patience);
  ~HangWatch();
  HangWatch(const HangWatch&) = delete;
  HangWatch& operator=(const HangWatch&) = delete;

  void BeginSeed(uint64_t seed) {
    seed_ = seed;
    NoteProgress(0);
  }
  // Code on `machine` is about to run. 0: code that is no task.
  void NoteProgress(int machine) {
    machine_.store(machine, std::memory_order_relaxed);
    has_progress_.store(true, std::memory_order_relaxed);
  }
  // While the library works for long, as it may for a page.
  void set_resting(bool is_resting) { is_resting_ = is_resting; }

  // Any thread. Prints `what` with the seed and how to repeat it.
  [[noreturn]] void Abort(absl::string_view what) const;

 private:
  void Watch(absl::Duration patience);

  std::atomic<uint64_t> seed_ = 0;
  std::atomic<int> machine_ = 0;
  std::atomic<bool> has_progress_ = false;
  std::atomic<bool> is_resting_ = false;
  std::promise<void> end_;
  const std::future<void> has_ended_ = end_.get_future();
  std::thread thread_;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_HANG_WATCH_H_
