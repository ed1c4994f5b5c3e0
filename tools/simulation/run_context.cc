#include "tools/simulation/run_context.h"

#include <exception>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "io/os/virtual_thread.h"

namespace cachalot {
namespace {

constexpr int kStepsAtOnceMax = 100'000;

// A data centre's network, and machines that are not overloaded. The faults
// that matter to a program come from the FaultInjector.
sim::WorldOptions OrdinaryWorld() {
  sim::WorldOptions options;
  options.network.answers_return = true;
  options.scheduling = {absl::Microseconds(20), absl::Microseconds(200)};
  return options;
}

}  // namespace

RunContext::RunContext(const SimulationOptions* options,
                       sim::ChoiceSource* choices, HangWatch* watch)
    : options_(*options),
      choices_(choices),
      watch_(*watch),
      time_(OrdinaryWorld(), choices) {}

void RunContext::CheckThread() const {
  if (VirtualThread::Current() != nullptr ||
      std::this_thread::get_id() == scenario_thread_) {
    return;
  }
  watch_.Abort(
      "a thread that the simulation does not schedule has called it, or its "
      "Coordinator. Use Simulation::Start() instead of std::thread");
}

std::string RunContext::FormatNow() const {
  return absl::StrFormat("%.3f s",
                         absl::ToDoubleSeconds(now() - sim::RealInstant()));
}

void RunContext::Note(sim::HostId host, absl::string_view text) {
  if (has_failed()) return;
  world().Annotate(host, text);
  story_.lines.push_back(absl::StrCat(
      FormatNow(), host == sim::HostId() ? "" : " on " + sim::HostName(host),
      ": ", text));
}

void RunContext::NoteFault(absl::string_view text) {
  story_.faults.push_back(absl::StrCat(FormatNow(), ": ", text));
  story_.lines.push_back(story_.faults.back());
}

void RunContext::Fail(sim::HostId host, absl::string_view what) {
  if (has_failed()) return;
  if (what.empty()) what = "Fail() was called";
  world().Annotate(host, what, /*is_failure=*/true);
  story_.failure = {
      absl::StrCat(what),
      absl::StrCat(" at ", FormatNow(),
                   host == sim::HostId() ? "" : " on " + sim::HostName(host))};
}

void RunContext::Guard(sim::HostId host, absl::FunctionRef<void()> code,
                       absl::FunctionRef<bool()> counts) {
  try {
    code();
  } catch (const RunInterrupted&) {
    return;
  } catch (const std::exception& error) {
    if (counts())
      Fail(host, absl::StrCat("uncaught exception, ", error.what()));
  } catch (...) {
    if (counts()) Fail(host, "uncaught exception, which is no std::exception");
  }
}

void RunContext::RunDeferred() {
  DrivenWorld::Action action = std::move(deferred_.front());
  deferred_.pop_front();
  action();
}

void RunContext::CountStep(sim::HostId host) {
  watch_.NoteProgress();
  if (std::exchange(last_step_at_, now()) != now()) steps_at_once_ = 0;
  if (++steps_at_once_ < kStepsAtOnceMax) return;
  Fail(host,
       "a task loops while no simulated time passes. Call Simulation::Sleep() "
       "before it retries");
}

}  // namespace cachalot
