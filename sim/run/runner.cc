#include "sim/run/runner.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/run/parts.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kTickInterval = absl::Milliseconds(500);

void RunFaults(Simulation& simulation, Workload& faults, RealInstant end) {
  World& world = simulation.world();
  while (!simulation.has_failed() && world.now() < end) {
    simulation.RunUntil(std::min(end, world.now() + kTickInterval), &faults);
    for (Workload* workload : simulation.workloads()) {
      if (!simulation.has_failed()) workload->Tick(world);
    }
  }
  if (!simulation.has_failed()) faults.Stop(world);
}

// The phases of sim/clients/workload.h.
void RunPhases(const Plan& plan, Simulation& simulation, Workload* faults) {
  World& world = simulation.world();
  const std::vector<Workload*>& workloads = simulation.workloads();
  for (const HostId host : world.hosts()) {
    if (!absl::c_linear_search(plan.latecomers, host)) world.Start(host);
  }
  for (Workload* workload : workloads) {
    if (!simulation.has_failed()) workload->Start(simulation);
  }
  if (faults != nullptr)
    RunFaults(simulation, *faults, RealInstant() + plan.quiet + plan.harm);
  for (Workload* workload : workloads) {
    if (!simulation.has_failed()) workload->Stop(world);
  }
  simulation.set_subject("a healed world");
  for (Workload* workload : workloads) {
    if (!simulation.has_failed() && simulation.excuse().empty())
      workload->CheckLiveness(simulation);
  }
  for (Workload* workload : workloads) workload->Finish(world);
  for (const Workload* workload : workloads) {
    if (!simulation.has_failed()) simulation.Complain(workload->Check());
  }
}

}  // namespace

RunResult RunPlan(const Plan& plan, ChoiceSource* choices,
                  const RunOptions& options) {
  World world(plan.world, choices, options.trace);
  for (const HostOptions& host : plan.hosts) world.AddHost(host);
  Judge judge(plan.judge);
  Simulation simulation(&world, &judge);
  Parts parts(plan, choices, &simulation);
  for (Watcher* watcher : options.watchers)
    world.AddWatcher(watcher, /*listens=*/true);

  RunPhases(plan, simulation, parts.faults());

  RunResult result;
  result.seed = plan.seed;
  if (simulation.has_failed()) result.violation = judge.violations().front();
  result.excuse = simulation.excuse();
  result.steps = world.steps();
  result.simulated = world.now() - RealInstant();
  result.hash = world.hash();
  result.network = world.network().counters();
  result.faults = world.fault_counts();
  parts.Report(result);
  if (choices->records()) result.choices = choices->TakeLog();
  return result;
}

RunResult RunChoices(ChoiceSource* choices, const RunOptions& options) {
  Plan plan = Plan::Draw(choices);
  plan.harm = std::min(plan.harm, options.harm_max);
  plan.recovery = std::min(plan.recovery, options.recovery_max);
  return RunPlan(plan, choices, options);
}

RunResult RunSeed(uint64_t seed, const RunOptions& options) {
  ChoiceSource choices(seed, options.records);
  choices.Suppress(options.suppressed_streams);
  return RunChoices(&choices, options);
}

}  // namespace cachalot::sim
