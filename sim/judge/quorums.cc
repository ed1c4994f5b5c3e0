#include "sim/judge/quorums.h"

#include <algorithm>
#include <optional>

#include "engine/node/node.h"
#include "sim/checkers/checkers.h"
#include "sim/world/host.h"

namespace cachalot::sim {

bool MayGoOn(const Evidence& evidence, const World& world, ClusterId cluster) {
  return CanCommit(FindAble(world, cluster),
                   FindKnownVoters(evidence, world, cluster));
}

std::vector<Configuration> FindBindingVoters(const Evidence& evidence,
                                             ClusterId id) {
  const ClusterRecord& cluster = evidence.clusters.at(id);
  std::vector<Configuration> binding = {cluster.configurations.last()};
  for (const auto& [place, configuration] : cluster.appended) {
    if (place.first > cluster.log.last()) binding.push_back(configuration);
  }
  return binding;
}

std::vector<Configuration> FindKnownVoters(const Evidence& evidence,
                                           const World& world,
                                           ClusterId cluster) {
  const ClusterRecord& record = evidence.clusters.at(cluster);
  const bool has_committed = record.log.last() != LogIndex();
  std::vector<Configuration> known;
  const auto add = [&](NodeId id, const Configuration& configuration) {
    if (!has_committed ||
        MayStandWith(id, configuration, record.configurations.last())) {
      known.push_back(configuration);
    }
  };
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    if (node != nullptr) {
      if (node->identity().cluster == cluster) {
        add(node->id(), node->consensus().configuration());
      }
      continue;
    }
    // It will know what its disk says when it comes back.
    const std::optional<SavedState> kept = world.disk(host).Kept();
    if (kept.has_value() && kept->identity.cluster == cluster) {
      add(kept->identity.node, LastConfiguration(*kept));
    }
  }
  if (!has_committed) return known;
  // A node with an older configuration lacks a committed entry, and cannot
  // lead.
  const std::vector<Configuration> binding =
      FindBindingVoters(evidence, cluster);
  std::erase_if(known, [&](const Configuration& configuration) {
    return !std::ranges::contains(binding, configuration);
  });
  return known;
}

absl::btree_set<NodeId> FindAble(const World& world, ClusterId cluster) {
  absl::btree_set<NodeId> able;
  for (const HostId host : world.hosts()) {
    if (world.IsOutdated(host)) continue;
    const Node* const node = world.node(host);
    if (node != nullptr && node->identity().cluster == cluster) {
      able.insert(node->id());
      continue;
    }
    // Its saves stay in the simulated disk only until the process stops.
    if (!world.KeepsDisk(host)) continue;
    const std::optional<SavedState> kept = world.disk(host).Kept();
    const bool comes_back = kept.has_value() &&
                            kept->identity.cluster == cluster &&
                            !(kept->memory.has_value() &&
                              (kept->memory->has_no_votes() ||
                               kept->memory->HasGivenUp(kept->identity.node)));
    if (comes_back) able.insert(kept->identity.node);
  }
  return able;
}

}  // namespace cachalot::sim
