#include "sim/faults/victims.h"

#include <algorithm>
#include <cstddef>

#include "engine/node/node.h"
#include "engine/types/ids.h"

namespace cachalot::sim {

std::optional<HostId> FindLatestLeader(const World& world) {
  std::optional<HostId> leader;
  Term term;
  for (const HostId host : world.hosts()) {
    const Node* node = world.node(host);
    if (node == nullptr || !node->consensus().leads()) continue;
    if (leader.has_value() && node->consensus().term() <= term) continue;
    leader = host;
    term = node->consensus().term();
  }
  return leader;
}

std::vector<HostId> ListRunning(const World& world) {
  std::vector<HostId> running;
  for (const HostId host : world.hosts()) {
    if (world.node(host) != nullptr) running.push_back(host);
  }
  return running;
}

std::optional<HostId> Victims::PickAwake(const World& world) {
  const std::vector<HostId> running = ListRunning(world);
  if (running.empty()) return std::nullopt;
  const HostId victim = PickFrom(world, running);
  if (world.IsPaused(victim)) return std::nullopt;
  return victim;
}

HostId Victims::PickAny(const World& world) {
  std::vector<HostId> hosts;
  for (const HostId host : world.hosts()) hosts.push_back(host);
  return PickFrom(world, hosts);
}

HostId Victims::PickFrom(const World& world, const std::vector<HostId>& hosts) {
  if (std::ranges::contains(hosts, target_)) return target_;
  const uint64_t choice = chance_.Below(hosts.size() + (hosts.size() + 1) / 2);
  if (choice < hosts.size()) return hosts[choice];
  const std::optional<HostId> leader = FindLatestLeader(world);
  const bool may_pick_leader =
      leader.has_value() && std::ranges::contains(hosts, *leader);
  return may_pick_leader ? *leader : hosts[choice - hosts.size()];
}

bool Victims::MayTakeDown(const World& world, bool loses_memory) const {
  size_t down = 0;
  for (const HostId host : world.hosts()) {
    const bool runs = world.node(host) != nullptr;
    if (!runs && world.WasStarted(host) && !world.IsWorker(host)) ++down;
  }
  if (down >= down_max_) return false;
  return !loses_memory || world.now() >= next_state_loss_;
}

}  // namespace cachalot::sim
