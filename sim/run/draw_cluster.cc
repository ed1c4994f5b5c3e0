#include "sim/run/draw_cluster.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"
#include "engine/types/features.h"
#include "engine/types/options.h"
#include "sim/agents/application.h"
#include "sim/run/draw_options.h"
#include "sim/world/chance.h"
#include "sim/world/clock.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

constexpr uint64_t kHostsMax = 9;
// No machine has this number.
constexpr HostId kUnusedHost = HostId(99);

}  // namespace

// The first machine founds the cluster and the others join it through their
// seeds; or all found it together.
void DrawHosts(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-machines");
  uint64_t count =
      chance.Pick(std::vector<uint64_t>{3, 3, 3, 5, 5, 4, 2, 1, 6, 7, 8, 9});
  uint64_t latecomers = chance.Happens(Rate::Percent(30))
                            ? chance.Between(uint64_t{1}, uint64_t{2})
                            : 0;
  if (plan.only_leaves()) {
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
  common.node.await_init =
      keeps_disks && Chance(choices, "plan-init").Happens(Rate::Percent(80));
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

void DrawFounding(Plan& plan, ChoiceSource* choices) {
  HostOptions& first = plan.hosts[0];
  const bool founds_again =
      first.node.founders.empty() &&
      Chance(choices, "plan-births").Happens(Rate::Percent(8));
  // It has no seeds: the others have to find it.
  if (founds_again) {
    first.node.seeds.clear();
    first.node.is_own_seed = true;
    // One that loses its memory cannot know that it founded before.
    if (first.keeps_memory) {
      plan.nemesis.weights[static_cast<size_t>(Fault::kWipe)] = 0;
    }
  }
  // Processes without any memory may found a second cluster while the first
  // still runs: nobody can know better.
  const bool may_forget =
      !first.keeps_memory && (founds_again || !first.node.founders.empty());
  plan.judge.one_birth = !may_forget;
  plan.judge.clusters_apart = may_forget;
}

// The machines so far become agents, beside applications that come and go.
void DrawWorkers(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-workers");
  const uint64_t agents = plan.hosts.size();
  if (!chance.Happens(Rate::Percent(20)) || agents + 2 > kHostsMax ||
      agents - plan.latecomers.size() < 3 || plan.only_leaves() ||
      plan.founds_again() || plan.recovers_by_itself() ||
      plan.nemesis.disaster.has_value()) {
    return;
  }
  HostOptions worker = plan.hosts.back();
  for (HostOptions& host : plan.hosts) host.node.is_agent = true;
  worker.is_worker = true;
  worker.keeps_disk = worker.node.keeps_log = worker.node.may_vanish =
      worker.keeps_disk &&
      Chance(choices, "plan-worker-disks").Happens(Rate::Percent(50));
  worker.writes_bytes = false;
  worker.node.await_init = false;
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
    if (declines) plan.liveness.ends_by_leaving = false;
    plan.hosts.push_back(worker);
  }
  plan.nemesis.deployments = Rate{
      static_cast<uint32_t>(chance.Between(uint64_t{2000}, uint64_t{20000}))};
}

// Some agents run an older release, and the others have a feature that it
// lacks.
void DrawUpgrade(Plan& plan, ChoiceSource* choices) {
  Chance chance(choices, "plan-upgrade");
  if (!chance.Happens(Rate::Percent(10)) || plan.only_leaves() ||
      plan.hosts.back().is_worker) {
    return;
  }
  for (HostOptions& host : plan.hosts) {
    host.node.is_agent = true;
    host.node.features = kNextFeatures;
    host.is_old = chance.Happens(Rate::Percent(50));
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
    host.upgrades = HostOptions::Upgrades::kBackAndForth;
  }
  // Once the feature is enabled, an old member cannot take the last vote.
  plan.liveness.ends_by_leaving = false;
}

// Agents that were given no directory option.
void DrawDefaultDirectories(Plan& plan, ChoiceSource* choices) {
  if (!plan.hosts[0].keeps_disk ||
      !Chance(choices, "plan-default-directories").Happens(Rate::Percent(60)))
    return;
  for (HostOptions& host : plan.hosts) {
    if (!host.is_worker) host.node.is_agent = host.node.may_vanish = true;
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
  plan.liveness.ends_by_leaving = false;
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

}  // namespace cachalot::sim
