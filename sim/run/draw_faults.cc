#include "sim/run/draw_faults.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/limits.h"
#include "engine/types/options.h"
#include "sim/faults/link_faults.h"
#include "sim/run/draw_options.h"
#include "sim/world/chance.h"
#include "sim/world/fault.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

// Whether the cluster keeps a majority if one voter loses its state. If not,
// the run would have to be excused after the first such fault.
bool SurvivesOneLoss(const Plan& plan) {
  return plan.hosts.size() >= 3 && plan.hosts[0].node.consensus.voters_max >= 3;
}

void DrawDisaster(Plan& plan, Rate rate, Chance& chance) {
  if (plan.hosts.size() == 1 || !chance.Happens(rate)) return;
  plan.nemesis.disaster =
      chance.Between(absl::ZeroDuration(), absl::Seconds(10));
  // The survivors must not forget the cluster afterwards.
  plan.nemesis.weights[static_cast<size_t>(Fault::kWipe)] = 0;
}

}  // namespace

NemesisOptions DrawNemesis(const Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-nemesis");
  NemesisOptions options;
  for (uint64_t& weight : options.weights) {
    weight = chance.Happens(Rate::Percent(40)) ? 0 : 1 + chance.Below(10);
  }
  const auto leave_out = [&options](Fault fault) {
    options.weights[std::to_underlying(fault)] = 0;
  };
  if (!SurvivesOneLoss(plan)) {
    leave_out(Fault::kWipe);
    leave_out(Fault::kLeave);
    if (!plan.hosts[0].keeps_disk) {
      leave_out(Fault::kCrash);
      leave_out(Fault::kRollingRestart);
    }
  }
  if (plan.only_leaves()) {
    for (const Fault fault :
         {Fault::kCrash, Fault::kCrashInSave, Fault::kFailedSave, Fault::kWipe,
          Fault::kRollingRestart}) {
      leave_out(fault);
    }
    options.weights[static_cast<size_t>(Fault::kLeave)] = 10;
    options.leaves_freely = true;
  }
  if (plan.latecomers.empty()) {
    leave_out(Fault::kJoin);
  } else if (plan.only_leaves()) {
    options.weights[static_cast<size_t>(Fault::kJoin)] = 10;
  }
  options.fault_interval =
      chance.Between(absl::Milliseconds(150), absl::Seconds(2));
  options.partition.max =
      chance.Between(absl::Milliseconds(100), absl::Seconds(8));
  options.downtime.max =
      chance.Between(absl::Milliseconds(50), absl::Seconds(6));
  options.pause.max = chance.Between(absl::Milliseconds(50), absl::Seconds(6));
  options.down_max = std::max<uint64_t>(1, (plan.hosts.size() - 1) / 2);
  const ConsensusOptions& consensus = plan.hosts[0].node.consensus;
  if (plan.only_leaves()) {
    options.downtime.max = std::min(options.downtime.max, absl::Seconds(2));
  }
  options.state_loss_interval =
      consensus.replace_disk_voter_after + consensus.promote_after +
      options.downtime.max + chance.Between(absl::Seconds(1), absl::Seconds(6));
  options.slow_clocks_jump = !plan.judge.clocks_in_bound;
  const int64_t bound = plan.judge.clocks_in_bound
                            ? plan.hosts[0].node.lease.rate_bound_ppm
                            : kOutOfBoundPpm;
  options.slow_ppm_min = -DrawErrorLimit(chance, bound);
  options.slow_ppm_max = bound;
  options.fast_ppm_min = -bound;
  options.fast_ppm_max = DrawErrorLimit(chance, bound);
  if (chance.Happens(Rate::Percent(30))) options.ambushes = Rate::Percent(80);
  return options;
}

// In one world of four administrators give orders: some each minute.
void DrawOrders(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-orders");
  if (!chance.Happens(Rate::Percent(25))) return;
  plan.nemesis.transfers =
      Rate{static_cast<uint32_t>(chance.Between(uint64_t{0}, uint64_t{40000}))};
  const Rate kicks =
      Rate{static_cast<uint32_t>(chance.Between(uint64_t{0}, uint64_t{10000}))};
  // In the other worlds machines are lost by leaving alone, or never.
  if (SurvivesOneLoss(plan) && !plan.only_leaves()) plan.nemesis.kicks = kicks;
}

void DrawPowerFailure(Plan& plan, ChoiceSource* choices) {
  Chance power(choices, "plan-power");
  if ((plan.hosts[0].keeps_disk || plan.survives_power_failures()) &&
      !plan.only_leaves() && power.Happens(Rate::Percent(25))) {
    plan.nemesis.power_failure =
        power.Between(absl::ZeroDuration(), absl::Seconds(15));
  }
}

// An administrator must not found a cluster where a machine may do so by
// itself.
void DrawRecovery(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-recovery");
  plan.operations.recovers = chance.Happens(Rate::Percent(50)) &&
                             !plan.founds_again() && !plan.only_leaves();
  if (plan.operations.recovers) DrawDisaster(plan, Rate::Percent(15), chance);
  Chance founders(choices, "plan-survivors");
  const bool by_itself = founders.Happens(Rate::Percent(50)) &&
                         !plan.operations.recovers && !plan.only_leaves() &&
                         !plan.hosts[0].node.founders.empty() &&
                         plan.latecomers.empty();
  if (!by_itself) return;
  DrawDisaster(plan, Rate::Percent(50), founders);
  plan.judge.one_birth = false;
  plan.judge.clusters_apart = true;
  // No shorter than what the judge asks for before a cluster is given up.
  const absl::Duration delay =
      founders.Between(absl::Seconds(10), absl::Seconds(15));
  plan.recovery = absl::Seconds(120);
  for (HostOptions& host : plan.hosts) {
    host.node.on_majority_loss = OnMajorityLoss::kRecover;
    host.node.recovery_delay = delay;
  }
}

void DrawDiskFaults(Plan& plan, ChoiceSource* choices) {
  if (!plan.hosts[0].keeps_disk) return;
  Chance chance(choices, "plan-disks");
  const uint64_t speed =
      chance.Pick(std::vector<uint64_t>{0, 100'000'000, 1'000'000});
  for (HostOptions& host : plan.hosts) host.save_bytes_per_second = speed;
  if (plan.only_leaves()) return;
  if (chance.Happens(Rate::Percent(25))) plan.nemesis.full_disks = Rate{8000};
  // An old memory is worse than none (engine/birth/README.md): nobody founds a
  // cluster with it.
  const bool founds = plan.founds_again() || plan.operations.recovers ||
                      plan.recovers_by_itself();
  if (chance.Happens(Rate::Percent(70)) && SurvivesOneLoss(plan) && !founds) {
    plan.nemesis.backups = Rate::Percent(15);
  }
}

// Streams break all the time, their tails arrive after the next stream has
// begun, and holders write many values in a row.
void DrawReordering(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-reordering");
  if (!chance.Happens(Rate::Percent(8)) || plan.only_leaves()) return;
  NetworkOptions& network = plan.world.network;
  network.reset = Rate{
      static_cast<uint32_t>(chance.Between(uint64_t{2000}, uint64_t{30000}))};
  network.frame_corruption = network.reset;
  network.straggling = Rate::Percent(100);
  network.straggle_max = absl::Milliseconds(100);
  plan.workload.extras = Rate::Percent(40);
  plan.workload.renews = Rate::Percent(70);
  plan.workload.more_writes = 1 + chance.Below(6);
}

// Three groups of machines bootstrap a cluster each, and then all meet at once.
void DrawSplit(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-split");
  const bool is_plain =
      plan.hosts.size() >= faults::kSplitGroups &&
      plan.hosts[0].node.founders.empty() && plan.latecomers.empty() &&
      !plan.only_leaves() && !plan.founds_again() &&
      !plan.hosts.back().node.is_agent && !plan.hosts.back().is_worker;
  if (!chance.Happens(Rate::Percent(20)) || !is_plain) return;
  plan.nemesis.split = chance.Between(absl::Seconds(1), absl::Seconds(4));
  plan.nemesis.disaster.reset();
  plan.nemesis.backups = Rate::Never();
  plan.operations.recovers = false;
  plan.world.network.datagrams_pass_cuts = false;
  plan.judge.one_birth = false;
  plan.judge.clusters_apart = true;
  for (uint64_t i = 0; i < plan.hosts.size(); ++i) {
    NodeOptions& node = plan.hosts[i].node;
    node.bootstrap = i < faults::kSplitGroups;
    node.seeds.clear();
    for (uint64_t j = 0; j < plan.hosts.size(); ++j) {
      if (j != i) node.seeds.push_back(HostAddress(HostId(j + 1)));
    }
  }
}

// What matters when one cluster follows another.
void DrawSuccessors(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-successors");
  const HostOptions& first = plan.hosts[0];
  plan.operations.rebuilds = chance.Happens(Rate::Percent(40)) &&
                             plan.operations.recovers && plan.is_current() &&
                             first.keeps_memory;
  if (plan.operations.rebuilds) plan.harm += absl::Seconds(15);
  // A short quarantine lets several clusters grant locks in one run, and
  // options exceed it.
  absl::Duration validity_max = limits::ValidityMax();
  if (chance.Happens(Rate::Percent(plan.operations.recovers ? 85 : 30)))
    validity_max = chance.Between(absl::Seconds(2), absl::Seconds(10));
  plan.recovery += validity_max;
  // A loss that the voters prove needs no wall clock.
  const bool has_wrong_clocks =
      chance.Happens(Rate::Percent(50)) && plan.survives_power_failures() &&
      !plan.operations.recovers && !plan.recovers_by_itself() &&
      plan.nemesis.backups == Rate::Never() && first.rot == Rate::Never() &&
      !plan.only_leaves();
  if (has_wrong_clocks)
    plan.nemesis.weights[static_cast<size_t>(Fault::kWipe)] = 0;
  for (HostOptions& host : plan.hosts) {
    host.node.validity_max = validity_max;
    host.wall_error = chance.Between(absl::ZeroDuration(), absl::Seconds(1));
    if (has_wrong_clocks) host.wall_error.reset();
  }
}

std::optional<HostId> DrawVictim(const Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-mortal");
  if (!chance.Happens(Rate::Percent(15))) return std::nullopt;
  return HostId(1 + chance.Below(plan.hosts.size()));
}

}  // namespace cachalot::sim
