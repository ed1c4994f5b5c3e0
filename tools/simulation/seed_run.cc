#include "tools/simulation/seed_run.h"

#include <algorithm>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace cachalot {
namespace {

using sim::HostId;

constexpr absl::Duration kDeployDowntime = absl::Seconds(1);

HostId CallingMachine() {
  const SimulatedTask* const task = SimulatedTask::Current();
  return task == nullptr ? HostId() : task->owner().host();
}

// What a destructor does after a crash has not happened.
bool IsCallerDead() {
  const SimulatedTask* const task = SimulatedTask::Current();
  return task != nullptr && task->is_killed();
}

absl::Duration Bounded(absl::Duration time) {
  return std::clamp(time, absl::ZeroDuration(), absl::Hours(24 * 365));
}

}  // namespace

SeedRun::SeedRun(const SimulationOptions* options, uint64_t seed,
                 sim::ChoiceSource* choices, HangWatch* watch,
                 sim::Watcher* recorder)
    : seed_(seed),
      recorder_(recorder),
      context_(options, choices, watch),
      injector_(&context_),
      cluster_(&context_, &injector_) {
  if (recorder != nullptr)
    context_.world().AddWatcher(recorder, /*listens=*/true);
}

void SeedRun::LimitTo(absl::Duration time) {
  context_.time().After(time, [this] { context_.Fail(HostId(), kTooLong); });
}

SeedOutcome SeedRun::Play(const std::function<void(Simulation&)>& scenario) {
  context_.watch().BeginRun(seed_);
  Simulation simulation(*this);
  context_.Guard(HostId(), [&] { scenario(simulation); }, [] { return true; });
  if (phase_ == Phase::kBeforeRun)
    Fail("the scenario has tested nothing: call Simulation::Run() in it");
  return {.story = context_.TakeStory(),
          .hash = context_.world().hash(),
          .simulated = context_.now() - sim::RealInstant(),
          .is_finished = is_finished_};
}

void SeedRun::Run(Simulation::Program program,
                  const std::function<void()>& script) {
  if (phase_ != Phase::kBeforeRun || program == nullptr)
    return Fail("call Simulation::Run() once in a scenario, with a program");
  phase_ = Phase::kScheduling;
  cluster_.Bootstrap(std::move(program));
  injector_.Start(&cluster_);
  if (script == nullptr) {
    cluster_.RunUntil(context_.now() + Bounded(context_.options().duration),
                      [this] { return cluster_.HaveAllReturned(); });
  } else if (!context_.has_failed()) {
    phase_ = Phase::kInScript;
    context_.Guard(HostId(), script, [] { return true; });
    phase_ = Phase::kScheduling;
  }
  injector_.Stop();
  is_finished_ = cluster_.ShutDown();
  // The page of a failed run ends at the failure.
  if (context_.has_failed()) context_.world().RemoveWatcher(recorder_);
  cluster_.EndAll();
  context_.watch().NoteProgress();
  phase_ = Phase::kAfterRun;
}

void SeedRun::Advance(sim::RealInstant end, absl::FunctionRef<bool()> is_done) {
  phase_ = Phase::kScheduling;
  cluster_.RunUntil(end, is_done);
  context_.watch().NoteProgress();
  phase_ = Phase::kInScript;
  if (context_.has_failed() && std::uncaught_exceptions() == 0)
    throw RunInterrupted();
}

void SeedRun::Inject(DrivenWorld::Action fault) {
  context_.CheckThread();
  if (phase_ == Phase::kBeforeRun || phase_ == Phase::kAfterRun)
    return Fail("a fault needs a running cluster: inject it in Run()'s script");
  if (!IsCallerDead() && !context_.has_failed() && !cluster_.is_shutting_down())
    context_.Defer(std::move(fault));
  if (SimulatedTask* const task = SimulatedTask::Current()) {
    task->YieldIfNeeded();
  } else if (phase_ == Phase::kInScript) {
    Advance(context_.now(), [] { return true; });
  }
}

HostId SeedRun::FindMachine(int machine) {
  const int count = context_.options().machines;
  if (machine < 1 || machine > count) {
    Fail(absl::StrCat("there is no machine ", machine,
                      "; the machines are numbered from 1 to ", count));
  }
  return HostId(static_cast<uint64_t>(machine));
}

void SeedRun::Fail(absl::string_view what) {
  context_.CheckThread();
  if (IsCallerDead()) return;
  context_.Fail(CallingMachine(), what);
  if (SimulatedTask* const task = SimulatedTask::Current())
    task->YieldIfNeeded();
}

// --- Simulation --------------------------------------------------------------

void Simulation::Run(Program program, const std::function<void()>& script) {
  run_.Run(std::move(program), script);
}

Simulation::Task Simulation::Start(std::function<void()> task) {
  run_.context_.CheckThread();
  const SimulatedTask* const parent = SimulatedTask::Current();
  if (parent == nullptr || task == nullptr) {
    Fail(
        "only a program can start a task: call Start() in it, with a function");
    return Task(nullptr);
  }
  return Task(std::shared_ptr<void>(
      nullptr, [join = parent->owner().StartTask(
                    std::move(task), /*is_program=*/true)](void*) { join(); }));
}

void Simulation::Task::Join() {
  joiner_.reset();
  if (SimulatedTask* const task = SimulatedTask::Current())
    task->YieldIfNeeded();
}

bool Simulation::Sleep(TimeSpan time, const std::stop_token& stop) {
  run_.context_.CheckThread();
  const auto is_stopped = [&stop] { return stop.stop_requested(); };
  if (SimulatedTask* const task = SimulatedTask::Current()) {
    // A pause that strikes here counts as time that it has slept.
    const absl::Time end = Now() + static_cast<absl::Duration>(time);
    task->Checkpoint();
    task->Wait(is_stopped, end - Now());
  } else if (run_.phase_ == SeedRun::Phase::kInScript) {
    run_.Advance(run_.context_.now() + Bounded(time), is_stopped);
  } else {
    Fail("only a task and Run()'s script can sleep, and not a callback");
  }
  return !is_stopped();
}

absl::Time Simulation::Now() const {
  run_.context_.CheckThread();
  return run_.context_.wall_time();
}

void Simulation::Note(TextView text) {
  run_.context_.CheckThread();
  if (!IsCallerDead()) run_.context_.Note(CallingMachine(), text);
}

void Simulation::Fail(TextView what) { run_.Fail(what); }

int Simulation::machine() const {
  return static_cast<int>(CallingMachine().value());
}

uint64_t Simulation::seed() const { return run_.seed_; }

void Simulation::Pause(int machine, TimeSpan time) {
  run_.Inject([this, time, host = run_.FindMachine(machine)] {
    run_.cluster_.Pause(host, Bounded(time));
  });
}

void Simulation::Partition(const std::vector<int>& side) {
  std::vector<HostId> hosts;
  hosts.reserve(side.size());
  for (const int machine : side) hosts.push_back(run_.FindMachine(machine));
  run_.Inject([this, hosts] { run_.cluster_.Partition(hosts); });
}

void Simulation::Heal() {
  run_.Inject([this] { run_.cluster_.Heal(); });
}

void Simulation::Crash(int machine) {
  run_.Inject(
      [this, host = run_.FindMachine(machine)] { run_.cluster_.Crash(host); });
}

void Simulation::Restart(int machine) {
  run_.Inject([this, host = run_.FindMachine(machine)] {
    run_.cluster_.Restart(host, /*loses_directory=*/false);
  });
}

void Simulation::RestartWithoutDirectory(int machine) {
  run_.Inject([this, host = run_.FindMachine(machine)] {
    run_.cluster_.Restart(host, /*loses_directory=*/true);
  });
}

void Simulation::Deploy(int machine) {
  run_.Inject([this, host = run_.FindMachine(machine)] {
    run_.cluster_.Deploy(host, kDeployDowntime);
  });
}

void Simulation::Revoke(TextView key) {
  run_.Inject([this, key = absl::StrCat(key)] {
    run_.cluster_.Revoke(key, /*avoided=*/HostId());
  });
}

}  // namespace cachalot
