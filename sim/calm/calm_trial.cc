#include "sim/calm/calm_trial.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "engine/types/options.h"
#include "sim/calm/episodes.h"
#include "sim/calm/steps.h"
#include "sim/calm/views.h"

namespace cachalot::sim {
namespace {

// Named founders need not listen for an existing cluster first, unless a blank
// data directory may be a missing volume.
void AwaitBootstrap(Stage& stage) {
  const NodeOptions& first = stage.world().node_options(HostId(1));
  if (first.founders.empty() || first.keeps_log)
    stage.Wait(NodeOptions().birth_delay);
  for (const HostId host : stage.ListHosts()) {
    stage.Await("a new member is ready", absl::Seconds(1), [&] {
      return stage.world().node(host)->client().has_session();
    });
  }
}

std::vector<Episode> DrawEpisodes(CalmWorld world, Chance& chance) {
  std::vector<Episode> episodes = {{"bootstrap", AwaitBootstrap}};
  const auto add = [&](const std::vector<std::vector<Episode>>& lists) {
    std::vector<Episode> all;
    for (const auto& list : lists) all.append_range(list);
    chance.Shuffle(all);
    episodes.append_range(all);
  };
  switch (world) {
    case CalmWorld::kLocks:
      add({ListLockEpisodes(), ListOperatorEpisodes()});
      break;
    case CalmWorld::kAgents:
      episodes.push_back({"shares", ExceedShares});
      add({ListScriptEpisodes(), ListWaitEpisodes(), ListHolderEpisodes(),
           ListSilenceEpisodes()});
      break;
    case CalmWorld::kHolding:
      add({ListHoldingEpisodes(), ListSharingEpisodes()});
      break;
    case CalmWorld::kOutages: {
      const std::vector<Episode> outages = ListOutageEpisodes();
      episodes.push_back(outages.front());
      add({{outages.begin() + 1, outages.end()}, ListDepartureEpisodes()});
      break;
    }
    case CalmWorld::kUpgrade:
      add({ListScriptEpisodes(), ListWaitEpisodes()});
      episodes.push_back({"upgrade", UpgradeTheMembers});
      break;
    case CalmWorld::kRecovery:
      episodes.push_back({"recovery", RecoverByOrder});
      break;
    case CalmWorld::kMerge:
      episodes.push_back({"merge", MergeASecondCluster});
      break;
    case CalmWorld::kFounders:
      episodes.push_back({"founders", RestartTheFounders});
      break;
  }
  return episodes;
}

}  // namespace

CalmWorld DrawCalmWorld(Chance& chance) {
  return static_cast<CalmWorld>(chance.PickWeighted({3, 2, 2, 2, 2, 2, 2, 2}));
}

std::vector<HostOptions> DrawCalmHosts(CalmWorld world, Chance& chance) {
  const bool is_for_clients = world == CalmWorld::kAgents ||
                              world == CalmWorld::kUpgrade ||
                              world == CalmWorld::kHolding;
  const uint64_t count =
      is_for_clients ? 3 + chance.Below(2)
                     : chance.Pick(std::vector<uint64_t>{3, 3, 4, 5, 6});
  const bool has_disks =
      chance.Happens(Rate::Percent(50)) || world == CalmWorld::kUpgrade;
  const bool has_zones = chance.Happens(Rate::Percent(30));
  const bool only_alarms =
      world == CalmWorld::kMerge && chance.Happens(Rate::Percent(25));
  std::vector<HostOptions> hosts;
  for (const HostId id : HostRange(count)) {
    HostOptions& host = hosts.emplace_back();
    host.keeps_memory = host.node.is_agent = true;
    host.keeps_disk = host.node.keeps_log = has_disks;
    if (has_disks)
      host.save_delay = {absl::Microseconds(100), absl::Microseconds(500)};
    if (has_zones) host.node.zone = absl::StrCat("zone-", id.value() % 3);
    if (only_alarms) host.node.on_split = OnSplit::kAlarm;
    host.node.bootstrap = id == HostId(1) && world != CalmWorld::kFounders;
    for (const HostId other : HostRange(count)) {
      if (other != id) host.node.seeds.push_back(HostAddress(other));
    }
    if (world == CalmWorld::kFounders && id <= HostId(3))
      host.node.founders = {"n1", "n2", "n3"};
  }
  return hosts;
}

ClientWorldOptions MakeCalmAgents(CalmWorld world) {
  ClientWorldOptions options = {
      .has_agents = true,
      .latency = {absl::Microseconds(20), absl::Microseconds(200)}};
  if (world == CalmWorld::kAgents) {
    options.limits = {.remote_connections = 16,
                      .acquires = 16,
                      .locks = 32,
                      .watches = 16,
                      .upkeep = 16,
                      .reads = 16,
                      .upkeep_open = 8,
                      .reads_open = 8,
                      .locks_per_owner = 8};
  }
  // Smaller than the number of locks in an episode of holding_episodes.cc.
  if (world == CalmWorld::kHolding) {
    options.limits = {.upkeep_open = 4,
                      .reads_open = 2,
                      .locks_per_owner = 6,
                      .grants_per_turn = 2,
                      .attached_per_read = 2};
  }
  return options;
}

void CalmTrial::Start(Simulation& /*simulation*/) {
  uint64_t processes = 0;
  for (const Episode& episode : DrawEpisodes(subject_, chance())) {
    if (has_failed()) return;
    BeginEpisode(episode.name);
    episode.run(*this);
    EndEpisode();
    if (processes != judge().counters().processes) AwaitSettledVotes(*this);
    processes = judge().counters().processes;
    AwaitNone("every view is true", absl::Seconds(2), FindFalseView);
    AwaitNone("nothing is left", absl::Milliseconds(250), FindResidue);
    for (const HostId host : ListHosts()) {
      DemandCount("grants left at an agent",
                  clients().custodian(host).grant_count(), 0, 0);
    }
  }
}

}  // namespace cachalot::sim
