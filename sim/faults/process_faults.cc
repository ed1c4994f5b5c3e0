#include "sim/faults/process_faults.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "sim/faults/victims.h"
#include "sim/world/chance.h"
#include "sim/world/clock.h"

namespace cachalot::sim::faults {
namespace {

// One that founds alone cannot know that its disk is that of a machine which
// has been in no cluster yet.
bool MaySwap(World& world, HostId a, HostId b) {
  const auto may_have = [&world](HostId host, HostId former) {
    const std::optional<Memory>& memory = world.disk(former).contents().memory;
    return !world.node_options(host).is_own_seed ||
           (memory.has_value() && !memory->cluster.IsNone());
  };
  if (world.IsWorker(a) || world.IsWorker(b)) return false;
  // No process starts with the disk of another certificate.
  return world.node_options(a).id_mark == world.node_options(b).id_mark &&
         may_have(a, b) && may_have(b, a);
}

void CrashInTurn(World& world, Nemesis& nemesis, HostId host) {
  if (world.node(host) == nullptr) return;
  const bool forgets = !world.KeepsDisk(host);
  if (!nemesis.victims().MayTakeDown(world, forgets)) return;
  if (forgets)
    nemesis.victims().SpareStateUntil(world.now() +
                                      nemesis.options().state_loss_interval);
  // Some as an operator does it.
  Chance chance(nemesis.choices(), "planned stop",
                nemesis.slots() * 100 + host.value());
  const bool is_planned = !forgets && chance.Happens(Rate::Percent(50));
  absl::Duration downtime = nemesis.chance().Draw(nemesis.options().downtime);
  if (is_planned) {
    world.Leave(host, {.comes_back = true});
    downtime += nemesis.options().downtime.max;
  } else {
    world.Crash(host);
  }
  nemesis.UndoAt(world.now() + downtime, Restart, host, Fault::kRollingRestart);
}

void Resume(World& world, HostId host, Fault fault, int64_t slow_ppm) {
  if (fault == Fault::kSuspend) {
    world.SetClockRates(host, slow_ppm, world.clock(host).fast.rate_ppm());
  }
  if (world.node(host) == nullptr || !world.IsPaused(host)) return;
  if (world.EventsWaiting(host) > 0) {
    world.fault_counts().AddObserved(fault);
  }
  world.Resume(host);
}

void SpeedUp(World& world, HostId host, uint64_t steps_before) {
  if (world.steps() > steps_before)
    world.fault_counts().AddObserved(Fault::kSlowNode);
  world.SpeedUp(host);
}

}  // namespace

bool Crash(World& world, Nemesis& nemesis, Fault fault) {
  const std::vector<HostId> running = ListRunning(world);
  if (running.empty()) return false;
  const HostId victim = nemesis.victims().target() == HostId()
                            ? nemesis.chance().Pick(running)
                            : nemesis.victims().PickFrom(world, running);
  const bool wipes = fault == Fault::kWipe;
  const bool forgets = wipes || !world.KeepsDisk(victim);
  if (!nemesis.victims().MayTakeDown(world, forgets)) return false;
  if (forgets)
    nemesis.victims().SpareStateUntil(world.now() +
                                      nemesis.options().state_loss_interval);
  world.Crash(victim);
  if (wipes) world.WipeDisk(victim);
  nemesis.UndoAt(
      world.now() + nemesis.chance().Draw(nemesis.options().downtime), Restart,
      victim, fault);
  return true;
}

bool CrashInSave(World& world, Nemesis& nemesis, Fault fault) {
  const std::optional<HostId> victim = nemesis.victims().PickAwake(world);
  if (!victim.has_value() || !world.KeepsDisk(*victim)) return false;
  if (!nemesis.victims().MayTakeDown(world, /*loses_memory=*/false))
    return false;
  if (fault == Fault::kCrashInSave) {
    world.NoteIntervention(
        absl::StrCat(HostName(*victim), " will crash in a save"));
    world.CrashAtNextSave(*victim);
  } else {
    world.NoteIntervention(
        absl::StrCat("the disk of ", HostName(*victim), " will refuse"));
    world.FailNextSave(*victim);
  }
  nemesis.UndoAt(world.now() + nemesis.options().downtime.max +
                     nemesis.chance().Draw(nemesis.options().downtime),
                 Restart, *victim, fault);
  // The world counts it as applied if there is a save.
  return false;
}

bool RestartAll(World& world, Nemesis& nemesis) {
  const std::vector<HostId> running = ListRunning(world);
  if (running.size() < 2) return false;
  absl::Duration gap = nemesis.options().downtime.max +
                       nemesis.chance().Draw(nemesis.options().downtime);
  if (!world.KeepsDisk(running.front()))
    gap += nemesis.options().state_loss_interval;
  world.NoteIntervention("all machines are restarted in turn");
  absl::Duration after = absl::ZeroDuration();
  for (const HostId host : running) {
    nemesis.ContinueAt(world.now() + after, CrashInTurn, host);
    after += gap;
  }
  return true;
}

// Without regard for the quorum: workers must have no part in it.
void DeployWorkers(World& world, Nemesis& nemesis) {
  if (nemesis.options().deployments == Rate::Never()) return;
  Chance chance(nemesis.choices(), "deployment", nemesis.slots());
  if (!chance.Happens(nemesis.options().deployments)) return;
  for (const HostId host : ListRunning(world)) {
    if (!world.IsWorker(host)) continue;
    world.fault_counts().AddAttempted(Fault::kDeployment);
    world.fault_counts().AddApplied(Fault::kDeployment);
    world.Crash(host);
    nemesis.UndoAt(world.now() + chance.Draw(nemesis.options().downtime),
                   Restart, host, Fault::kDeployment);
  }
}

// Of the machines that nothing else has taken down. Each starts again after a
// downtime of its own.
bool CutPower(World& world, Nemesis& nemesis) {
  world.NoteIntervention("the power fails");
  Chance chance(nemesis.choices(), "power");
  const std::vector<HostId> victims = ListRunning(world);
  for (const HostId host : victims) {
    world.Crash(host);
    nemesis.UndoAt(world.now() + chance.Draw(nemesis.options().downtime),
                   Restart, host, Fault::kPowerFailure);
  }
  Chance move(nemesis.choices(), "move");
  if (victims.size() >= 2 && move.Happens(Rate::Percent(30))) {
    const size_t first = move.Below(victims.size() - 1);
    const size_t second = first + 1 + move.Below(victims.size() - 1 - first);
    if (MaySwap(world, victims[first], victims[second])) {
      world.SwapDisks(victims[first], victims[second]);
      world.fault_counts().AddApplied(Fault::kMove);
      world.fault_counts().AddObserved(Fault::kMove);
    }
  }
  nemesis.victims().SpareStateUntil(world.now() +
                                    2 * nemesis.options().state_loss_interval);
  return true;
}

// So many voters that the others are no majority. New machines, which know
// nothing, take their places. A founder is left, if they are named: if all had
// forgotten the cluster, they would take the next one for the first.
bool DestroyMajority(World& world, Nemesis& nemesis) {
  const std::optional<HostId> leader = FindLatestLeader(world);
  if (!leader.has_value()) return false;
  const Consensus& consensus = world.node(*leader)->consensus();
  std::vector<HostId> voters;
  for (const HostId host : world.hosts()) {
    const Node* const node = world.node(host);
    const NodeId id = node != nullptr
                          ? node->id()
                          : world.disk(host).contents().identity.node;
    if (!id.IsNone() && consensus.IsVoter(id)) voters.push_back(host);
  }
  Chance chance(nemesis.choices(), "disaster");
  chance.Shuffle(voters);
  voters.resize(voters.size() - (voters.size() - 1) / 2);
  const bool names_founders = !world.node_options(HostId(1)).founders.empty();
  bool is_remembered = false;
  for (const HostId host : ListRunning(world)) {
    const bool is_founder =
        !names_founders || !world.node_options(host).founders.empty();
    const bool survives = !std::ranges::contains(voters, host);
    is_remembered |= survives && is_founder &&
                     world.node(host)->identity().cluster ==
                         world.node(*leader)->identity().cluster;
  }
  if (!is_remembered) return false;
  for (const HostId host : voters) {
    if (world.node(host) != nullptr) world.Crash(host);
    world.WipeDisk(host);
    nemesis.UndoAt(world.now() + chance.Draw(nemesis.options().downtime),
                   Restart, host, Fault::kDisaster);
  }
  nemesis.victims().SpareStateUntil(world.now() +
                                    2 * nemesis.options().state_loss_interval);
  return true;
}

bool Pause(World& world, Nemesis& nemesis, Fault fault) {
  const std::optional<HostId> victim = nemesis.victims().PickAwake(world);
  if (!victim.has_value()) return false;
  constexpr int64_t kStandsStill = -1000000;
  const ClockPair& clock = world.clock(*victim);
  const int64_t slow_ppm = clock.slow.rate_ppm();
  // It was suspended when its last process ended, and goes on later.
  if (slow_ppm == kStandsStill) return false;
  world.Pause(*victim);
  if (fault == Fault::kSuspend) {
    world.SetClockRates(*victim, kStandsStill, clock.fast.rate_ppm());
  }
  nemesis.UndoAt(world.now() + nemesis.chance().Draw(nemesis.options().pause),
                 Resume, *victim, fault, slow_ppm);
  return true;
}

bool SlowNode(World& world, Nemesis& nemesis) {
  const HostId victim = nemesis.victims().PickAny(world);
  world.NoteIntervention(absl::StrCat(HostName(victim), " is slow"));
  world.SlowDown(victim, nemesis.options().slow_turn);
  nemesis.UndoAt(
      world.now() + nemesis.chance().Draw(nemesis.options().slowness), SpeedUp,
      victim, world.steps());
  return true;
}

// A process that was asked to leave and still runs is left alone.
void Restart(World& world, HostId host, Fault fault) {
  if (world.node(host) != nullptr) {
    world.Disarm(host);
    return;
  }
  // These are counted elsewhere.
  const bool is_counted = fault == Fault::kCrashInSave ||
                          fault == Fault::kFailedSave ||
                          fault == Fault::kKick || fault == Fault::kRollback ||
                          fault == Fault::kClone;
  if (!is_counted) world.fault_counts().AddObserved(fault);
  world.Start(host);
}

}  // namespace cachalot::sim::faults
