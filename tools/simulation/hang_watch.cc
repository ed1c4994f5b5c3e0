#include "tools/simulation/hang_watch.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <string>

#include "absl/strings/str_cat.h"
#include "io/os/virtual_thread.h"

namespace cachalot {
namespace {

// A thread that only waits for a processor is not asleep, so an overloaded
// machine raises no alarm. See proc_pid_stat(5).
bool IsAsleep(pid_t thread) {
  std::string line;
  std::getline(std::ifstream(absl::StrCat("/proc/self/task/", thread, "/stat")),
               line);
  const size_t name_end = line.rfind(')');
  return name_end != std::string::npos && line.compare(name_end, 3, ") S") == 0;
}

}  // namespace

HangWatch::HangWatch(absl::Duration patience)
    : thread_([this, patience] { Watch(patience); }) {}

HangWatch::~HangWatch() {
  end_.set_value();
  thread_.join();
}

void HangWatch::BeginRun(uint64_t seed) {
  seed_ = seed;
  looks_asleep_ = 0;
  NoteProgress();
  is_in_run_ = true;
}

void HangWatch::BeginTask(int machine) {
  static thread_local const pid_t thread = gettid();
  machine_ = machine;
  task_thread_ = thread;
  NoteProgress();
}

// It counts looks instead of time, so a stop in a debugger counts as one look.
void HangWatch::Watch(absl::Duration patience) {
  const absl::Duration interval =
      std::min(patience / 20, absl::Milliseconds(50));
  int64_t looks_idle = 0;
  bool is_task = false;
  while (std::max(looks_idle, looks_asleep_.load()) * interval < patience) {
    if (AwaitFuture(has_ended_, interval)) return;
    looks_idle =
        has_progress_.exchange(false) || !is_in_run_ ? 0 : looks_idle + 1;
    const pid_t task = task_thread_;
    is_task = task != 0;
    if (is_task && IsAsleep(task) && task == task_thread_) ++looks_asleep_;
  }
  Abort(absl::StrCat(
      is_task ? absl::StrCat("a task on n", machine_.load())
              : std::string("the scenario, its script or a callback"),
      " has blocked outside the simulation for ",
      absl::FormatDuration(patience),
      " of real time. Wait only in Simulation::Sleep() and in a task's calls "
      "of Cachalot, and hold no mutex across them. If the code is just slow, "
      "raise SimulationOptions::patience"));
}

void HangWatch::Abort(absl::string_view what) const {
  std::cerr << absl::StrCat("seed ", seed_.load(), " failed: ", what,
                            "\n  repeat it with CACHALOT_SEED=", seed_.load(),
                            "\n");
  std::abort();
}

}  // namespace cachalot
