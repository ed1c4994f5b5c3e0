#include "sim/judge/mutual_exclusion.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "engine/types/demand.h"
#include "sim/checkers/checkers.h"

namespace cachalot::sim {
namespace {

void AddHolderBeliefs(const Evidence& evidence, ClusterId cluster,
                      const std::string& key,
                      std::vector<BeliefSpan>& beliefs) {
  for (const auto& [id, known] : evidence.clusters) {
    if (evidence.options.clusters_apart && id != cluster) continue;
    for (const auto& [token, belief] : known.holders) {
      for (const KeyDemand& held : belief.keys) {
        if (held.key != key) continue;
        // The node believes in a grant that is not portable, too.
        const auto same = std::ranges::find(beliefs, token, &BeliefSpan::token);
        if (same != beliefs.end()) {
          same->until = std::max(same->until, belief.until);
          continue;
        }
        beliefs.push_back(
            {belief.who, token, belief.until, held.demand, belief.holding});
      }
    }
  }
}

}  // namespace

Complaint CheckSole(const Evidence& evidence, const World& world,
                    ClusterId cluster, const std::string& key) {
  if (!evidence.options.clocks_in_bound) return std::nullopt;
  std::vector<BeliefSpan> beliefs;
  for (const auto& [host, process] : evidence.processes) {
    const bool is_apart =
        evidence.options.clusters_apart && process.cluster != cluster;
    if (is_apart) continue;
    for (const auto& [request, held] : process.callers.beliefs().held()) {
      const Demand* const demand = held.FindDemand(key);
      if (demand == nullptr || held.is_portable) continue;
      beliefs.push_back({HostName(host), held.token,
                         RealTimeOf(world, host, held.until), *demand,
                         held.holding});
    }
  }
  AddHolderBeliefs(evidence, cluster, key, beliefs);
  return CheckSoleBelief(key, world.now(), beliefs);
}

RealInstant RealTimeOf(const World& world, HostId host, FastInstant until) {
  return world.clock(host).fast.When(until.nanoseconds());
}

void CheckHolderBelief(Evidence& evidence, const World& world, HostId host,
                       const HolderBelief& belief) {
  auto& holders = evidence.clusters.at(belief.cluster).holders;
  if (belief.until <= world.now()) {
    holders.erase(belief.token);
    return;
  }
  if (!holders.insert_or_assign(belief.token, belief).second) return;
  ++evidence.counters.portable.beliefs;
  for (const KeyDemand& held : belief.keys) {
    Complaint complaint = CheckSole(evidence, world, belief.cluster, held.key);
    if (complaint.has_value())
      evidence.Complain(world, host, *std::move(complaint));
  }
}

void CheckAgentPromise(Evidence& evidence, const World& world, HostId host,
                       ClusterId granted_in, const std::string& key,
                       FencingToken token, FastInstant end) {
  const auto found = evidence.clusters.find(granted_in);
  const RealInstant until = RealTimeOf(world, host, end);
  if (!evidence.options.clocks_in_bound || found == evidence.clusters.end() ||
      until <= world.now()) {
    return;
  }
  ClusterRecord& cluster = found->second;
  Complaint complaint =
      Either(cluster.leases.CheckPromise(key, token, until),
             cluster.leases.CheckQuarantine(
                 key, until, cluster.configurations.last().session_ttl_max,
                 cluster.time.last_stamped()));
  complaint = Either(std::move(complaint),
                     cluster.promises.ObservePromise(key, token, until));
  if (complaint.has_value())
    evidence.Complain(world, host, *std::move(complaint));
}

}  // namespace cachalot::sim
