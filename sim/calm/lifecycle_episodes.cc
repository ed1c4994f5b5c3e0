// Episodes after which the cluster is another one, or has other features.

#include <cstdint>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/types/backup.h"
#include "engine/types/features.h"
#include "engine/types/kept_values.h"
#include "engine/types/limits.h"
#include "sim/calm/episodes.h"
#include "sim/calm/script.h"
#include "sim/calm/steps.h"
#include "sim/calm/views.h"

namespace cachalot::sim {
namespace {

using UpgradeState = UpgradeStatus::State;

constexpr absl::Duration kFinalizeAfter = absl::Seconds(4);
// A founder listens for two seconds, and then there is an election.
constexpr absl::Duration kRebirthMax = absl::Milliseconds(3500);

UpgradeStatus AwaitUpgrade(Stage& stage, HostId host, UpgradeState state,
                           absl::Duration within = kHandoverMax) {
  const auto find = [&] { return stage.world().node(host)->FindUpgrade(); };
  return stage.Await(
             absl::StrCat("the upgrade is in state ", static_cast<int>(state)),
             within, [&] { return find().state == state; })
             ? find()
             : UpgradeStatus();
}

void StopForRestart(Stage& stage, HostId host) {
  stage.world().LeaveNow(host, {.comes_back = true});
  AwaitExit(stage, host);
  stage.Wait(kHandoverMax);
}

// Values that take several entries.
KeptValues StoreLargeValues(Stage& stage) {
  KeptValues values;
  for (const char letter : std::string("abcdef")) {
    values.emplace_back(stage.Key() + letter,
                        std::string(limits::kValueBytesMax, letter));
    StoreValue(stage, values.back().first, values.back().second);
  }
  stage.Wait(kHandoverMax);
  return values;
}

// Demands a quarantine of about a minute, and ends it.
void PassQuarantine(Stage& stage, HostId host, absl::Duration within) {
  stage.Await("a successor has a leader", within,
              [&] { return !stage.ListReports<QuarantineMet>(host).empty(); });
  const Stage::Call call = stage.Submit(
      {host},
      AcquireRequest{stage.Key(), kEpisodeTtl, absl::Milliseconds(1500)});
  stage.DemandText(stage.Expect(call, Outcome::kUnavailable, absl::Seconds(2)),
                   "quarantine");
  stage.Demand(
      stage.ExpectReport<QuarantineMet>(host, "the quarantine").remaining >
          absl::Seconds(8),
      "the quarantine outlasts a session");
  stage.Wait(LeaseOptions().session_ttl);
  stage.Expect(stage.Submit({host}, EndQuarantineRequest()), Outcome::kOk,
               kHandoverMax);
}

void DemandCluster(Stage& stage, ClusterId cluster, bool is_same) {
  for (const HostId host : stage.ListHosts()) {
    stage.Demand(
        (stage.world().node(host)->identity().cluster == cluster) == is_same,
        is_same ? "the cluster continues" : "the cluster has a successor");
  }
}

// Takes these members out, and lets them form a cluster behind a partition.
void SplitOff(Stage& stage, const std::vector<HostId>& guests) {
  World& world = stage.world();
  for (const HostId guest : guests) {
    world.LeaveNow(guest, {});
    if (!AwaitExit(stage, guest)) return;
    world.WipeDisk(guest);
  }
  stage.Wait(absl::Seconds(1));
  for (const HostId host : stage.ListHosts()) {
    for (const HostId guest : guests) CutLink(world, host, guest);
  }
  world.node_options(guests[0]).bootstrap = true;
  world.BootstrapAgain(guests[0]);
  for (const HostId guest : guests) world.Start(guest);
  stage.Wait(kRebirthMax);
}

}  // namespace

void UpgradeTheMembers(Stage& stage) {
  World& world = stage.world();
  const std::vector<HostId> hosts = stage.ListHosts();
  const Caller admin = {hosts[0]};
  StoreValue(stage, kUpgradeHoldKey, "held");
  for (const HostId host : hosts) {
    const Answer refusal = stage.Ask(
        admin, FinalizeUpgradeRequest{kNextFeatures}, Outcome::kRefused);
    stage.DemandText(refusal, "older release");
    StopForRestart(stage, host);
    world.node_options(host).features = kNextFeatures;
    world.node_options(host).finalize_after = kFinalizeAfter;
    Rejoin(stage, host);
    stage.Wait(absl::Seconds(1));
    if (host == hosts.back()) break;
    const UpgradeStatus status =
        AwaitUpgrade(stage, admin.host, UpgradeState::kMixed);
    stage.Demand(absl::c_count(status.older, HostName(hosts.back())) == 1 &&
                     absl::c_is_sorted(status.older) && status.is_held &&
                     !status.pending.empty(),
                 "the status names the older members");
  }
  stage.Wait(kFinalizeAfter);
  AwaitUpgrade(stage, admin.host, UpgradeState::kHeld);
  if (stage.has_failed()) return;
  const HostId silent = PickFollowingVoter(stage);
  StopForRestart(stage, silent);
  const Stage::Call call = stage.Submit({stage.ListHosts().front()},
                                        FinalizeUpgradeRequest{kNextFeatures});
  stage.DemandText(stage.Expect(call, Outcome::kRefused, kRequestTimeout),
                   "kick them first: " + HostName(silent));
  Rejoin(stage, silent);
  stage.Wait(absl::Seconds(1));

  StoreValue(stage, kUpgradeHoldKey, "");
  stage.Wait(kFinalizeAfter / 2);
  if (stage.has_failed()) return;
  // The schedule outlasts its leader.
  stage.Expect(
      stage.Submit(admin, TransferLeaderRequest{.from = LeaderOf(stage).id()}),
      Outcome::kOk, kHandoverMax);
  stage.Wait(kHandoverMax);
  const absl::Duration left =
      AwaitUpgrade(stage, admin.host, UpgradeState::kPending).finalizes_in;
  stage.Demand(kFinalizeAfter / 4 < left && left < kFinalizeAfter * 3 / 4,
               "the status counts down");
  if (stage.Toss()) {
    // Another order meets the change of features.
    const TransferLeaderRequest transfer = {.from = LeaderOf(stage).id()};
    const Stage::Call finalize =
        stage.Submit(admin, FinalizeUpgradeRequest{kNextFeatures});
    stage.Wait(
        stage.chance().Between(absl::ZeroDuration(), absl::Milliseconds(3)));
    stage.Expect(stage.Submit(admin, transfer), Outcome::kOk, kHandoverMax);
    stage.Expect(finalize, Outcome::kOk, kHandoverMax);
  } else {
    stage.Wait(left);
  }
  for (const HostId host : hosts)
    AwaitUpgrade(stage, host, UpgradeState::kFinal, absl::Seconds(1));
  stage.Wait(kHandoverMax);
}

void RecoverByOrder(Stage& stage) {
  World& world = stage.world();
  const HostId survivor = PickFollowingVoter(stage);
  const ClusterId lost = LeaderOf(stage).identity().cluster;
  KeptValues values = StoreLargeValues(stage);
  std::vector<HostId> others = stage.ListHosts();
  std::erase(others, survivor);
  for (const HostId host : others) {
    world.Crash(host);
    world.WipeDisk(host);
  }
  const bool restarts = stage.Toss();
  const bool forgets = restarts && !world.KeepsDisk(survivor);
  if (restarts) {
    world.Crash(survivor);
    world.Start(survivor);
  }
  const Node& node = *world.node(survivor);
  if (forgets) values.clear();
  stage.Await("a recovery is possible", kRequestTimeout,
              [&] { return node.FindRecovery() == Recovery::kPossible; });
  stage.Demand(
      node.CollectValues() == values && node.MemoryForBackup().cluster == lost,
      "a backup would be whole");
  world.Recover(survivor);
  stage.Wait(Stage::kPrompt);
  stage.Demand(node.is_restoring() != forgets && !node.AwaitsValues(),
               "it keeps the values for the successor");
  if (stage.Toss()) world.Recover(survivor);
  PassQuarantine(stage, survivor, kRebirthMax);
  if (forgets) {
    stage.ExpectReport<SearchEnded>(survivor, "the end of its search");
  } else {
    const auto report =
        stage.ExpectReport<ValuesRestored>(survivor, "the restored values");
    stage.Demand(report.written == values.size() && report.skipped == 0 &&
                     !node.has_pending_values(),
                 "all values are restored");
  }
  for (const auto& [key, value] : values) {
    stage.Demand(
        stage.Ask({survivor}, GetRequest{key}).values == std::vector{value},
        "the value is intact");
    StoreValue(stage, key, "");
  }
  StoreValue(stage, kRestoreKey, "");
  for (const HostId host : others) Rejoin(stage, host);
  DemandCluster(stage, lost, /*is_same=*/false);
}

void MergeASecondCluster(Stage& stage) {
  World& world = stage.world();
  const HostId leader = FindSoleLeader(world);
  const Node& node = *world.node(leader);
  const ClusterId cluster = node.identity().cluster;
  std::vector<HostId> guests = stage.ListFollowers();
  guests.resize(guests.size() / 2);
  SplitOff(stage, guests);
  const Taken kept =
      Take(stage, {leader}, {stage.Key("kept"), absl::Minutes(5)});
  const Taken lost =
      Take(stage, {guests.back()}, {stage.Key("lost"), absl::Minutes(5)});
  const Stage::Call waiter = stage.ExpectWait(stage.Submit(
      {guests[0]}, AcquireRequest{lost.key, kEpisodeTtl, kEpisodeTtl}));
  world.network().MendAll(world.now());
  stage.Await("the clusters have met", kRequestTimeout,
              [&] { return !node.other_clusters().empty(); });
  const bool merges = node.options().on_split != OnSplit::kAlarm;
  const bool needs_order =
      node.options().on_split == OnSplit::kProtect && node.options().keeps_log;
  stage.Wait(kRequestTimeout);
  if (!needs_order) {
    stage.Demand(
        stage.ExpectReport<SplitFound>(leader, "the split").merges == merges,
        "the report says what follows");
  } else {
    // The first introduction need not say that its cluster is protected.
    const std::vector<SplitFound> reports =
        stage.ListReports<SplitFound>(leader);
    stage.Demand(!reports.empty() && !reports.back().merges,
                 "the last report says what follows");
    stage.Demand(
        stage.LastNotice(lost.call).key.empty() &&
            node.FindAwaitedOrder().kind == AwaitedOrder::Kind::kDissolution,
        "durable clusters with locks wait for an order");
    world.Dissolve(guests[0], cluster);
    stage.Wait(kRequestTimeout);
  }
  stage.Demand((stage.LastNotice(lost.call).reason == LossReason::kDissolved) ==
                       merges &&
                   stage.LastNotice(kept.call).key.empty(),
               "only a cluster that merges into the other loses its locks");
  if (stage.has_failed()) return;
  if (merges) {
    Free(stage, {waiter, lost.key, stage.Expect(waiter, Outcome::kOk)});
    for (const HostId guest : guests) {
      const auto report =
          stage.ExpectReport<ClusterDissolved>(guest, "the merge");
      stage.Demand(report.other == cluster &&
                       report.reason == ClusterDissolved::Reason::kAgreed,
                   "the report names the cluster");
    }
  } else {
    for (const HostId guest : guests) {
      world.Crash(guest);
      world.WipeDisk(guest);
    }
    for (const HostId guest : guests) Rejoin(stage, guest);
  }
  DemandCluster(stage, cluster, /*is_same=*/true);
  stage.AwaitNone("the alarm has ended", absl::Seconds(31), FindFalseView);
  stage.ExpectReport<SplitOver>(leader, "the end of the split");
  Free(stage, kept);
}

void RestartTheFounders(Stage& stage) {
  World& world = stage.world();
  const std::vector<HostId> hosts = stage.ListHosts();
  const auto start_all = [&] {
    for (const HostId host : hosts) {
      if (stage.has_failed()) return;
      world.Start(host);
      stage.Wait(stage.chance().Between(absl::ZeroDuration(), kHandoverMax));
    }
  };

  ClusterId cluster = LeaderOf(stage).identity().cluster;
  for (const HostId host : hosts) {
    world.LeaveNow(host, {});
    AwaitExit(stage, host);
    stage.Wait(kHandoverMax);
  }
  start_all();
  // There is a quarantine unless most founders know that all have left.
  stage.Await("a successor serves", kRebirthMax + LeaseOptions().session_ttl,
              [&] { return world.node(HostId(1))->client().has_session(); });
  DemandService(stage, kRebirthMax);
  DemandCluster(stage, cluster, /*is_same=*/false);
  if (!AwaitSettledVotes(stage)) return;

  stage.BeginEpisode("power failure");
  cluster = LeaderOf(stage).identity().cluster;
  stage.Wait(absl::Seconds(2));
  for (const HostId host : hosts) {
    world.Crash(host);
    world.node_options(host).seeds.clear();  // the metadata has the peers
  }
  start_all();
  const bool has_disks = world.KeepsDisk(hosts[0]);
  if (!has_disks) {
    PassQuarantine(stage, HostId(1), kRebirthMax);
    stage.Demand(
        stage.ExpectReport<SearchEnded>(HostId(1), "the end of its search")
            .is_lost,
        "the loss is proven");
  }
  DemandService(stage, kElectionsMax);
  DemandCluster(stage, cluster, has_disks);
}

}  // namespace cachalot::sim
