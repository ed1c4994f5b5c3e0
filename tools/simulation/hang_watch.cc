#include "tools/simulation/hang_watch.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <string>

#include "absl/strings/str_cat.h"
#include "io/os/virtual_thread.h"

namespace cachalot {

HangWatch::HangWatch(absl::Duration patience)
    : thread_([this, patience] { Watch(patience); }) {}

HangWatch::~HangWatch() {
  end_.set_value();
  thread_.join();
}

// It counts looks instead of time, so a stop in a debugger counts as one look.
void HangWatch::Watch(absl::Duration patience) {
  constexpr int kLooks = 20;
  const absl::Duration interval = std::min(patience / kLooks, absl::Hours(24));
  for (int idle = 0; idle < kLooks;) {
    if (AwaitFuture(has_ended_, interval)) return;
    idle = has_progress_.exchange(false) || is_resting_ ? 0 : idle + 1;
  }
  const int machine = machine_;
  Abort(absl::StrCat(
      machine == 0 ? std::string("the scenario, its script or a callback")
                   : absl::StrCat("a task on n", machine),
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
