#include "sim/faults/member_faults.h"

#include <optional>
#include <vector>

#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "sim/faults/process_faults.h"
#include "sim/faults/victims.h"
#include "sim/world/chance.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"

namespace cachalot::sim::faults {
namespace {

// Usually one machine; sometimes several at once if `leaves_freely`. None if no
// member of the first leaver's cluster would stay.
std::vector<HostId> PickLeavers(const World& world, Nemesis& nemesis) {
  const std::optional<HostId> first = nemesis.victims().PickAwake(world);
  if (!first.has_value()) return {};
  std::vector<HostId> leavers = {*first};
  const bool several = nemesis.options().leaves_freely &&
                       nemesis.chance().Happens(Rate::Percent(30));
  const ClusterId cluster = world.node(*first)->identity().cluster;
  std::vector<HostId> stayers;
  for (const HostId host : ListRunning(world)) {
    const Node& node = *world.node(host);
    if (host == *first || node.is_leaving()) continue;
    if (several && nemesis.chance().Happens(Rate::Percent(50))) {
      leavers.push_back(host);
    } else if (node.identity().cluster == cluster) {
      stayers.push_back(host);
    }
  }
  if (stayers.empty()) return {};
  return leavers;
}

bool TransferLeader(World& world, HostId asked, Chance& chance) {
  const std::optional<HostId> leader = FindLatestLeader(world);
  if (!leader.has_value()) return false;
  TransferLeaderRequest order = {.from = world.node(*leader)->id()};
  if (chance.Happens(Rate::Percent(50))) {
    order.to = world.node(chance.Pick(ListRunning(world)))->id();
  }
  world.Submit(asked, order);
  return true;
}

// Any member that the one that is asked knows of, the dead included. To kick
// one that runs is a loss of its state. The leader refuses if the majority
// would be lost.
bool Kick(World& world, Nemesis& nemesis, HostId asked, Chance& chance) {
  const MemberInfo victim = chance.Pick(world.node(asked)->Members());
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    if (node == nullptr || node->id() != victim.id) continue;
    if (!nemesis.victims().MayTakeDown(world, /*loses_memory=*/true))
      return false;
    nemesis.victims().SpareStateUntil(world.now() +
                                      nemesis.options().state_loss_interval);
    nemesis.UndoAt(world.now() + nemesis.options().downtime.max +
                       chance.Draw(nemesis.options().downtime),
                   Restart, host, Fault::kKick);
  }
  world.Submit(asked, KickRequest{.member = victim.id});
  return true;
}

}  // namespace

bool LeaveCluster(World& world, Nemesis& nemesis) {
  if (ListRunning(world).size() < 2) return false;
  if (!nemesis.options().leaves_freely &&
      !nemesis.victims().MayTakeDown(world, /*loses_memory=*/true)) {
    return false;
  }
  const std::vector<HostId> leavers = PickLeavers(world, nemesis);
  if (leavers.empty()) return false;
  nemesis.victims().SpareStateUntil(world.now() +
                                    nemesis.options().state_loss_interval);
  for (const HostId leaver : leavers) {
    world.Leave(leaver,
                {.is_forced = nemesis.chance().Happens(Rate::Percent(20))});
    nemesis.UndoAt(world.now() + nemesis.options().downtime.max +
                       nemesis.chance().Draw(nemesis.options().downtime),
                   Restart, leaver, Fault::kLeave);
  }
  return true;
}

bool Join(World& world, Nemesis& /*nemesis*/) {
  for (const HostId host : world.hosts()) {
    if (world.WasStarted(host)) continue;
    world.Start(host);
    world.fault_counts().AddObserved(Fault::kJoin);
    return true;
  }
  return false;
}

void GiveOrders(World& world, Nemesis& nemesis) {
  Chance chance(nemesis.choices(), "order", nemesis.slots());
  const bool transfers = chance.Happens(nemesis.options().transfers);
  const bool kicks = chance.Happens(nemesis.options().kicks);
  if (!transfers && !kicks) return;
  const std::vector<HostId> running = ListRunning(world);
  if (running.empty()) return;
  // An order may be given to any member.
  const HostId asked = chance.Pick(running);
  const Fault order = transfers ? Fault::kTransfer : Fault::kKick;
  world.fault_counts().AddAttempted(order);
  const bool is_given = transfers ? TransferLeader(world, asked, chance)
                                  : Kick(world, nemesis, asked, chance);
  if (is_given) world.fault_counts().AddApplied(order);
}

}  // namespace cachalot::sim::faults
