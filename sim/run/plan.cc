#include "sim/run/plan.h"

#include <algorithm>
#include <cstddef>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/overloaded.h"
#include "sim/run/random_plan.h"
#include "sim/world/chance.h"
#include "sim/world/fault.h"

namespace cachalot::sim {
namespace {

std::string DescribeTrial(const Trial& trial) {
  using Text = std::string;
  return std::visit(
      Overloaded{[](std::monostate) { return Text(); },
                 [](const WideAreaTrial::Options& wide) {
                   return ", " + wide.Describe();
                 },
                 [](const MistakeTrial::Options&) {
                   return Text(", whose operator makes mistakes");
                 },
                 [](CalmWorld) { return Text(", in a calm trial"); },
                 [](JobTrial::Options) { return Text(", in a job trial"); },
                 [](JobEpisodes::Options) { return Text(", in job episodes"); },
                 [](Disaster) { return Text(", in a disaster"); }},
      trial);
}

}  // namespace

Plan Plan::ForTrial(const WideAreaTrial::Options& trial) {
  Plan plan;
  plan.trial = trial;
  plan.hosts = WideAreaTrial::MakeHosts(trial);
  plan.workload.clients_per_host = 1;
  plan.workload.think = absl::Seconds(3);
  plan.workload.mixes_permits = true;
  plan.judge.one_birth = true;
  return plan;
}

Plan Plan::ForMistakes(const MistakeTrial::Options& mistakes) {
  Plan plan;
  plan.trial = mistakes;
  plan.hosts = MistakeTrial::MakeHosts(mistakes);
  plan.agents.has_agents = true;
  plan.world.network.datagrams_pass_cuts = false;
  plan.workload.clients_per_host = 1;
  plan.workload.think = absl::Seconds(2);
  plan.workload.mixes_permits = true;
  plan.judge.clusters_apart = true;
  return plan;
}

Plan Plan::ForCalmTrial(ChoiceSource* choices, CalmWorld world) {
  Chance chance(choices, "plan-calm-hosts");
  Plan plan;
  plan.seed = choices->seed();
  plan.trial = world;
  plan.hosts = DrawCalmHosts(world, chance);
  plan.workload.clients_per_host = 0;
  plan.agents = MakeCalmAgents(world);
  plan.judge.clusters_apart = world == CalmWorld::kMerge;
  plan.judge.one_birth = !plan.judge.clusters_apart;
  return plan;
}

Plan Plan::ForJobTrial(ChoiceSource* choices) {
  Plan plan = ForCalmTrial(choices, CalmWorld::kLocks);
  plan.trial = JobTrial::Options();
  return plan;
}

Plan Plan::ForJobEpisodes(ChoiceSource* choices) {
  Plan plan = ForCalmTrial(choices, CalmWorld::kHolding);
  plan.agents.limits = {};
  plan.trial = JobEpisodes::Options();
  return plan;
}

Plan Plan::ForDisaster(ChoiceSource* choices, Disaster disaster) {
  Chance chance(choices, "plan-disaster-hosts");
  HostOptions host = {
      .save_delay = {absl::Milliseconds(1), absl::Milliseconds(20)},
      .keeps_disk = true,
      .keeps_memory = true};
  host.node.keeps_log = host.node.is_agent = true;
  if (disaster == Disaster::kLostMachinesReturn) {
    host.node.on_split = chance.Pick(
        std::vector{OnSplit::kProtect, OnSplit::kMerge, OnSplit::kAlarm});
  }
  Plan plan;
  plan.seed = choices->seed();
  plan.trial = disaster;
  plan.hosts.assign(chance.Happens(Rate::Percent(30)) ? 4 : 6, host);
  // The trial starts them.
  for (const HostId id : HostRange(plan.hosts.size()))
    plan.latecomers.push_back(id);
  plan.world.network.datagrams_pass_cuts = false;
  return plan;
}

Plan Plan::Draw(ChoiceSource* choices) {
  if (Chance wide(choices, "plan-wide-area"); wide.Happens(Rate::Percent(3))) {
    Plan plan = ForTrial(WideAreaTrial::Draw(wide));
    plan.seed = choices->seed();
    return plan;
  }
  if (Chance slips(choices, "plan-mistakes"); slips.Happens(Rate::Percent(4))) {
    Plan plan = ForMistakes(MistakeTrial::Draw(slips));
    plan.seed = choices->seed();
    return plan;
  }
  if (Chance fate(choices, "plan-disaster"); fate.Happens(Rate::Percent(4)))
    return ForDisaster(choices, static_cast<Disaster>(fate.Below(5)));
  Chance calm(choices, "plan-calm-trial");
  if (calm.Happens(Rate::Percent(15)))
    return ForCalmTrial(choices, DrawCalmWorld(calm));
  if (calm.Happens(Rate::Percent(5))) return ForJobTrial(choices);
  if (calm.Happens(Rate::Percent(4))) return ForJobEpisodes(choices);
  return DrawRandomPlan(choices);
}

bool Plan::is_current() const {
  return std::ranges::none_of(hosts, &HostOptions::is_old);
}

std::string Plan::Describe() const {
  const NodeOptions& node = hosts[0].node;
  std::string text = absl::StrCat(
      "seed ", seed, ": ", hosts.size(), " machines",
      hosts[0].keeps_disk ? " with disks" : " without disks",
      node.id_mark != 0 ? ", with certificates" : "",
      node.zone.empty() ? "" : ", in zones", DescribeTrial(trial),
      latecomers.empty() ? "" : ", some of which join later",
      hosts.back().is_worker ? ", some of which are workers" : "",
      absl::c_any_of(hosts, [](const auto& host) { return host.is_old; })
          ? ", during an upgrade"
          : "",
      founds_again() ? ", founding again and again" : "",
      nemesis.split.has_value() ? ", which begin as three clusters" : "",
      nemesis.power_failure.has_value() ? ", whose power fails once" : "",
      nemesis.disaster.has_value() ? ", most of which die for good" : "",
      recovers_by_itself() ? ", which found again without an order" : "",
      operations.rebuilds ? ", which an operator rebuilds" : "",
      only_leaves() ? ", which leave and never die" : "", ", up to ",
      node.consensus.voters_max, " voters, heartbeat ",
      absl::FormatDuration(node.consensus.heartbeat_interval), ", election ",
      absl::FormatDuration(node.consensus.election_timeout), ", session ",
      absl::FormatDuration(node.lease.session_ttl), ", rate bound ",
      node.lease.rate_bound_ppm, " ppm",
      judge.clocks_in_bound ? "" : " (which clocks do not keep)", "; delay ",
      absl::FormatDuration(world.network.delay.min), "..",
      absl::FormatDuration(world.network.delay.max), ", loss ",
      world.network.loss.ppm, " ppm; ", workload.clients_per_host,
      " clients each, ", workload.keys, " keys",
      workload.shares == Rate::Never() ? "" : ", which they share",
      workload.extras == Rate::Never() ? "" : ", with extras",
      !agents.has_agents
          ? ""
          : absl::StrCat("; ", users.applications.size(),
                         " clients of agents, promises of ",
                         absl::FormatDuration(node.lease.promise_max)),
      "; faults:");
  for (size_t i = 0; i < kNemesisFaultCount; ++i) {
    if (nemesis.weights[i] == 0) continue;
    absl::StrAppend(&text, " ", FaultName(static_cast<Fault>(i)), "=",
                    nemesis.weights[i]);
  }
  if (nemesis.transfers != Rate::Never() || nemesis.kicks != Rate::Never()) {
    absl::StrAppend(&text, "; orders: ", FaultName(Fault::kTransfer), "=",
                    nemesis.transfers.ppm, " ", FaultName(Fault::kKick), "=",
                    nemesis.kicks.ppm, " ppm");
  }
  return text;
}

}  // namespace cachalot::sim
