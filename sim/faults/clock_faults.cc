#include "sim/faults/clock_faults.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "sim/world/clock.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"

namespace cachalot::sim::faults {

bool ChangeClockRates(World& world, Nemesis& nemesis) {
  const HostId victim = nemesis.victims().PickAny(world);
  const int64_t slow = nemesis.chance().Around0(nemesis.options().slow_ppm_min,
                                                nemesis.options().slow_ppm_max);
  const int64_t fast = nemesis.chance().Around0(nemesis.options().fast_ppm_min,
                                                nemesis.options().fast_ppm_max);
  const ClockPair& clock = world.clock(victim);
  const bool changes =
      slow != clock.slow.rate_ppm() || fast != clock.fast.rate_ppm();
  world.SetClockRates(victim, slow, fast);
  world.NoteIntervention(absl::StrCat("the clocks of ", HostName(victim),
                                      " run at ", slow, " and ", fast, " ppm"));
  if (changes && world.node(victim) != nullptr) {
    world.fault_counts().AddObserved(Fault::kClockRates);
  }
  return true;
}

bool JumpClock(World& world, Nemesis& nemesis) {
  const HostId victim = nemesis.victims().PickAny(world);
  const absl::Duration fast = nemesis.chance().Draw(nemesis.options().jump);
  const absl::Duration slow =
      nemesis.options().slow_clocks_jump
          ? nemesis.chance().Draw(nemesis.options().jump)
          : absl::ZeroDuration();
  world.JumpClocks(victim, slow, fast);
  world.NoteIntervention(absl::StrCat("the clocks of ", HostName(victim),
                                      " jump by ", absl::FormatDuration(slow),
                                      " and ", absl::FormatDuration(fast)));
  if (world.node(victim) != nullptr) {
    world.fault_counts().AddObserved(Fault::kClockJump);
  }
  return true;
}

}  // namespace cachalot::sim::faults
