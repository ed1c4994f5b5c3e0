// What each move does, and the table of all moves.

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/lifecycle/stored_log.h"
#include "engine/node/node.h"
#include "engine/types/backup.h"
#include "engine/types/event.h"
#include "sim/explore/data_directory.h"
#include "sim/explore/moves.h"
#include "sim/explore/value_clients.h"

namespace cachalot::sim {
namespace moves {
namespace {

using Call = ValueClients::Call;
using Flags = DurableWorld::Flags;

// A calm cluster answers a client within this time.
constexpr absl::Duration kCallTimeout = absl::Seconds(2);

// --- Clients -----------------------------------------------------------------

template <Call kCall>
void BeginCall(DurableWorld& world, HostId host) {
  if (world.machine(host).is_up()) world.Begin(host, kCall);
}

template <Call kCall>
void CompleteCall(DurableWorld& world, HostId host) {
  BeginCall<kCall>(world, host);
  world.RunUntil(kCallTimeout,
                 [&] { return !world.clients().IsWaiting(host); });
}

// --- Directories -------------------------------------------------------------

// If a directory is away already, the present one is lost for good.
void Remove(DurableWorld& world, HostId host) {
  std::optional<DataDirectory>& removed = world.shelf(host).removed;
  if (!removed.has_value()) removed = world.machine(host).directory();
  world.SetDirectory(host, DataDirectory());
}

void Return(DurableWorld& world, HostId host) {
  std::optional<DataDirectory> removed =
      std::exchange(world.shelf(host).removed, std::nullopt);
  if (removed.has_value()) world.SetDirectory(host, *std::move(removed));
}

void Copy(DurableWorld& world, HostId host) {
  world.shelf(host).copy = world.machine(host).directory();
}

void Revert(DurableWorld& world, HostId host) {
  const std::optional<DataDirectory>& copy = world.shelf(host).copy;
  if (copy.has_value()) world.SetDirectory(host, *copy, /*is_old_copy=*/true);
}

void RemoveJournal(DurableWorld& world, HostId host) {
  DataDirectory directory = world.machine(host).directory();
  directory.RemoveJournal();
  world.SetDirectory(host, std::move(directory));
}

// The newcomer gets the configuration of the others.
void Join(DurableWorld& world, const Move& /*move*/) {
  const HostId last(world.host_count());
  if (!std::exchange(world.shelf(last).runs_alone, false)) return;
  world.Kill(last);
  world.Start(last);
}

void SaveBackup(DurableWorld& world, HostId host) {
  const DataDirectory& directory = world.machine(host).directory();
  if (!directory.HasLog() || directory.saved.entries.empty() ||
      directory.pending != nullptr) {
    return;
  }
  world.backup() = BackupOfStoredLog(directory.saved).value();
}

// --- Orders ------------------------------------------------------------------

void Init(DurableWorld& world, HostId host) {
  if (!world.machine(host).is_up()) return;
  world.judge().NoteInitOrdered(host);
  world.Tell(host, InitOrdered());
}

void Recover(DurableWorld& world, HostId host) {
  const Machine& machine = world.machine(host);
  if (!machine.is_up()) return;
  // An order that the command reports as refused excuses nothing.
  const bool is_accepted = machine.node().FindRecovery() == Recovery::kPossible;
  if (is_accepted) {
    world.judge().NoteSuccessorOrdered(
        machine, FindWrittenNumber(machine.node().CollectValues()));
  }
  world.Tell(host, RecoveryOrdered());
  if (is_accepted)
    world.judge().NoteDeclaredLost(machine.node().memory().cluster);
}

void Dissolve(DurableWorld& world, HostId host) {
  const Machine& machine = world.machine(host);
  if (!machine.is_up()) return;
  const auto targets = machine.node().ListDissolutionTargets();
  if (targets.empty()) return;
  world.judge().NoteDissolveOrdered(machine);
  world.Tell(host, DissolutionOrdered{targets.front().first});
}

void Leave(DurableWorld& world, HostId host) {
  if (!world.machine(host).is_up()) return;
  world.judge().NoteLeaveOrdered(world.machine(host));
  world.Tell(host, LeaveRequested());
}

template <bool kDeclaresLoss>
void Restore(DurableWorld& world, const Move& move) {
  const std::optional<Backup>& backup = world.backup();
  if (!backup.has_value() || move.hosts.empty()) return;
  for (const HostId host : move.hosts) {
    Remove(world, host);
    world.SetDirectory(host, DataDirectory::Restored(*backup, kDeclaresLoss));
  }
  world.judge().NoteSuccessorOrdered(world.machine(*move.hosts.begin()),
                                     FindWrittenNumber(backup->values));
}

template <Flags kFlags>
void ForceBootstrap(DurableWorld& world, HostId host) {
  world.Kill(host);
  DataDirectory opened = world.machine(host).directory();
  opened.Open(/*force_bootstrap=*/true);
  // A directory without a log, or with an outdated one, is no source (B16).
  std::optional<uint64_t> source;
  if (opened.pending != nullptr &&
      opened.pending->use != Backup::Use::kOutdated) {
    source = FindWrittenNumber(opened.pending->values);
  }
  world.judge().NoteSuccessorOrdered(world.machine(host), source);
  world.Start(host, kFlags);
}

using enum MoveKind::Takes;

constexpr MoveKind kKinds[] = {
    // Time.
    {"run", kMilliseconds, 4, nullptr,
     [](DurableWorld& world, const Move& move) {
       world.Run(absl::Milliseconds(move.number));
     }},
    {"settle", kNothing, 4, nullptr,
     [](DurableWorld& world, const Move&) { world.Settle(); }},
    {"race", kSeed, 4, nullptr,
     [](DurableWorld& world, const Move& move) { world.Race(move.number); }},
    // Clients.
    {"write", kMachine, 4, CompleteCall<Call::kWrite>},
    {"begin-write", kMachine, 1, BeginCall<Call::kWrite>},
    {"read", kMachine, 2, CompleteCall<Call::kRead>},
    {"hold", kMachine, 1, CompleteCall<Call::kHold>},
    // Processes and the network.
    {"start", kMachines, 2,
     [](DurableWorld& world, HostId host) { world.Start(host); }},
    {"kill", kStopped, 3,
     [](DurableWorld& world, HostId host) { world.Kill(host); }},
    {"cut", kSide, 2, nullptr,
     [](DurableWorld& world, const Move& move) {
       world.network().Cut(move.hosts);
     }},
    {"heal", kNothing, 2, nullptr,
     [](DurableWorld& world, const Move&) { world.network().Cut({}); }},
    {"join", kNothing, 2, nullptr, Join},
    // Directories.
    {"remove", kStopped, 5, Remove},
    {"return", kStopped, 3, Return},
    {"copy", kMachines, 1, Copy},
    {"revert", kStopped, 2, Revert},
    {"remove-journal", kStopped, 2, RemoveJournal},
    {"backup", kMachine, 1, SaveBackup},
    // Orders. Each tells the judge what it permits.
    {"init", kMachine, 1, Init},
    {"recover", kMachine, 5, Recover},
    {"dissolve", kMachine, 3, Dissolve},
    {"leave", kStopped, 2, Leave},
    {"restore", kStopped, 1, nullptr, Restore<false>},
    {"restore-lost", kStopped, 1, nullptr, Restore<true>},
    {"force", kMachine, 1, ForceBootstrap<Flags::kForceBootstrap>},
    {"force-alone", kMachine, 1, ForceBootstrap<Flags::kForceBootstrapAlone>},
};

}  // namespace
}  // namespace moves

absl::Span<const MoveKind> MoveKinds() { return moves::kKinds; }

}  // namespace cachalot::sim
