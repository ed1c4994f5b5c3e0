#ifndef SIM_FAULTS_CLOCK_FAULTS_H_
#define SIM_FAULTS_CLOCK_FAULTS_H_

#include "sim/faults/nemesis.h"
#include "sim/world/world.h"

namespace cachalot::sim::faults {

// Faults of clocks, within the ranges of NemesisOptions.
bool ChangeClockRates(World& world, Nemesis& nemesis);
bool JumpClock(World& world, Nemesis& nemesis);

}  // namespace cachalot::sim::faults

#endif  // SIM_FAULTS_CLOCK_FAULTS_H_
