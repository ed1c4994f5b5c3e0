#ifndef SIM_FAULTS_FAULT_LIST_H_
#define SIM_FAULTS_FAULT_LIST_H_

#include "sim/faults/nemesis.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Gives the nemesis all faults. To be called before the machines start.
void ListFaults(World& world, Nemesis& nemesis);

}  // namespace cachalot::sim

#endif  // SIM_FAULTS_FAULT_LIST_H_
