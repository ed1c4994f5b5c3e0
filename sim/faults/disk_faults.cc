#include "sim/faults/disk_faults.h"

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/faults/process_faults.h"
#include "sim/faults/victims.h"
#include "sim/world/chance.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"

namespace cachalot::sim::faults {
namespace {

// Longer than a leader waits for its disk.
constexpr absl::Duration FullMax() { return absl::Seconds(4); }
constexpr absl::Duration CopyAgeMax() { return absl::Seconds(8); }
// After this an operator sees that an old copy reaches no witness.
constexpr absl::Duration OperatorDelay() { return absl::Seconds(4); }

// The copy of a sole voter would grant locks without asking anybody.
bool MayBeCopied(const World& world, HostId host) {
  const Node& node = *world.node(host);
  const Consensus& consensus = node.consensus();
  return !world.IsWorker(host) && !world.IsOutdated(host) &&
         !node.is_leaving() &&
         node.memory().cluster == node.identity().cluster &&
         consensus.configuration().voters.size() >= 3 &&
         consensus.PendingSave() == consensus.saved();
}

void SpeedUpDisk(World& world, HostId host, Fault fault,
                 uint64_t saves_before) {
  if (world.disk(host).saves() > saves_before)
    world.fault_counts().AddObserved(fault);
  world.SpeedUpDisk(host);
}

// The disk may be in another machine by now.
void EndOldCopy(World& world, NodeId id, Fault fault) {
  for (const HostId host : world.hosts()) {
    if (!world.disk(host).IsOldCopyOf(id)) continue;
    if (!world.IsOutdated(host)) world.fault_counts().AddObserved(fault);
    if (world.disk(host).contents().identity.node != id) continue;
    const bool runs = world.node(host) != nullptr;
    if (runs) world.Crash(host);
    world.GiveUpLog(host);
    if (runs) world.Start(host);
  }
}

// To the cluster it is the loss of what the victim had.
void PutBack(World& world, Nemesis& nemesis, HostId from,
             const std::shared_ptr<const SavedState>& copy) {
  Chance chance(nemesis.choices(), "put back",
                nemesis.slots() * 100 + from.value());
  const std::vector<HostId> running = ListRunning(world);
  if (running.empty()) return;
  const HostId victim =
      chance.Happens(Rate::Percent(40)) ? chance.Pick(running) : from;
  const Fault fault = victim == from ? Fault::kRollback : Fault::kClone;
  world.fault_counts().AddAttempted(fault);
  const Node* const node = world.node(victim);
  const bool fits_certificate =
      world.node_options(victim).id_mark == world.node_options(from).id_mark;
  if (node == nullptr || !fits_certificate || world.IsWorker(victim) ||
      node->identity().cluster != copy->identity.cluster ||
      world.FindWitnesses(*copy).empty() ||
      !nemesis.victims().MayTakeDown(world, /*loses_memory=*/true)) {
    return;
  }
  world.fault_counts().AddApplied(fault);
  world.Crash(victim);
  world.RestoreDisk(victim, *copy);
  const RealInstant start =
      world.now() + chance.Draw(nemesis.options().downtime);
  nemesis.victims().SpareStateUntil(start + OperatorDelay() +
                                    nemesis.options().state_loss_interval);
  nemesis.UndoAt(start, Restart, victim, fault);
  nemesis.UndoAt(start + OperatorDelay(), EndOldCopy, copy->identity.node,
                 fault);
}

}  // namespace

bool SlowDisk(World& world, Nemesis& nemesis) {
  const HostId victim = nemesis.victims().PickAny(world);
  if (!world.KeepsDisk(victim)) return false;
  world.SlowDisk(victim, nemesis.options().slow_save);
  world.NoteIntervention(
      absl::StrCat("the disk of ", HostName(victim), " is slow"));
  nemesis.UndoAt(
      world.now() + nemesis.chance().Draw(nemesis.options().slowness),
      SpeedUpDisk, victim, Fault::kSlowDisk, world.disk(victim).saves());
  return true;
}

void HarmDisks(World& world, Nemesis& nemesis) {
  Chance chance(nemesis.choices(), "disks", nemesis.slots());
  const bool fills = chance.Happens(nemesis.options().full_disks);
  const bool copies = chance.Happens(nemesis.options().backups);
  if (!fills && !copies) return;
  std::vector<HostId> victims = ListRunning(world);
  if (victims.empty()) return;
  if (copies) {
    const HostId host = chance.Pick(victims);
    if (!MayBeCopied(world, host)) return;
    nemesis.ContinueAt(
        world.now() + chance.Between(absl::ZeroDuration(), CopyAgeMax()),
        PutBack, host,
        std::make_shared<SavedState>(world.disk(host).contents()));
    return;
  }
  // Disks that hold the same log fill up together.
  if (!chance.Happens(Rate::Percent(25))) victims = {chance.Pick(victims)};
  for (const HostId host : victims) {
    const absl::Duration time = chance.Between(absl::ZeroDuration(), FullMax());
    world.fault_counts().AddAttempted(Fault::kFullDisk);
    world.fault_counts().AddApplied(Fault::kFullDisk);
    world.FillDisk(host, time);
    nemesis.UndoAt(world.now() + time, SpeedUpDisk, host, Fault::kFullDisk,
                   world.disk(host).saves());
  }
}

}  // namespace cachalot::sim::faults
