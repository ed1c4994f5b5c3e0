#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/saved_state.h"
#include "sim/run/nemesis.h"

// What operators do to disks: they let them fill up, and put old copies back.

namespace cachalot::sim {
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

}  // namespace

void Nemesis::HarmDisks(World& world) {
  Chance chance(choices_, "disks", slots_);
  const bool fills = chance.Happens(options_.full_disks);
  const bool copies = chance.Happens(options_.backups);
  if (!fills && !copies) return;
  std::vector<HostId> victims = Running(world);
  if (victims.empty()) return;
  if (copies) {
    const HostId host = chance.Pick(victims);
    if (!MayBeCopied(world, host)) return;
    agenda_.Add(
        world.now() + chance.Between(absl::ZeroDuration(), CopyAgeMax()),
        PutBack{host,
                std::make_shared<SavedState>(world.disk(host).contents())});
    return;
  }
  // Disks that hold the same log fill up together.
  if (!chance.Happens(Rate::Percent(25))) victims = {chance.Pick(victims)};
  for (const HostId host : victims) {
    const absl::Duration time = chance.Between(absl::ZeroDuration(), FullMax());
    world.fault_counts().AddAttempted(Fault::kFullDisk);
    world.fault_counts().AddApplied(Fault::kFullDisk);
    world.FillDisk(host, time);
    agenda_.Add(world.now() + time,
                SpeedUp{host, Fault::kFullDisk, world.disk(host).saves()});
  }
}

// To the cluster it is the loss of what the victim had.
void Nemesis::Handle(World& world, const PutBack& due) {
  Chance chance(choices_, "put back", slots_ * 100 + due.from.value());
  const std::vector<HostId> running = Running(world);
  if (running.empty()) return;
  const HostId victim =
      chance.Happens(Rate::Percent(40)) ? chance.Pick(running) : due.from;
  const Fault fault = victim == due.from ? Fault::kRollback : Fault::kClone;
  world.fault_counts().AddAttempted(fault);
  const Node* const node = world.node(victim);
  const bool fits_certificate = world.node_options(victim).id_mark ==
                                world.node_options(due.from).id_mark;
  if (node == nullptr || !fits_certificate || world.IsWorker(victim) ||
      node->identity().cluster != due.copy->identity.cluster ||
      world.FindWitnesses(*due.copy).empty() ||
      !MayTakeDown(world, /*loses_memory=*/true)) {
    return;
  }
  world.fault_counts().AddApplied(fault);
  world.Crash(victim);
  world.RestoreDisk(victim, *due.copy);
  const RealInstant start = world.now() + chance.Draw(options_.downtime);
  next_state_loss_ = start + OperatorDelay() + options_.state_loss_interval;
  agenda_.Add(start, Restart{victim, fault});
  agenda_.Add(start + OperatorDelay(),
              EndOldCopy{due.copy->identity.node, fault});
}

// The disk may be in another machine by now.
void Nemesis::Handle(World& world, const EndOldCopy& due) {
  for (const HostId host : world.hosts()) {
    if (!world.disk(host).IsOldCopyOf(due.id)) continue;
    if (!world.IsOutdated(host)) world.fault_counts().AddObserved(due.fault);
    if (world.disk(host).contents().identity.node != due.id) continue;
    const bool runs = world.node(host) != nullptr;
    if (runs) world.Crash(host);
    world.GiveUpLog(host);
    if (runs) world.Start(host);
  }
}

}  // namespace cachalot::sim
