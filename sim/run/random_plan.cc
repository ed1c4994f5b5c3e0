#include "sim/run/random_plan.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/options.h"
#include "sim/run/draw_clients.h"
#include "sim/run/draw_cluster.h"
#include "sim/run/draw_faults.h"
#include "sim/run/draw_options.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

Plan DrawRandomPlan(ChoiceSource* choices) {
  Plan plan;
  plan.seed = choices->seed();
  Chance chance(choices, "plan-run");
  plan.judge.clocks_in_bound = !chance.Happens(Rate::Percent(8));
  plan.world = DrawWorld(choices);
  plan.nemesis.leaves_freely =
      Chance(choices, "plan-endings").Happens(Rate::Percent(12));
  DrawHosts(plan, choices);
  plan.nemesis = DrawNemesis(plan, choices);
  DrawOrders(plan, choices);
  plan.workload = DrawWorkload(choices);
  plan.workload.rules.leases_hold = plan.judge.clocks_in_bound;
  plan.workload.rules.sessions_end_at_once =
      std::ranges::all_of(plan.hosts, [](const auto& host) {
        return host.node.consensus.portions.frees_per_entry ==
               Portions().frees_per_entry;
      });
  DrawFounding(plan, choices);
  DrawPowerFailure(plan, choices);
  DrawRecovery(plan, choices);
  DrawDiskFaults(plan, choices);
  plan.judge.rate_bound_ppm = plan.hosts[0].node.lease.rate_bound_ppm;
  plan.judge.tables_every = chance.Pick(std::vector<uint64_t>{8, 1, 2, 32});
  plan.quiet = chance.Between(absl::Milliseconds(10), absl::Seconds(4));
  plan.harm = chance.Between(absl::Seconds(5), absl::Seconds(25));
  plan.liveness.victim = DrawVictim(plan, choices);
  plan.liveness.ends_by_leaving =
      plan.only_leaves() ||
      Chance(choices, "plan-last-leave").Happens(Rate::Percent(40));
  DrawWorkers(plan, choices);
  plan.workload.mixes_permits = true;
  DrawUpgrade(plan, choices);
  DrawReordering(plan, choices);
  DrawRarities(plan, choices);
  DrawSplit(plan, choices);
  DrawAgents(plan, choices);
  DrawSuccessors(plan, choices);
  DrawDefaultDirectories(plan, choices);
  DrawMembersWithoutLog(plan, choices);
  DrawShortDepartures(plan, choices);
  DrawZones(plan, choices);
  DrawClocksAtTheBound(plan, choices);
  plan.liveness.stays_calm =
      Chance(choices, "plan-calm").Happens(Rate::Percent(20));
  return plan;
}

}  // namespace cachalot::sim
