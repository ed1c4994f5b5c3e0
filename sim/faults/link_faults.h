#ifndef SIM_FAULTS_LINK_FAULTS_H_
#define SIM_FAULTS_LINK_FAULTS_H_

#include <cstdint>

#include "sim/faults/nemesis.h"
#include "sim/world/world.h"

namespace cachalot::sim::faults {

// Faults of the links between machines. sim/world/fault.h describes each.
bool Partition(World& world, Nemesis& nemesis);
bool CutOneWay(World& world, Nemesis& nemesis);
bool CutManySided(World& world, Nemesis& nemesis);
bool BeginFlapping(World& world, Nemesis& nemesis);
bool ClogLinks(World& world, Nemesis& nemesis);
bool Swizzle(World& world, Nemesis& nemesis);
bool Reset(World& world, Nemesis& nemesis);
bool SpeakOtherVersion(World& world, Nemesis& nemesis);

inline constexpr uint64_t kSplitGroups = 3;
// Carries out NemesisOptions::split. To be called before the machines start.
void Split(World& world, Nemesis& nemesis);

}  // namespace cachalot::sim::faults

#endif  // SIM_FAULTS_LINK_FAULTS_H_
