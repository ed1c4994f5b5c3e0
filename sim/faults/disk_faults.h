#ifndef SIM_FAULTS_DISK_FAULTS_H_
#define SIM_FAULTS_DISK_FAULTS_H_

#include "sim/faults/nemesis.h"
#include "sim/world/world.h"

namespace cachalot::sim::faults {

// Faults of whole disks. sim/world/disk.h has those of single saves.
bool SlowDisk(World& world, Nemesis& nemesis);
// Lets disks fill up, and puts old copies back.
void HarmDisks(World& world, Nemesis& nemesis);

}  // namespace cachalot::sim::faults

#endif  // SIM_FAULTS_DISK_FAULTS_H_
