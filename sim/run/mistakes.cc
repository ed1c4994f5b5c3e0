#include "sim/run/mistakes.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/node/node.h"
#include "sim/agents/command.h"

namespace cachalot::sim {
namespace {

constexpr HostId kFounder = HostId(1);
// Longer than any lock is valid, and than a member waits for its leader.
constexpr absl::Duration kLongOutage = absl::Seconds(13);
constexpr absl::Duration kSoak = absl::Seconds(20);
constexpr Simulation::Bound kCommandBound = {absl::Seconds(30),
                                             absl::Milliseconds(50)};

}  // namespace

MistakeTrial::Options MistakeTrial::Draw(Chance& chance) {
  Options options = {
      .machines = chance.Pick(std::vector<uint64_t>{3, 3, 3, 2, 4}),
      .all_found = chance.Happens(Rate::Percent(40))};
  if (chance.Happens(Rate::Percent(20)))
    options.mistakes.push_back(Mistake::kRollback);
  for (uint64_t count = 1 + chance.Below(3); count > 0; --count) {
    options.mistakes.push_back(static_cast<Mistake>(
        chance.Below(static_cast<uint64_t>(Mistake::kLateBackup))));
  }
  if (chance.Happens(Rate::Percent(15)))
    options.mistakes.push_back(Mistake::kLateBackup);
  if (chance.Happens(Rate::Percent(50))) options.on_split = OnSplit::kMerge;
  options.await_init = chance.Happens(Rate::Percent(50));
  return options;
}

std::vector<HostOptions> MistakeTrial::MakeHosts(const Options& options) {
  std::vector<HostOptions> hosts;
  for (const HostId id : HostRange(options.machines)) {
    HostOptions& host = hosts.emplace_back();
    host.keeps_disk = host.keeps_memory = true;
    host.save_delay = {absl::Milliseconds(1), absl::Milliseconds(20)};
    host.is_old = options.mistakes.front() == Mistake::kRollback;
    host.node.features = kNextFeatures;
    host.upgrades = HostOptions::Upgrades::kByOperator;
    NodeOptions& node = host.node;
    node.keeps_log = node.is_agent = true;
    node.lease.promise_max = absl::ZeroDuration();
    node.validity_max = absl::Seconds(10);
    node.finalize_after = kSoak;
    node.on_split = options.on_split;
    node.await_init = options.await_init;
    for (const HostId other : HostRange(options.machines)) {
      if (other == kFounder || options.all_found)
        node.founders.push_back(HostName(other));
      if (other != id) node.seeds.push_back(HostAddress(other));
    }
  }
  return hosts;
}

MistakeTrial::MistakeTrial(Options options, ChoiceSource* choices,
                           Context context)
    : options_(std::move(options)),
      chance_(choices, "mistakes"),
      run_(context),
      simulation_(context.simulation),
      world_(simulation_.world()) {}

void MistakeTrial::Start(Simulation& /*simulation*/) {
  simulation_.set_subject("the operator");
  run_.progress.Demand();
  for (const Mistake mistake : options_.mistakes) {
    if (simulation_.has_failed()) return;
    live_.push_back(Store(ShuffledHosts().front()));
    // Each member gets the value, and stores the addresses of the others.
    simulation_.Wait(absl::Seconds(6));
    if (simulation_.has_failed()) return;
    world_.fault_counts().AddAll(Fault::kMistake);
    Make(mistake);
    run_.progress.Demand();
    for (const std::string& key : live_) {
      if (!simulation_.has_failed())
        simulation_.Demand(run_.ledger.IsLiveIn(FindCluster(), key),
                           "the cluster has " + key);
    }
  }
}

void MistakeTrial::Make(Mistake mistake) {
  switch (mistake) {
    case Mistake::kNewcomer:
    case Mistake::kWrongOrder:
      return AddNewcomer(mistake == Mistake::kWrongOrder);
    case Mistake::kStaleDirectory:
      return StartFromOldCopy();
    case Mistake::kEmptyMajority:
    case Mistake::kLateSurvivor:
      return EmptyTheMajority(mistake == Mistake::kLateSurvivor);
    case Mistake::kForcedBootstrap:
      return ForceBootstrap();
    case Mistake::kAllLeave:
      return LetAllLeave();
    case Mistake::kLateBackup:
      return RestoreLateBackup();
    case Mistake::kRollback:
      return UpgradeAndRollBack();
  }
}

// --- The mistakes -----------------------------------------------------------

void MistakeTrial::AddNewcomer(bool starts_first) {
  const ClusterId cluster = FindCluster();
  const HostId newcomer = PickDispensable();
  std::vector<HostId> others = ShuffledHosts();
  std::erase(others, newcomer);
  const NodeId replaced = world_.node(newcomer)->id();
  // Two founders both vote, so the operator has to recover their cluster.
  const bool loses_quorum =
      simulation_.judge().configuration(cluster).voters.size() == 2;
  world_.Crash(newcomer);
  // A machine without state or seeds cannot know that it follows a lost
  // cluster, so the operator waits for its leases (tools/docs/recovery.md).
  simulation_.Wait(loses_quorum ? world_.node_options(newcomer).validity_max
                                : absl::Seconds(2));
  if (others.size() > 1 && chance_.Happens(Rate::Percent(70)))
    world_.Submit(others[0], KickRequest{replaced});
  const std::string foreign = RunAlone(newcomer);
  if (starts_first) {
    for (const HostId host : others) world_.Crash(host);
    world_.Start(newcomer);
    for (const HostId host : others) {
      simulation_.Wait(chance_.Between(absl::ZeroDuration(), 2 * kLongOutage));
      world_.Start(host);
    }
  }
  run_.progress.Demand();
  if (simulation_.has_failed() || loses_quorum) return;
  simulation_.Demand(FindCluster() == cluster,
                     "the cluster outlives a newcomer");
  simulation_.Demand(foreign.empty() || !run_.ledger.IsLiveIn(cluster, foreign),
                     "a newcomer's value stays out of a working cluster");
}

void MistakeTrial::StartFromOldCopy() {
  const HostId host = PickDispensable();
  const SavedState copy = world_.disk(host).contents();
  live_.push_back(Store(host));
  simulation_.Wait(absl::Seconds(1));
  // See "Assumptions" in sim/world/README.md.
  if (world_.FindWitnesses(copy).empty()) return;
  // The copy has no vote, and two voters need both.
  const bool loses_quorum =
      simulation_.judge().configuration(FindCluster()).voters.size() == 2;
  world_.Crash(host);
  world_.RestoreDisk(host, copy);
  if (!loses_quorum) return;
  world_.Start(host);
  Recover(host == kFounder ? HostId(2) : kFounder);
}

void MistakeTrial::EmptyTheMajority(bool is_survivor_down) {
  const HostId survivor(2 + chance_.Below(options_.machines - 1));
  // It would continue alone.
  if (options_.machines == 2 && world_.node(survivor)->consensus().leads())
    return;
  WipeAllBut(survivor);
  if (is_survivor_down) world_.Crash(survivor);
  simulation_.Wait(kLongOutage);
  for (const HostId host : ShuffledHosts()) {
    if (host != survivor) world_.Start(host);
  }
  // The survivor starts after the new cluster, or restarts at any moment.
  simulation_.Wait(chance_.Between(absl::Seconds(is_survivor_down ? 5 : 1),
                                   absl::Seconds(8)));
  if (!is_survivor_down && chance_.Happens(Rate::Percent(40)))
    world_.Crash(survivor);
  if (world_.node(survivor) == nullptr) world_.Start(survivor);
  simulation_.Wait(absl::Seconds(3));
  // A founder that has heard nobody bootstraps an empty cluster. The standing
  // order then takes the survivor there, and its values become orphans.
  if (!FindCluster().IsNone() && options_.on_split == OnSplit::kMerge)
    live_.clear();
}

void MistakeTrial::ForceBootstrap() {
  WipeAllBut(kFounder);
  world_.Crash(kFounder);
  simulation_.Wait(absl::Seconds(2));
  world_.node_options(kFounder).force_bootstrap = true;
  world_.Start(kFounder);
  world_.node_options(kFounder).force_bootstrap = false;
}

void MistakeTrial::LetAllLeave() {
  for (const HostId host : ShuffledHosts()) {
    world_.Leave(host, {.is_forced = true});
    if (!simulation_.Await("a member leaves", kCommandBound,
                           [&] { return world_.node(host) == nullptr; }))
      return;
  }
  simulation_.Wait(kLongOutage);
  live_.clear();
}

// Lineage judges the tokens.
void MistakeTrial::RestoreLateBackup() {
  if (options_.machines < 3) return;
  const HostId late(options_.machines);
  run_.runbooks.RaiseTokens(kFounder, absl::Hours(1));
  simulation_.Wait(absl::Seconds(40));
  world_.Crash(late);
  world_.WipeDisk(late);
  run_.progress.Demand();
  if (simulation_.has_failed()) return;
  run_.runbooks.SaveBackup(late);
  WipeAllBut(kFounder);
  Recover(kFounder);
  run_.progress.Demand();
  if (!simulation_.has_failed()) run_.runbooks.Rebuild(/*restores=*/true);
}

void MistakeTrial::UpgradeAndRollBack() {
  const ClusterId cluster = FindCluster();
  const auto is_final = [&] {
    return simulation_.judge().configuration(cluster).features == kNextFeatures;
  };
  const FencingToken job = TakeLock("upgrade job");
  const bool is_held = chance_.Happens(Rate::Percent(50));
  if (is_held) SetHold(true);
  for (const bool is_old : {false, true, false}) {
    InstallEverywhere(is_old);
    simulation_.Wait(is_held ? kSoak + absl::Seconds(2) : kSoak / 2);
    simulation_.Demand(!is_final(), "no upgrade is finalized before its time");
    if (simulation_.has_failed()) return;
    live_.push_back(Store(kFounder));
  }
  if (chance_.Happens(Rate::Percent(50))) {
    world_.Submit(ShuffledHosts().front(), FinalizeUpgradeRequest());
    simulation_.Wait(absl::Seconds(2));
  } else {
    if (is_held) SetHold(false);
    simulation_.Wait(kSoak + absl::Seconds(2));
  }
  simulation_.Demand(is_final(), "an upgrade is finalized");
  simulation_.Demand(!simulation_.judge()
                          .table(cluster)
                          .Get({"upgrade job", job}, ClusterTime())
                          .locks.empty(),
                     "a lock outlives an upgrade and a rollback");
  ReleaseLock("upgrade job", job);
}

// --- What the operator does -------------------------------------------------

std::string MistakeTrial::RunAlone(HostId host) {
  world_.NoteIntervention(
      absl::StrCat(HostName(host), " is replaced, and started alone"));
  world_.WipeDisk(host);
  NodeOptions& options = world_.node_options(host);
  const NodeOptions configured = options;
  options.seeds.clear();
  options.founders.clear();
  options.is_own_seed = true;
  options.await_init = false;
  world_.network().Partition(world_.now(), {HostAddress(host)});
  world_.Start(host);
  simulation_.Wait(chance_.Between(absl::Seconds(3), kLongOutage));
  std::string key = chance_.Happens(Rate::Percent(50)) ? Store(host) : "";
  world_.Crash(host);
  options = configured;
  world_.network().Partition(world_.now(), {});
  return key;
}

void MistakeTrial::InstallEverywhere(bool is_old) {
  for (const HostId host : ShuffledHosts()) {
    if (simulation_.has_failed()) return;
    const NodeId id = world_.node(host)->id();
    world_.Leave(host, {.comes_back = true});
    if (!simulation_.Await("a member stops", kCommandBound,
                           [&] { return world_.node(host) == nullptr; }))
      return;
    world_.Install(host, is_old);
    world_.Start(host);
    simulation_.Await("a member has a session", kCommandBound, [&] {
      return world_.node(host)->client().has_session();
    });
    simulation_.Demand(world_.node(host)->id() == id,
                       "a member keeps its id in another release");
    simulation_.Wait(absl::Seconds(1));
  }
}

void MistakeTrial::SetHold(bool is_held) {
  const FencingToken token = TakeLock(kUpgradeHoldKey);
  Command({.operation = LocalOperation::kSetValue,
           .lock = {.key = kUpgradeHoldKey},
           .token = token,
           .value = is_held ? "held" : "",
           .stays = true});
  ReleaseLock(kUpgradeHoldKey, token);
}

void MistakeTrial::WipeAllBut(HostId survivor) {
  world_.NoteIntervention(
      absl::StrCat("only ", HostName(survivor), " keeps its disk"));
  for (const HostId host : world_.hosts()) {
    if (host == survivor) continue;
    world_.Crash(host);
    world_.WipeDisk(host);
  }
}

void MistakeTrial::Recover(HostId survivor) {
  if (!simulation_.Await("the quorum is lost", kCommandBound, [&] {
        return world_.node(survivor)->FindRecovery() == Recovery::kPossible;
      }))
    return;
  world_.Recover(survivor);
  simulation_.Await("a recovery ends", kCommandBound,
                    [&] { return !world_.IsRecovering(survivor); });
}

std::string MistakeTrial::Store(HostId host) {
  std::string key = run_.ledger.Store(world_, host);
  simulation_.Await(key + " is written", kCommandBound,
                    [&] { return run_.ledger.Follows(key); });
  return key;
}

FencingToken MistakeTrial::TakeLock(const std::string& key) {
  return Command({.operation = LocalOperation::kAcquire,
                  .lock = {.key = key, .ttl = absl::Hours(1)}})
      .token;
}

void MistakeTrial::ReleaseLock(const std::string& key, FencingToken token) {
  Command({.operation = LocalOperation::kRelease,
           .lock = {.key = key},
           .token = token});
}

Answer MistakeTrial::Command(LocalRequest request) {
  Answer answer =
      RunCommand(simulation_, run_.clients, kFounder, std::move(request))
          .answer;
  simulation_.Demand(answer.outcome == Outcome::kOk,
                     "a command succeeds: " + answer.text);
  return answer;
}

ClusterId MistakeTrial::FindCluster() const {
  return world_.node(kFounder)->identity().cluster;
}

std::vector<HostId> MistakeTrial::ShuffledHosts() {
  std::vector<HostId> hosts;
  for (const HostId host : world_.hosts()) hosts.push_back(host);
  chance_.Shuffle(hosts);
  return hosts;
}

HostId MistakeTrial::PickDispensable() {
  const std::vector<HostId> hosts = ShuffledHosts();
  return hosts.size() == 2 && world_.node(hosts[0])->consensus().leads()
             ? hosts[1]
             : hosts[0];
}

}  // namespace cachalot::sim
