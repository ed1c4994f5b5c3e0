#include "tools/simulation/simulated_cluster.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/api/coordinator_parts.h"

namespace cachalot {
namespace {

using sim::HostId;
using sim::HostName;

constexpr absl::Duration kBootstrapMax = absl::Hours(1);
constexpr absl::Duration kRestartDelay = absl::Seconds(1);

sim::HostOptions OptionsOfMachine(const SimulationOptions& options,
                                  HostId host) {
  const CoordinatorOptions& member = options.member;
  sim::HostOptions machine = {
      .node = ToNodeOptions(member),
      .save_delay = {absl::Microseconds(200), absl::Milliseconds(2)},
      .keeps_disk = !member.data_dir.empty(),
      .keeps_memory = !member.data_dir.empty() || !member.state_dir.empty(),
      .is_driven = true};
  NodeOptions& node = machine.node;
  node.name = HostName(host);
  node.address = sim::HostAddress(host);
  node.founders.clear();
  for (const HostId other :
       sim::HostRange(static_cast<uint64_t>(options.machines))) {
    node.founders.push_back(HostName(other));
    if (other != host) node.seeds.push_back(sim::HostAddress(other));
  }
  node.is_own_seed = node.seeds.empty();
  node.bootstrap = node.force_bootstrap = node.await_init = false;
  node.keeps_log = machine.keeps_disk;
  // As in a real member.
  if (!machine.keeps_memory) node.lease.promise_max = absl::ZeroDuration();
  return machine;
}

}  // namespace

absl::Status SimulatedCluster::CheckMembers(const SimulationOptions& options) {
  if (!options.member.agent.empty()) {
    return absl::InvalidArgumentError(
        "each simulated process embeds a member: leave `agent` empty");
  }
  sim::HostOptions machine = OptionsOfMachine(options, HostId(1));
  if (machine.keeps_memory) machine.node.memory.emplace();
  return Validate(machine.node);
}

SimulatedCluster::SimulatedCluster(RunContext* context, ProgramWatcher* watcher)
    : context_(*context),
      watcher_(*watcher),
      order_(context->choices(), "task"),
      machines_(static_cast<size_t>(context->options().machines)) {
  sim::World& world = context_.world();
  for (const HostId host : sim::HostRange(machines_.size())) {
    sim::HostOptions machine = OptionsOfMachine(context_.options(), host);
    sim::Chance chance(context_.choices(), "clock", host.value());
    const int64_t bound = machine.node.lease.rate_bound_ppm;
    const int64_t offset = chance.Between(int64_t{1}, int64_t{1} << 40);
    const sim::Clock clock(offset, chance.Around0(-bound, bound));
    machine.clock = {clock, clock};
    machine.wall_error = context_.wall_time() - world.wall_time();
    world.AddHost(std::move(machine));
  }
}

// --- Running -----------------------------------------------------------------

void SimulatedCluster::Bootstrap(Simulation::Program program) {
  for (const HostId host : context_.world().hosts()) Start(host);
  const sim::RealInstant limit = context_.now() + kBootstrapMax;
  // One failure from three machines on. Further voters may follow later.
  const int64_t wanted = machines_.size() >= 3 ? 1 : 0;
  while (CountToleratedFailures() < wanted && !context_.has_failed()) {
    RunUntil(context_.now() + absl::Milliseconds(100), [] { return false; });
    if (context_.now() < limit) continue;
    context_.Fail(HostId(),
                  "the cluster has not become ready in an hour: check the "
                  "options in SimulationOptions::member");
  }
  tolerated_at_first_ = wanted;
  program_ = std::move(program);
  for (const Machine& machine : machines_) machine.process->Run(&program_);
}

void SimulatedCluster::RunUntil(sim::RealInstant end,
                                absl::FunctionRef<bool()> is_done) {
  while (!context_.has_failed()) {
    context_.watch().NoteProgress();
    if (Supervise()) continue;
    if (context_.has_deferred()) {
      context_.RunDeferred();
      continue;
    }
    if (is_done()) return;
    ready_.clear();
    sim::RealInstant wake_at = end;
    for (const Machine& machine : machines_) {
      if (machine.process != nullptr)
        machine.process->FindReady(ready_, wake_at);
    }
    if (!ready_.empty()) {
      SimulatedTask& task =
          *(ready_.size() == 1 ? ready_[0] : order_.Pick(ready_));
      context_.CountStep(task.owner().host());
      task.Resume();
    } else if (context_.now() >= end) {
      return;
    } else {
      context_.time().RunNext(wake_at);
    }
  }
}

bool SimulatedCluster::Supervise() {
  for (const HostId host : context_.world().hosts()) {
    const SimulatedProcess* const running = process(host);
    if (running == nullptr) continue;
    if (running->has_exited()) {
      Replace(host, /*is_orderly=*/false, kRestartDelay);
      return true;
    }
    if (running->has_returned() && running->is_shutting_down() &&
        !running->is_paused()) {
      Replace(host, /*is_orderly=*/true, At(host).downtime);
      return true;
    }
  }
  return false;
}

bool SimulatedCluster::ShutDown() {
  if (context_.has_failed()) return true;
  is_shutting_down_ = true;
  program_ = nullptr;
  Heal();
  context_.world().NoteIntervention("the run ends: all programs shut down");
  for (const HostId host : context_.world().hosts()) {
    At(host).downtime = absl::ZeroDuration();
    if (process(host) == nullptr) {
      Start(host);
    } else {
      Resume(host);
      process(host)->RequestShutdown();
    }
  }
  const auto have_all_ended = [this] {
    return absl::c_none_of(machines_, [](const Machine& it) {
      return it.process != nullptr && it.process->runs_program();
    });
  };
  RunUntil(context_.now() + context_.options().grace, have_all_ended);
  if (context_.has_failed() || have_all_ended()) return true;
  for (const HostId host : context_.world().hosts()) {
    if (process(host) != nullptr && process(host)->runs_program())
      context_.Note(host, "the program has not returned within `grace`");
  }
  return false;
}

void SimulatedCluster::EndAll() {
  for (const HostId host : context_.world().hosts())
    End(host, /*is_orderly=*/!context_.has_failed());
}

bool SimulatedCluster::HaveAllReturned() const {
  return absl::c_all_of(machines_, [](const Machine& machine) {
    return machine.process != nullptr && machine.process->has_returned();
  });
}

bool SimulatedCluster::IsWhole() const {
  return CountToleratedFailures() >= tolerated_at_first_;
}

int64_t SimulatedCluster::CountToleratedFailures() const {
  std::vector<NodeId> running;
  for (const Machine& machine : machines_) {
    if (machine.process == nullptr || machine.process->is_shutting_down())
      return -1;
    running.push_back(machine.process->driver().node().id());
  }
  auto fewest = static_cast<uint64_t>(machines_.size());
  for (const Machine& machine : machines_) {
    const AgentStatus status = machine.process->driver().Status();
    const bool are_voters_running =
        absl::c_all_of(status.survival.voters, [&](const auto& voter) {
          return std::ranges::contains(running, voter.id);
        });
    if (!status.survival.has_majority || !are_voters_running ||
        status.quarantine > absl::ZeroDuration() ||
        !machine.process->has_session()) {
      return -1;
    }
    fewest = std::min(fewest, status.survival.deaths);
  }
  return static_cast<int64_t>(fewest);
}

// --- Processes ---------------------------------------------------------------

void SimulatedCluster::After(absl::Duration delay, HostId host,
                             DrivenWorld::Action action) {
  context_.time().After(delay, [this, host, changes = At(host).changes,
                                action = std::move(action)]() mutable {
    if (At(host).changes == changes) action();
  });
}

void SimulatedCluster::Start(HostId host) {
  Machine& machine = At(host);
  ++machine.changes;
  machine.process =
      std::make_unique<SimulatedProcess>(&context_, host, &watcher_);
  if (program_ != nullptr) machine.process->Run(&program_);
}

void SimulatedCluster::End(HostId host, bool is_orderly) {
  Machine& machine = At(host);
  ++machine.changes;
  machine.paused_until = {};
  if (machine.process != nullptr) machine.process->End(is_orderly);
  machine.process = nullptr;
}

void SimulatedCluster::Replace(HostId host, bool is_orderly,
                               absl::Duration downtime) {
  End(host, is_orderly);
  After(downtime, host, [this, host] { Start(host); });
}

// --- Faults ------------------------------------------------------------------

void SimulatedCluster::Pause(HostId host, absl::Duration time) {
  if (process(host) == nullptr) return;
  if (!process(host)->is_paused())
    context_.NoteFault(absl::StrCat(HostName(host), " is paused"));
  process(host)->Pause();
  At(host).paused_until =
      std::max(At(host).paused_until, context_.now() + time);
  After(time, host, [this, host] {
    if (At(host).paused_until <= context_.now()) Resume(host);
  });
}

void SimulatedCluster::Resume(HostId host) {
  if (process(host) == nullptr || !process(host)->is_paused()) return;
  context_.NoteFault(absl::StrCat(HostName(host), " resumes"));
  At(host).paused_until = {};
  process(host)->Resume();
}

void SimulatedCluster::Partition(const std::vector<HostId>& side) {
  sim::World& world = context_.world();
  for (const HostId other : world.hosts()) {
    if (std::ranges::contains(side, other)) continue;
    for (const HostId host : side) {
      world.network().Cut(sim::HostAddress(host), sim::HostAddress(other));
      world.network().Cut(sim::HostAddress(other), sim::HostAddress(host));
    }
  }
  const std::string text =
      absl::StrCat("a partition cuts off ",
                   absl::StrJoin(side, ", ", [](std::string* out, HostId host) {
                     out->append(HostName(host));
                   }));
  world.NoteIntervention(text);
  context_.NoteFault(text);
}

void SimulatedCluster::Heal() {
  sim::World& world = context_.world();
  if (!world.network().HasCuts()) return;
  world.network().MendAll(world.now());
  world.NoteIntervention("the partition heals");
  context_.NoteFault("the partition heals");
}

void SimulatedCluster::Crash(HostId host) {
  if (process(host) != nullptr)
    context_.NoteFault(absl::StrCat(HostName(host), " crashes"));
  End(host, /*is_orderly=*/false);
}

void SimulatedCluster::Restart(HostId host, bool loses_directory) {
  Crash(host);
  if (loses_directory) context_.world().WipeDisk(host);
  context_.NoteFault(
      absl::StrCat(HostName(host), " restarts",
                   loses_directory ? " without its directory" : ""));
  Start(host);
}

void SimulatedCluster::Deploy(HostId host, absl::Duration downtime) {
  if (process(host) == nullptr || process(host)->is_shutting_down()) return;
  const std::string text = absl::StrCat("a deploy shuts down ", HostName(host));
  context_.world().NoteIntervention(text);
  context_.NoteFault(text);
  At(host).downtime = downtime;
  process(host)->RequestShutdown();
  After(context_.options().grace, host, [this, host] {
    if (is_shutting_down_) return;
    context_.NoteFault(
        absl::StrCat(HostName(host), " is killed after its grace period"));
    Replace(host, /*is_orderly=*/false, At(host).downtime);
  });
}

void SimulatedCluster::Revoke(const std::string& key, HostId avoided) {
  const auto rank = [&](HostId host) {
    const SimulatedProcess* const it = process(host);
    if (it == nullptr) return 0;
    if (it->is_paused() || it->is_shutting_down() || !it->has_session())
      return 1;
    return host == avoided ? 2 : 3;
  };
  HostId best(1);
  for (const HostId host : context_.world().hosts()) {
    if (rank(host) > rank(best)) best = host;
  }
  if (process(best) == nullptr) return;
  const std::string text = absl::StrCat("an administrator revokes ", key);
  context_.world().NoteIntervention(text);
  context_.NoteFault(text);
  process(best)->coordinator().ForceReleaseAsync(
      key, "a simulated fault", FencingToken(),
      [this](const absl::StatusOr<LockInfo>& revoked) {
        if (revoked.ok()) return;
        context_.Note(HostId(), absl::StrCat("the revocation has failed: ",
                                             revoked.status().message()));
      });
}

}  // namespace cachalot
