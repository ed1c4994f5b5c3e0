#ifndef SIM_FAULTS_MEMBER_FAULTS_H_
#define SIM_FAULTS_MEMBER_FAULTS_H_

#include "sim/faults/nemesis.h"
#include "sim/world/world.h"

namespace cachalot::sim::faults {

// Changes of the membership. sim/world/fault.h describes each.
bool LeaveCluster(World& world, Nemesis& nemesis);
bool Join(World& world, Nemesis& nemesis);
// Administrators transfer the leadership, and kick members.
void GiveOrders(World& world, Nemesis& nemesis);

}  // namespace cachalot::sim::faults

#endif  // SIM_FAULTS_MEMBER_FAULTS_H_
