#include "sim/run/draw_clients.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/options.h"
#include "sim/agents/application.h"
#include "sim/agents/random_users.h"
#include "sim/clients/resource.h"
#include "sim/run/draw_options.h"
#include "sim/world/chance.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

ResourceOptions DrawResources(ChoiceSource* choices) {
  Chance chance(choices, "plan-resources");
  ResourceOptions options;
  options.uses = Rate::Percent(static_cast<uint32_t>(chance.Below(101)));
  options.travel.max =
      chance.Between(absl::Milliseconds(1), absl::Milliseconds(100));
  options.think.max =
      chance.Between(absl::Milliseconds(1), absl::Milliseconds(500));
  options.think.tail = DrawRate(chance, Rate::Percent(50));
  options.loss = DrawRate(chance, Rate::Percent(10));
  return options;
}

ApplicationOptions DrawApplication(const Plan& plan, ChoiceSource* choices,
                                   uint64_t number) {
  Chance chance(choices, "plan-application", number);
  ApplicationOptions options = {
      .clock = DrawClock(Chance(choices, "plan-application-clock", number),
                         plan.judge.rate_bound_ppm, plan.judge.clocks_in_bound)
                   .fast,
      .role = chance.Happens(Rate::Percent(35)) ? HolderRole::kJob
                                                : HolderRole::kLibrary,
      .has_one_name = chance.Happens(Rate::Percent(20)),
      .has_proxy = chance.Happens(Rate::Percent(30))};
  if (chance.Happens(Rate::Percent(60))) {
    options.stops_within =
        chance.Between(absl::ZeroDuration(), absl::Seconds(20));
  }
  for (const HostId host : HostRange(plan.hosts.size())) {
    options.agents.push_back(host);
  }
  chance.Shuffle(options.agents);
  options.agents.resize(
      std::min<size_t>(options.agents.size(), 1 + chance.Below(4)));
  if (!options.has_one_name && chance.Happens(Rate::Percent(50))) {
    options.home = options.agents.front();
  }
  options.sharing.share_from =
      chance.Pick(std::vector<size_t>{options.sharing.share_from, 1, 1, 2});
  if (chance.Happens(Rate::Percent(50))) {
    options.sharing.attach_max = 1 + chance.Below(2);
    options.sharing.detach_max = 1 + chance.Below(2);
  }
  return options;
}

}  // namespace

WorkloadOptions DrawWorkload(ChoiceSource* choices) {
  Chance chance(choices, "plan-clients");
  WorkloadOptions options;
  options.clients_per_host = 1 + chance.Below(4);
  options.keys = 1 + chance.Below(4);
  options.think =
      chance.Between(absl::Milliseconds(5), absl::Milliseconds(400));
  options.hold = chance.Between(absl::Milliseconds(2), absl::Seconds(1));
  options.ttl.min =
      chance.Between(absl::Milliseconds(100), absl::Milliseconds(900));
  options.ttl.max =
      options.ttl.min + chance.Between(absl::Milliseconds(1), absl::Seconds(8));
  options.wait.max = chance.Between(absl::Milliseconds(20), absl::Seconds(5));
  options.waits = Rate::Percent(static_cast<uint32_t>(chance.Below(101)));
  options.renews = Rate::Percent(static_cast<uint32_t>(chance.Below(70)));
  options.abandons = DrawRate(chance, Rate::Percent(30));
  options.withdraws = DrawRate(chance, Rate::Percent(50));
  options.lists = DrawRate(chance, Rate::Percent(40));
  options.resources = DrawResources(choices);
  // Half of these waits are shorter than a round trip.
  if (Chance(choices, "plan-short-waits").Happens(Rate::Percent(20))) {
    options.wait = {.min = absl::Microseconds(1),
                    .max = absl::Milliseconds(1),
                    .tail = Rate::Percent(50),
                    .tail_max = options.wait.max};
  }
  Chance sharing(choices, "plan-sharing");
  if (sharing.Happens(Rate::Percent(35))) {
    options.shares = Rate::Percent(
        static_cast<uint32_t>(sharing.Between(uint64_t{20}, uint64_t{100})));
  }
  Chance extras(choices, "plan-extras");
  if (extras.Happens(Rate::Percent(35))) {
    options.extras = Rate::Percent(
        static_cast<uint32_t>(extras.Between(uint64_t{15}, uint64_t{60})));
  }
  return options;
}

// Options and requests that few deployments use.
void DrawRarities(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-rarities");
  if (!chance.Happens(Rate::Percent(12))) return;
  plan.workload.rarities = Rate::Percent(30);
  plan.workload.lists = Rate::Percent(20);
  const uint64_t compact_after_bytes =
      chance.Pick(std::vector<uint64_t>{65536, 4096});
  const absl::Duration reap_after =
      chance.Between(absl::Seconds(15), absl::Seconds(30));
  const HostId preferred(1 + chance.Below(plan.hosts.size()));
  for (HostOptions& host : plan.hosts) {
    host.node.consensus.compact_after_bytes = compact_after_bytes;
    host.node.membership.reap_after = reap_after;
  }
  HostOptions& host = plan.hosts[preferred.value() - 1];
  if (!host.is_worker && !host.is_old) host.node.vote = VotePolicy::kPrefer;
}

// In many worlds each process has an agent, with applications as its clients.
// As in io/, a process without a memory promises nothing beyond its session.
void DrawAgents(Plan& plan, ChoiceSource* choices) {
  for (HostOptions& host : plan.hosts) {
    host.node.lease.promise_max = absl::ZeroDuration();
  }
  plan.agents.embedder_name = "the workload";
  Chance chance(choices, "plan-agents");
  if (!chance.Happens(Rate::Percent(45))) return;
  plan.agents.has_agents = true;
  plan.liveness.has_drill = chance.Happens(Rate::Percent(50));
  if (chance.Happens(Rate::Percent(50))) {
    plan.agents.limits = {.acquires = 32,
                          .locks = 32,
                          .upkeep_open = 8,
                          .reads_open = 2,
                          .attached = 8,
                          .grants_per_turn = 1,
                          .attached_per_read = 1};
  }
  const absl::Duration promise_max =
      chance.Between(absl::ZeroDuration(), absl::Seconds(15));
  for (HostOptions& host : plan.hosts) {
    if (!host.keeps_memory) continue;
    host.node.lease.promise_max =
        promise_max * (chance.Happens(Rate::Percent(20)) ? 10 : 1);
  }
  UserOptions& options = plan.users;
  options.pause =
      chance.Between(absl::Milliseconds(15), absl::Milliseconds(150));
  options.ttl.min = chance.Between(absl::Milliseconds(100), absl::Seconds(3));
  options.ttl.max = options.ttl.min +
                    chance.Between(absl::Milliseconds(1), absl::Seconds(20));
  plan.agents.latency.tail = DrawRate(chance, Rate::Percent(10));
  plan.agents.latency.tail_max = absl::Milliseconds(500);
  options.mishaps = DrawRate(chance, Rate::Percent(5));
  options.releases = Rate::Percent(static_cast<uint32_t>(2 + chance.Below(20)));
  options.dies = DrawRate(chance, Rate::Percent(2));
  options.pauses = DrawRate(chance, Rate::Percent(1));
  options.intrudes = DrawRate(chance, Rate::Percent(15));
  options.revokes = DrawRate(chance, Rate::Percent(3));
  if (plan.has_large_table()) {
    options.floods = DrawRate(chance, Rate::Percent(3));
    options.long_leases = Rate::Percent(40);
    plan.agents.has_embedders =
        Chance(choices, "plan-embedders").Happens(Rate::Percent(50));
    options.protocol_users = 3 * Chance(choices, "plan-protocol").Below(2);
  }
  // Sessions end often, and grants outlive them.
  if (chance.Happens(Rate::Percent(60))) {
    options.ttl.min += plan.hosts[0].node.lease.session_ttl;
    options.ttl.max += plan.hosts[0].node.lease.session_ttl;
    for (const Fault fault :
         {Fault::kCrash, Fault::kLeave, Fault::kRollingRestart}) {
      plan.nemesis.weights[static_cast<size_t>(fault)] *= 6;
    }
  }
  for (uint64_t i = 2 + chance.Below(4); i > 0; --i) {
    options.applications.push_back(DrawApplication(plan, choices, i));
  }
}

}  // namespace cachalot::sim
