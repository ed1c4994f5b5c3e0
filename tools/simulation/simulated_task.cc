#include "tools/simulation/simulated_task.h"

#include <algorithm>
#include <exception>

namespace cachalot {
namespace {

// A longer wait has no end, and its end would have no representation.
constexpr absl::Duration kTimedWaitMax = absl::Hours(24 * 365 * 100);

}  // namespace

SimulatedTask::SimulatedTask(RunContext* context, Owner* owner,
                             std::function<void()> run, bool is_program)
    : context_(*context),
      owner_(*owner),
      is_program_(is_program),
      thread_([this, run = std::move(run)] {
        MakeCurrent();
        if (is_killed_) return;
        context_.watch().BeginTask(static_cast<int>(owner_.host().value()));
        context_.Guard(owner_.host(), run, [this] { return !is_killed_; });
        context_.watch().EndTask();
      }) {}

bool SimulatedTask::IsReady() const {
  if (!thread_.can_run()) return false;
  if (!awaited_.has_value() || (*awaited_)()) return true;
  return !is_killed_ && wake_at_ <= context_.now();
}

void SimulatedTask::Yield() {
  context_.watch().EndTask();
  thread_.Park();
  context_.watch().BeginTask(static_cast<int>(owner_.host().value()));
}

void SimulatedTask::YieldIfNeeded() {
  if (is_killed_ || context_.has_deferred() || context_.has_failed()) Yield();
  ThrowIfKilled();
}

void SimulatedTask::Checkpoint() {
  if (!is_killed_) {
    context_.CountStep(owner_.host());
    if (is_program_) owner_.OnCheckpoint();
  }
  YieldIfNeeded();
}

void SimulatedTask::Wait(absl::FunctionRef<bool()> is_ready,
                         absl::Duration timeout) {
  Await([&] { return is_killed_ || is_ready(); }, timeout);
  ThrowIfKilled();
}

void SimulatedTask::Await(absl::FunctionRef<bool()> is_ready,
                          absl::Duration timeout) {
  awaited_.emplace(is_ready);
  // Rounded up, or a wait for a fraction of a nanosecond would take no time.
  if (timeout < kTimedWaitMax) {
    wake_at_ =
        context_.now() + absl::Ceil(std::max(timeout, absl::ZeroDuration()),
                                    absl::Nanoseconds(1));
  }
  Yield();
  awaited_.reset();
  wake_at_ = sim::RealInstant::Never();
}

void SimulatedTask::ThrowIfKilled() {
  if (!is_killed_ || std::uncaught_exceptions() > 0) return;
  thread_.SurviveTerminate();
  throw RunInterrupted();
}

}  // namespace cachalot
