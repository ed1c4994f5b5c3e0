#include "tools/simulation/simulated_process.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "io/os/fork_guard.h"
#include "io/recipes/overrun_watchdog.h"

namespace cachalot {
namespace {

// How often a killed task may catch the exception, or wait in a destructor.
constexpr int kUnwindRoundsMax = 1000;

// A test may also link libcachalot.so, whose recipes would not see the virtual
// threads. This reference makes the linker take them from the archive.
[[gnu::used]] constexpr auto kLinksRecipes = &OverrunWatchdog::Start;

LogLevel LevelToLog(const CoordinatorOptions& member) {
  return member.log == nullptr ? LogLevel::kWarning
                               : std::min(member.log_level, LogLevel::kWarning);
}

}  // namespace

SimulatedProcess::SimulatedProcess(RunContext* context, sim::HostId host,
                                   ProgramWatcher* watcher)
    : context_(*context),
      host_(host),
      watcher_(*watcher),
      log_(Logger::CreateWithoutThread(
          LevelToLog(context->options().member),
          [this](const LogRecord& record) { WriteLog(record); })) {
  WorldDriver::Listener* const listener = this;
  auto driver =
      std::make_unique<WorldDriver>(&context_.time(), host_, listener, log_);
  driver_ = driver.get();
  // Only the options of the service. The World has those of the node.
  const CoordinatorOptions& member = context_.options().member;
  CoordinatorOptions options;
  options.limits = member.limits;
  options.on_left = member.on_left;
  options.on_standing = [this, &member](const Standing& standing) {
    has_session_ = standing.has_leader && standing.has_session;
    if (member.on_standing != nullptr) member.on_standing(standing);
  };
  coordinator_ =
      CoordinatorPeer::Create(std::move(driver), log_, std::move(options))
          .value();
}

SimulatedProcess::~SimulatedProcess() { End(/*is_orderly=*/false); }

void SimulatedProcess::WriteLog(const LogRecord& record) {
  if (driver_ == nullptr) return;  // a process that has ended says nothing
  if (record.level >= LogLevel::kWarning)
    context_.Note(host_, absl::StrCat("cachalot: ", record.message));
  const CoordinatorOptions& member = context_.options().member;
  if (member.log == nullptr || record.level < member.log_level) return;
  LogRecord timed = record;
  timed.time = context_.wall_time();
  member.log(timed);
}

// --- Tasks -------------------------------------------------------------------

void SimulatedProcess::Run(const Simulation::Program* program) {
  has_program_ = true;
  // Each process has its own copy of what the program has captured by value.
  StartTask(
      [this, run = *program] {
        run(*coordinator_, shutdown_.get_token());
        has_returned_ = true;
      },
      /*is_program=*/true);
}

std::function<void()> SimulatedProcess::StartTask(std::function<void()> run,
                                                  bool is_program) {
  SimulatedTask::Owner* const owner = this;
  tasks_.push_back(std::make_shared<SimulatedTask>(&context_, owner,
                                                   std::move(run), is_program));
  if (driver_ == nullptr) tasks_.back()->Kill();
  return [task = std::weak_ptr(tasks_.back())] {
    const auto has_ended = [&task] {
      return task.expired() || task.lock()->has_ended();
    };
    SimulatedTask* const caller = SimulatedTask::Current();
    if (caller != nullptr && !has_ended())
      caller->Await(has_ended, absl::InfiniteDuration());
  };
}

void SimulatedProcess::FindReady(std::vector<SimulatedTask*>& ready,
                                 sim::RealInstant& wake_at) {
  if (is_paused_) return;
  if (interrupted_ != nullptr) return ready.push_back(interrupted_);
  std::erase_if(tasks_, [](const auto& task) { return task->has_ended(); });
  for (const std::shared_ptr<SimulatedTask>& task : tasks_) {
    if (task->IsReady()) ready.push_back(task.get());
    wake_at = std::min(wake_at, task->wake_at());
  }
}

void SimulatedProcess::OnAnswered(const AnswerRequest& answer) {
  if (answer.answer.outcome != Outcome::kOk) return;
  if (const std::optional<Client::Held> held =
          driver_->node().client().Find(answer.request)) {
    watcher_.OnGranted(host_, held->key);
  }
}

// The caller goes on with the reading from before the pause, as it would on a
// real machine.
void SimulatedProcess::OnClockRead() {
  SimulatedTask* const task = SimulatedTask::Current();
  if (task == nullptr || !task->is_program() || &task->owner() != this) return;
  watcher_.OnStep(host_, /*is_check=*/true);
  if (!context_.has_deferred()) return;
  interrupted_ = task;
  task->Yield();
  interrupted_ = nullptr;
}

// --- Faults and the end ------------------------------------------------------

void SimulatedProcess::Pause() {
  was_paused_ = true;
  if (!std::exchange(is_paused_, true)) context_.world().Pause(host_);
}

void SimulatedProcess::Resume() {
  if (std::exchange(is_paused_, false)) context_.world().Resume(host_);
}

// No work can stop in time while its process is paused. Otherwise the work is
// at fault.
void SimulatedProcess::Exit(absl::string_view why) {
  has_exited_ = true;
  if (was_paused_) return context_.Note(host_, absl::StrCat("cachalot: ", why));
  context_.Fail(host_, why);
}

void SimulatedProcess::End(bool is_orderly) {
  if (coordinator_ == nullptr) return;
  while (interrupted_ != nullptr) {
    Resume();
    interrupted_->Resume();
  }
  log_->WriteQueued();
  for (const std::shared_ptr<SimulatedTask>& task : tasks_) task->Kill();
  WorldDriver& driver = *std::exchange(driver_, nullptr);
  if (!is_orderly) driver.Kill();
  CoordinatorPeer::StopService(*coordinator_);
  if (UnwindTasks()) {
    coordinator_ = nullptr;
  } else {
    if (!context_.has_failed()) {
      context_.NoteFault(absl::StrCat(
          "a task on ", sim::HostName(host_),
          " cannot be unwound, so some of its destructors never run: it waits "
          "in a destructor, or does not rethrow in catch (...)"));
    }
    // Its destructor would wait for the calls of that task.
    log_->Stop(absl::ZeroDuration());
    KeepForever(std::shared_ptr<Coordinator>(std::move(coordinator_)));
  }
  tasks_.clear();
}

// The youngest goes first, because it may refer to the stack of its parent.
bool SimulatedProcess::UnwindTasks() {
  bool has_run = true;
  for (int round = 0; has_run && round < kUnwindRoundsMax; ++round) {
    has_run = false;
    for (size_t i = tasks_.size(); i-- > 0;) {
      SimulatedTask& task = *tasks_[i];
      if (!task.IsReady()) continue;
      task.Resume();
      has_run = true;
    }
  }
  return absl::c_all_of(tasks_,
                        [](const auto& task) { return task->has_ended(); });
}

}  // namespace cachalot
