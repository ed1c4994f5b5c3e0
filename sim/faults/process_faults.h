#ifndef SIM_FAULTS_PROCESS_FAULTS_H_
#define SIM_FAULTS_PROCESS_FAULTS_H_

#include "sim/faults/nemesis.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim::faults {

// Faults that stop or delay processes. sim/world/fault.h describes each.
bool Crash(World& world, Nemesis& nemesis, Fault fault);
bool CrashInSave(World& world, Nemesis& nemesis, Fault fault);
bool RestartAll(World& world, Nemesis& nemesis);
void DeployWorkers(World& world, Nemesis& nemesis);
bool CutPower(World& world, Nemesis& nemesis);
bool DestroyMajority(World& world, Nemesis& nemesis);
bool Pause(World& world, Nemesis& nemesis, Fault fault);
bool SlowNode(World& world, Nemesis& nemesis);

// Undoes a fault that has stopped a process.
void Restart(World& world, HostId host, Fault fault);

}  // namespace cachalot::sim::faults

#endif  // SIM_FAULTS_PROCESS_FAULTS_H_
