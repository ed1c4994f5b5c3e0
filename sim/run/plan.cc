#include "sim/run/plan.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/command.h"
#include "engine/types/options.h"
#include "sim/calm/calm_trial.h"
#include "sim/clients/resource.h"
#include "sim/run/draw_options.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/clock.h"

namespace cachalot::sim {
namespace {

constexpr uint64_t kHostsMax = 9;
// No machine has this number.
constexpr HostId kUnusedHost = HostId(99);

// The first machine founds the cluster and the others join it through their
// seeds; or all found it together.
void DrawHosts(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-machines");
  uint64_t count =
      chance.Pick(std::vector<uint64_t>{3, 3, 3, 5, 5, 4, 2, 1, 6, 7, 8, 9});
  uint64_t latecomers = chance.Happens(Rate::Percent(30))
                            ? chance.Between(uint64_t{1}, uint64_t{2})
                            : 0;
  if (plan.only_leaves) {
    count = Chance(choices, "plan-leaves").Between(uint64_t{1}, uint64_t{3});
    // A single machine cannot leave: nobody would stay.
    if (count == 1) latecomers = std::max<uint64_t>(latecomers, 1);
  }
  const bool knows_dead_seed = chance.Happens(Rate::Percent(15));
  bool names_conflict = chance.Happens(Rate::Percent(10));
  const bool keeps_disks = chance.Happens(Rate::Percent(50));
  // A machine that founds alone is told to once; its disk may be lost.
  const bool founds_together = chance.Happens(Rate::Percent(30)) && count > 1;
  const bool knows_all_seeds = chance.Happens(Rate::Percent(70));
  // Founders are known by their names.
  if (founds_together) names_conflict = false;
  Chance memories(choices, "plan-memory");
  const bool keeps_memory = keeps_disks || memories.Happens(Rate::Percent(60));
  // With a memory a founder knows by itself that it is the first start.
  const bool is_first_start =
      !founds_together ||
      (!keeps_memory && memories.Happens(Rate::Percent(50)));
  Chance lengths(choices, "plan-sessions");
  const bool sessions_differ = lengths.Happens(Rate::Percent(25));
  HostOptions common;
  common.node.membership = DrawMembership(Chance(choices, "plan-membership"));
  common.node.consensus = DrawConsensus(Chance(choices, "plan-consensus"));
  common.node.consensus.portions =
      DrawPortions(Chance(choices, "plan-portions"));
  common.node.lease = DrawLease(Chance(choices, "plan-lease"));
  Chance losses(choices, "plan-losses");
  if (losses.Happens(Rate::Percent(25))) {
    common.node.lease.losses_per_step =
        static_cast<uint32_t>(losses.Pick(std::vector<uint64_t>{1, 2}));
  }
  common.node.birth_delay =
      chance.Between(absl::Milliseconds(10), absl::Seconds(1));
  common.keeps_disk = keeps_disks;
  common.node.keeps_log = keeps_disks;
  common.writes_bytes =
      keeps_disks && Chance(choices, "plan-bytes").Happens(Rate::Percent(30));
  if (common.writes_bytes &&
      Chance(choices, "plan-rot").Happens(Rate::Percent(30))) {
    common.rot = Rate::Percent(30);
  }
  common.keeps_memory = keeps_memory;
  if (keeps_disks) {
    common.save_delay = {
        absl::Microseconds(20),
        chance.Between(absl::Microseconds(50), absl::Milliseconds(10)),
        DrawRate(chance, Rate::Percent(2)), absl::Milliseconds(100)};
    // Each save takes about as long as an election, or longer.
    Chance slowness(choices, "plan-slow-disks");
    if (slowness.Happens(Rate::Percent(10))) {
      common.save_delay.max =
          slowness.Between(absl::Milliseconds(50), absl::Milliseconds(600));
      common.save_delay.min = common.save_delay.max / 2;
    }
  }
  const bool has_certificates =
      Chance(choices, "plan-certificates").Happens(Rate::Percent(30));
  for (uint64_t i = 1; i <= std::min(count + latecomers, kHostsMax); ++i) {
    HostOptions host = common;
    host.clock =
        DrawClock(Chance(choices, "plan-clock", i),
                  common.node.lease.rate_bound_ppm, plan.judge.clocks_in_bound);
    if (sessions_differ) {
      host.node.lease.session_ttl =
          lengths.Between(absl::Seconds(1), absl::Seconds(20));
    }
    if (knows_dead_seed) host.node.seeds.push_back(HostAddress(kUnusedHost));
    if (names_conflict && i == count) host.node.name = HostName(HostId(1));
    // Two with one name have one certificate.
    if (has_certificates) host.node.id_mark = host.node.name.empty() ? i : 1;
    for (uint64_t j = 1; j <= (knows_all_seeds ? count : 1); ++j) {
      if (j != i) host.node.seeds.push_back(HostAddress(HostId(j)));
    }
    if (i > count) {
      plan.latecomers.push_back(HostId(i));
    } else if (founds_together) {
      for (uint64_t j = 1; j <= count; ++j) {
        host.node.founders.push_back(HostName(HostId(j)));
      }
    }
    host.node.bootstrap = is_first_start && (founds_together || i == 1);
    plan.hosts.push_back(std::move(host));
  }
}

// Whether the cluster keeps a majority if one voter loses its state. If not,
// the run would have to be excused after the first such fault.
bool SurvivesOneLoss(const Plan& plan) {
  return plan.hosts.size() >= 3 && plan.hosts[0].node.consensus.voters_max >= 3;
}

NemesisOptions DrawNemesis(const Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-nemesis");
  NemesisOptions options;
  for (uint64_t& weight : options.weights) {
    weight = chance.Happens(Rate::Percent(40)) ? 0 : 1 + chance.Below(10);
  }
  const auto leave_out = [&options](Fault fault) {
    options.weights[static_cast<size_t>(fault)] = 0;
  };
  if (!SurvivesOneLoss(plan)) {
    leave_out(Fault::kWipe);
    leave_out(Fault::kLeave);
    if (!plan.hosts[0].keeps_disk) {
      leave_out(Fault::kCrash);
      leave_out(Fault::kRollingRestart);
    }
  }
  if (plan.only_leaves) {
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
  } else if (plan.only_leaves) {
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
  if (plan.only_leaves) {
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
  if (SurvivesOneLoss(plan) && !plan.only_leaves) plan.nemesis.kicks = kicks;
}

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

void DrawDisaster(Plan& plan, Rate rate, Chance& chance) {
  if (plan.hosts.size() == 1 || !chance.Happens(rate)) return;
  plan.nemesis.disaster =
      chance.Between(absl::ZeroDuration(), absl::Seconds(10));
  // The survivors must not forget the cluster afterwards.
  plan.nemesis.weights[static_cast<size_t>(Fault::kWipe)] = 0;
}

// An administrator must not found a cluster where a machine may do so by
// itself.
void DrawRecovery(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-recovery");
  plan.recovers = chance.Happens(Rate::Percent(50)) && !plan.founds_again &&
                  !plan.only_leaves;
  if (plan.recovers) DrawDisaster(plan, Rate::Percent(15), chance);
  Chance founders(choices, "plan-survivors");
  plan.recovers_by_itself = founders.Happens(Rate::Percent(50)) &&
                            !plan.recovers && !plan.only_leaves &&
                            !plan.hosts[0].node.founders.empty() &&
                            plan.latecomers.empty();
  if (!plan.recovers_by_itself) return;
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
  if (plan.only_leaves) return;
  if (chance.Happens(Rate::Percent(25))) plan.nemesis.full_disks = Rate{8000};
  // An old memory is worse than none (engine/birth/README.md): nobody founds a
  // cluster with it.
  const bool founds =
      plan.founds_again || plan.recovers || plan.recovers_by_itself;
  if (chance.Happens(Rate::Percent(70)) && SurvivesOneLoss(plan) && !founds) {
    plan.nemesis.backups = Rate::Percent(15);
  }
}

// The machines so far become agents, beside applications that come and go.
void DrawWorkers(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-workers");
  const uint64_t agents = plan.hosts.size();
  if (!chance.Happens(Rate::Percent(20)) || agents + 2 > kHostsMax ||
      agents - plan.latecomers.size() < 3 || plan.only_leaves ||
      plan.founds_again || plan.recovers_by_itself ||
      plan.nemesis.disaster.has_value()) {
    return;
  }
  HostOptions worker = plan.hosts.back();
  for (HostOptions& host : plan.hosts) host.node.is_agent = true;
  worker.is_worker = true;
  worker.keeps_disk = worker.node.keeps_log = worker.writes_bytes = false;
  worker.rot = Rate::Never();
  worker.node.name.clear();
  worker.node.founders.clear();
  worker.node.bootstrap = false;
  const uint64_t last = std::min(agents + 2 + chance.Below(3), kHostsMax);
  for (uint64_t i = agents + 1; i <= last; ++i) {
    worker.clock =
        DrawClock(Chance(choices, "plan-clock", i),
                  worker.node.lease.rate_bound_ppm, plan.judge.clocks_in_bound);
    if (worker.node.id_mark != 0) worker.node.id_mark = i;
    const bool declines = chance.Happens(Rate::Percent(30));
    worker.node.vote = declines ? VotePolicy::kNever : VotePolicy::kAuto;
    // Nobody would be left to take the last vote.
    if (declines) plan.ends_by_leaving = false;
    plan.hosts.push_back(worker);
  }
  plan.nemesis.deployments = Rate{
      static_cast<uint32_t>(chance.Between(uint64_t{2000}, uint64_t{20000}))};
}

// The features of release 0.9.0 or 0.9.1.
uint32_t DrawOldFeatures(Chance& chance) {
  return chance.Happens(Rate::Percent(50)) ? 0 : kFeaturesOfRelease091;
}

// A few clusters follow the rules of an older release.
void DrawFeatures(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-features");
  const uint32_t features = chance.Happens(Rate::Percent(10))
                                ? DrawOldFeatures(chance)
                                : kAllFeatures;
  for (HostOptions& host : plan.hosts) host.node.features = features;
  plan.workload.has_features = features != 0;
}

// Some agents run an older release, and the others have a feature that it
// lacks.
void DrawUpgrade(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-upgrade");
  if (!chance.Happens(Rate::Percent(10)) || plan.only_leaves ||
      plan.hosts.back().is_worker) {
    return;
  }
  for (HostOptions& host : plan.hosts) {
    host.node.is_agent = true;
    host.node.features = kAllFeatures;
    host.is_old = chance.Happens(Rate::Percent(50));
    host.old_features = DrawOldFeatures(chance);
  }
  const bool rolls_back =
      plan.hosts[0].keeps_disk && chance.Happens(Rate::Percent(50));
  const absl::Duration soak =
      chance.Between(absl::Milliseconds(1), absl::Seconds(3));
  for (HostOptions& host : plan.hosts) {
    if (!rolls_back) {
      host.node.finalize_after = soak;
      continue;
    }
    host.is_old = true;
    host.old_features = kFeaturesOfRelease0100;
    host.upgrades = HostOptions::Upgrades::kBackAndForth;
  }
  // Once the feature is enabled, an old member cannot take the last vote.
  plan.ends_by_leaving = false;
}

// Streams break all the time, their tails arrive after the next stream has
// begun, and holders write many values in a row.
void DrawReordering(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-reordering");
  if (!chance.Happens(Rate::Percent(8)) || plan.only_leaves) return;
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

// Three groups of machines bootstrap a cluster each, and then all meet at once.
void DrawSplit(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-split");
  const bool is_plain =
      plan.hosts.size() >= Nemesis::kSplitGroups &&
      plan.hosts[0].node.founders.empty() && plan.latecomers.empty() &&
      !plan.only_leaves && !plan.founds_again &&
      !plan.hosts.back().node.is_agent && !plan.hosts.back().is_worker;
  if (!chance.Happens(Rate::Percent(20)) || !is_plain) return;
  plan.nemesis.split = chance.Between(absl::Seconds(1), absl::Seconds(4));
  plan.nemesis.disaster.reset();
  plan.nemesis.backups = Rate::Never();
  plan.recovers = false;
  plan.world.network.datagrams_pass_cuts = false;
  plan.judge.one_birth = false;
  plan.judge.clusters_apart = true;
  for (uint64_t i = 0; i < plan.hosts.size(); ++i) {
    NodeOptions& node = plan.hosts[i].node;
    node.bootstrap = i < Nemesis::kSplitGroups;
    node.seeds.clear();
    for (uint64_t j = 0; j < plan.hosts.size(); ++j) {
      if (j != i) node.seeds.push_back(HostAddress(HostId(j + 1)));
    }
  }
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
      .has_proxy = chance.Happens(Rate::Percent(30)),
      .uses_old_protocol = chance.Happens(Rate::Percent(15))};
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

// In many worlds each process has an agent, with applications as its clients.
// As in io/, a process without a memory promises nothing beyond its session.
void DrawAgents(Plan& plan, ChoiceSource* choices) {
  for (HostOptions& host : plan.hosts) {
    host.node.lease.promise_max = absl::ZeroDuration();
  }
  Chance chance(choices, "plan-agents");
  if (!chance.Happens(Rate::Percent(45))) return;
  plan.agents.has_agents = true;
  plan.has_drill = chance.Happens(Rate::Percent(50));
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
  // Their keys would fill a small table for good.
  if (plan.hosts[0].node.consensus.portions.lock_bytes ==
      Portions().lock_bytes) {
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

// What matters when one cluster follows another.
void DrawSuccessors(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-successors");
  const HostOptions& first = plan.hosts[0];
  const bool is_current =
      absl::c_all_of(plan.hosts, [](const HostOptions& host) {
        return !host.is_old && host.node.features == kAllFeatures;
      });
  plan.rebuilds = chance.Happens(Rate::Percent(40)) && plan.recovers &&
                  is_current && first.keeps_memory;
  plan.has_jobs =
      plan.recovers && is_current && plan.judge.one_birth &&
      plan.judge.clocks_in_bound &&
      first.node.consensus.portions.lock_bytes == Portions().lock_bytes;
  plan.stores_values =
      first.keeps_disk &&
      first.node.consensus.portions.lock_bytes == Portions().lock_bytes;
  if (plan.rebuilds) plan.harm += absl::Seconds(15);
  // A short quarantine lets several clusters grant locks in one run, and
  // options exceed it.
  absl::Duration validity_max = limits::ValidityMax();
  if (chance.Happens(Rate::Percent(plan.recovers ? 85 : 30)))
    validity_max = chance.Between(absl::Seconds(2), absl::Seconds(10));
  plan.recovery += validity_max;
  // A loss that the voters prove needs no wall clock.
  const bool has_wrong_clocks = chance.Happens(Rate::Percent(50)) &&
                                plan.survives_power_failures &&
                                !plan.recovers && !plan.recovers_by_itself &&
                                plan.nemesis.backups == Rate::Never() &&
                                first.rot == Rate::Never() && !plan.only_leaves;
  if (has_wrong_clocks)
    plan.nemesis.weights[static_cast<size_t>(Fault::kWipe)] = 0;
  for (HostOptions& host : plan.hosts) {
    host.node.validity_max = validity_max;
    host.wall_error = chance.Between(absl::ZeroDuration(), absl::Seconds(1));
    if (has_wrong_clocks) host.wall_error.reset();
  }
}

// As in a cluster of more than 21 members.
void DrawMembersWithoutLog(Plan& plan, ChoiceSource* choices) {
  if (plan.hosts.size() < 6 ||
      !Chance(choices, "plan-learners").Happens(Rate::Percent(40)))
    return;
  for (HostOptions& host : plan.hosts) {
    ConsensusOptions& consensus = host.node.consensus;
    consensus.voters_max = std::min(consensus.voters_max, 3);
    consensus.portions.learners = 2;
  }
}

// Ordinary faults outlast a short leave_timeout, so that members have to stay.
void DrawShortDepartures(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-departures");
  if (!chance.Happens(Rate::Percent(30))) return;
  const absl::Duration timeout =
      chance.Between(absl::Milliseconds(100), absl::Seconds(2));
  for (HostOptions& host : plan.hosts) host.node.lease.leave_timeout = timeout;
  plan.ends_by_leaving = false;
}

// Two to four zones; some machines may name none.
void DrawZones(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-zones");
  const bool has_old =
      absl::c_any_of(plan.hosts, [](const auto& host) { return host.is_old; });
  if (!chance.Happens(Rate::Percent(30)) || has_old) return;
  std::vector<std::string> zones = {"a", "b", "c", "d"};
  zones.resize(chance.Pick(std::vector<uint64_t>{3, 3, 2, 4}));
  if (chance.Happens(Rate::Percent(15))) zones.emplace_back();
  const bool has_leader_zone = chance.Happens(Rate::Percent(25));
  if (chance.Happens(Rate::Percent(30))) {
    plan.zone_round_trip =
        chance.Between(absl::Milliseconds(10), absl::Milliseconds(400));
  }
  for (HostOptions& host : plan.hosts) {
    host.node.zone = zones[chance.Below(zones.size())];
    if (has_leader_zone && !host.node.zone.empty()) host.node.leader_zone = "b";
  }
}

// No margin is left to the leases: no slack, and each clock at the end of its
// range that lengthens a validity or shortens a lease.
void DrawClocksAtTheBound(Plan& plan, ChoiceSource* choices) {
  if (!Chance(choices, "plan-bounds").Happens(Rate::Percent(10)) ||
      !plan.judge.clocks_in_bound)
    return;
  const int64_t bound = plan.judge.rate_bound_ppm;
  const auto at_rate = [](const Clock& clock, int64_t ppm) {
    return Clock(clock.At(RealInstant()), ppm);
  };
  for (HostOptions& host : plan.hosts) {
    host.node.lease.slack = absl::ZeroDuration();
    host.clock = {at_rate(host.clock.slow, bound),
                  at_rate(host.clock.fast, -bound)};
  }
  for (ApplicationOptions& application : plan.users.applications)
    application.clock = at_rate(application.clock, -bound);
  plan.nemesis.weights[static_cast<size_t>(Fault::kClockRates)] = 0;
}

std::optional<HostId> DrawVictim(const Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-mortal");
  if (!chance.Happens(Rate::Percent(15))) return std::nullopt;
  return HostId(1 + chance.Below(plan.hosts.size()));
}

}  // namespace

Plan Plan::ForTrial(const WideAreaTrial::Options& trial) {
  Plan plan;
  plan.trial = trial;
  plan.hosts = WideAreaTrial::MakeHosts(trial);
  plan.workload.clients_per_host = 1;
  plan.workload.think = absl::Seconds(3);
  plan.workload.has_features = true;
  plan.judge.one_birth = true;
  return plan;
}

Plan Plan::ForMistakes(const MistakeTrial::Options& mistakes) {
  Plan plan;
  plan.mistakes = mistakes;
  plan.hosts = MistakeTrial::MakeHosts(mistakes);
  plan.world.network.datagrams_pass_cuts = false;
  plan.workload.clients_per_host = 1;
  plan.workload.think = absl::Seconds(2);
  plan.workload.has_features = true;
  plan.judge.clusters_apart = true;
  return plan;
}

Plan Plan::ForCalmTrial(ChoiceSource* choices, CalmWorld world) {
  Chance chance(choices, "plan-calm-hosts");
  Plan plan;
  plan.seed = choices->seed();
  plan.calm = world;
  plan.hosts = DrawCalmHosts(world, chance);
  plan.workload.clients_per_host = 0;
  plan.agents = MakeCalmAgents(world);
  plan.judge.clusters_apart = world == CalmWorld::kMerge;
  plan.judge.one_birth = !plan.judge.clusters_apart;
  return plan;
}

Plan Plan::ForJobTrial(ChoiceSource* choices) {
  Plan plan = ForCalmTrial(choices, CalmWorld::kLocks);
  plan.calm.reset();
  plan.has_job_trial = true;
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
  plan.disaster = disaster;
  plan.hosts.assign(chance.Happens(Rate::Percent(30)) ? 4 : 6, host);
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
    return ForDisaster(choices, static_cast<Disaster>(fate.Below(4)));
  Chance calm(choices, "plan-calm-trial");
  if (calm.Happens(Rate::Percent(15)))
    return ForCalmTrial(choices, DrawCalmWorld(calm));
  if (calm.Happens(Rate::Percent(5))) return ForJobTrial(choices);
  Plan plan;
  plan.seed = choices->seed();
  Chance chance(choices, "plan-run");
  plan.judge.clocks_in_bound = !chance.Happens(Rate::Percent(8));
  plan.world = DrawWorld(choices);
  plan.only_leaves = Chance(choices, "plan-endings").Happens(Rate::Percent(12));
  DrawHosts(plan, choices);
  plan.nemesis = DrawNemesis(plan, choices);
  DrawOrders(plan, choices);
  plan.workload = DrawWorkload(choices);
  plan.workload.rules.leases_hold = plan.judge.clocks_in_bound;
  plan.workload.rules.sessions_end_at_once =
      std::all_of(plan.hosts.begin(), plan.hosts.end(), [](const auto& host) {
        return host.node.consensus.portions.frees_per_entry ==
               Portions().frees_per_entry;
      });
  HostOptions& first = plan.hosts[0];
  plan.founds_again = first.node.founders.empty() &&
                      Chance(choices, "plan-births").Happens(Rate::Percent(8));
  // It has no seeds: the others have to find it.
  if (plan.founds_again) {
    first.node.seeds.clear();
    first.node.is_own_seed = true;
    // One that loses its memory cannot know that it founded before.
    if (first.keeps_memory) {
      plan.nemesis.weights[static_cast<size_t>(Fault::kWipe)] = 0;
    }
  }
  // Processes without any memory may found a second cluster while the first
  // still runs: nobody can know better.
  const bool may_forget = !first.keeps_memory &&
                          (plan.founds_again || !first.node.founders.empty());
  plan.judge.one_birth = !may_forget;
  plan.judge.clusters_apart = may_forget;
  plan.survives_power_failures =
      first.keeps_memory && (plan.founds_again || !first.node.founders.empty());
  Chance power(choices, "plan-power");
  if ((first.keeps_disk || plan.survives_power_failures) && !plan.only_leaves &&
      power.Happens(Rate::Percent(25))) {
    plan.nemesis.power_failure =
        power.Between(absl::ZeroDuration(), absl::Seconds(15));
  }
  DrawRecovery(plan, choices);
  DrawDiskFaults(plan, choices);
  plan.judge.rate_bound_ppm = plan.hosts[0].node.lease.rate_bound_ppm;
  plan.judge.tables_every = chance.Pick(std::vector<uint64_t>{8, 1, 2, 32});
  plan.quiet = chance.Between(absl::Milliseconds(10), absl::Seconds(4));
  plan.harm = chance.Between(absl::Seconds(5), absl::Seconds(25));
  plan.victim = DrawVictim(plan, choices);
  plan.ends_by_leaving =
      plan.only_leaves ||
      Chance(choices, "plan-last-leave").Happens(Rate::Percent(40));
  DrawWorkers(plan, choices);
  DrawFeatures(plan, choices);
  DrawUpgrade(plan, choices);
  DrawReordering(plan, choices);
  DrawRarities(plan, choices);
  DrawSplit(plan, choices);
  DrawAgents(plan, choices);
  DrawSuccessors(plan, choices);
  DrawMembersWithoutLog(plan, choices);
  DrawShortDepartures(plan, choices);
  DrawZones(plan, choices);
  DrawClocksAtTheBound(plan, choices);
  plan.stays_calm = Chance(choices, "plan-calm").Happens(Rate::Percent(20));
  return plan;
}

std::string Plan::Describe() const {
  const NodeOptions& node = hosts[0].node;
  std::string text = absl::StrCat(
      "seed ", seed, ": ", hosts.size(), " machines",
      hosts[0].keeps_disk ? " with disks" : " without disks",
      node.id_mark != 0 ? ", with certificates" : "",
      node.zone.empty() ? "" : ", in zones",
      trial.has_value() ? ", " + trial->Describe() : "",
      mistakes.has_value() ? ", whose operator makes mistakes" : "",
      calm.has_value() ? ", in a calm trial" : "",
      has_job_trial ? ", in a job trial" : "",
      disaster.has_value() ? ", in a disaster" : "",
      latecomers.empty() ? "" : ", some of which join later",
      hosts.back().is_worker ? ", some of which are workers" : "",
      absl::c_any_of(hosts, [](const auto& host) { return host.is_old; })
          ? ", during an upgrade"
          : "",
      founds_again ? ", founding again and again" : "",
      nemesis.split.has_value() ? ", which begin as three clusters" : "",
      nemesis.power_failure.has_value() ? ", whose power fails once" : "",
      nemesis.disaster.has_value() ? ", most of which die for good" : "",
      recovers_by_itself ? ", which found again without an order" : "",
      rebuilds ? ", which an operator rebuilds" : "",
      only_leaves ? ", which leave and never die" : "", ", up to ",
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
