#include "sim/faults/fault_list.h"

#include <vector>

#include "sim/faults/clock_faults.h"
#include "sim/faults/disk_faults.h"
#include "sim/faults/link_faults.h"
#include "sim/faults/member_faults.h"
#include "sim/faults/process_faults.h"
#include "sim/world/fault.h"

namespace cachalot::sim {
namespace {

// For a function that injects several kinds of fault.
void AddKinds(Nemesis& nemesis, const std::vector<Fault>& kinds,
              bool (*inject)(World&, Nemesis&, Fault)) {
  for (const Fault kind : kinds) {
    nemesis.AddDrawn(kind, [=](World& world, Nemesis& caller) {
      return inject(world, caller, kind);
    });
  }
}

}  // namespace

void ListFaults(World& world, Nemesis& nemesis) {
  nemesis.AddDrawn(Fault::kPartition, faults::Partition);
  nemesis.AddDrawn(Fault::kOneWayCut, faults::CutOneWay);
  nemesis.AddDrawn(Fault::kManySidedCut, faults::CutManySided);
  nemesis.AddDrawn(Fault::kFlapping, faults::BeginFlapping);
  nemesis.AddDrawn(Fault::kClog, faults::ClogLinks);
  nemesis.AddDrawn(Fault::kSwizzle, faults::Swizzle);
  nemesis.AddDrawn(Fault::kReset, faults::Reset);
  nemesis.AddDrawn(Fault::kOtherVersion, faults::SpeakOtherVersion);
  nemesis.AddDrawn(Fault::kSlowNode, faults::SlowNode);
  nemesis.AddDrawn(Fault::kRollingRestart, faults::RestartAll);
  nemesis.AddDrawn(Fault::kSlowDisk, faults::SlowDisk);
  nemesis.AddDrawn(Fault::kClockRates, faults::ChangeClockRates);
  nemesis.AddDrawn(Fault::kClockJump, faults::JumpClock);
  nemesis.AddDrawn(Fault::kLeave, faults::LeaveCluster);
  nemesis.AddDrawn(Fault::kJoin, faults::Join);
  AddKinds(nemesis, {Fault::kCrash, Fault::kWipe}, faults::Crash);
  AddKinds(nemesis, {Fault::kCrashInSave, Fault::kFailedSave},
           faults::CrashInSave);
  AddKinds(nemesis, {Fault::kPause, Fault::kSuspend}, faults::Pause);

  nemesis.AddEachSlot(faults::GiveOrders);
  nemesis.AddEachSlot(faults::HarmDisks);
  nemesis.AddEachSlot(faults::DeployWorkers);

  const NemesisOptions& options = nemesis.options();
  nemesis.AddOnce(Fault::kPowerFailure, options.power_failure,
                  faults::CutPower);
  nemesis.AddOnce(Fault::kDisaster, options.disaster, faults::DestroyMajority);
  faults::Split(world, nemesis);
}

}  // namespace cachalot::sim
