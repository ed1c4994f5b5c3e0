#include "io/recipes/overrun_watchdog.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <mutex>
#include <new>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"
#include "io/os/quiet_thread.h"
#include "io/os/virtual_thread.h"
#include "io/service/end_log.h"

namespace cachalot {
namespace {

// A timed wait does not count a suspend, but the validity does.
constexpr absl::Duration kWatchdogSleepMax = absl::Milliseconds(250);

std::string SayOverrun(const Grant& grant, bool ends_process,
                       absl::string_view remedy) {
  return absl::StrCat(
      "the work under ", Escape(grant.key()),
      " has not returned, and its leadership is about to end",
      ends_process ? "; ending the process before a successor starts. " : ". ",
      remedy);
}

// From then on, the kernel ends the process whatever its threads are doing.
bool KillProcessIn(absl::Duration time) {
  sigevent event = {};
  event.sigev_notify = SIGEV_SIGNAL;
  event.sigev_signo = SIGKILL;
  timer_t timer = {};
  const itimerspec when = {.it_value = absl::ToTimespec(time)};
  return timer_create(CLOCK_BOOTTIME, &event, &timer) == 0 &&
         timer_settime(timer, 0, &when, nullptr) == 0;
}

}  // namespace

OverrunWatchdog::OverrunWatchdog(std::shared_ptr<LockService> service,
                                 std::shared_ptr<Grant> grant,
                                 std::stop_source stop,
                                 std::function<void()> on_overrun)
    : service_(std::move(service)),
      grant_(std::move(grant)),
      stop_(std::move(stop)),
      on_overrun_(std::move(on_overrun)),
      overrun_message_(SayOverrun(*grant_, on_overrun_ == nullptr,
                                  "Make the work stop sooner, or raise the ttl "
                                  "and the members' session_ttl")),
      pause_message_(SayOverrun(*grant_, on_overrun_ == nullptr,
                                "The process was paused or the machine "
                                "suspended, so the work had no time to stop")) {
}

OverrunWatchdog::~OverrunWatchdog() {
  if (service_->is_forked()) {
    ForgetParentThread(thread_);
  } else {
    end_.set_value();
  }
  if (thread_.joinable()) thread_.join();
  if (join_virtual_ != nullptr) join_virtual_();
}

absl::Status OverrunWatchdog::Start() {
  if (VirtualThread* const parent = VirtualThread::Current()) {
    join_virtual_ = parent->Start([this] { Watch(); });
    return absl::OkStatus();
  }
  absl::StatusOr<std::thread> thread = StartQuietThread([this] { Watch(); });
  if (!thread.ok()) return thread.status();
  thread_ = *std::move(thread);
  return absl::OkStatus();
}

void OverrunWatchdog::Watch() {
  absl::Duration validity;  // the longest so far
  absl::Duration sleep;
  do {
    const absl::Duration left =
        grant_->ValidUntil() - service_->ReadClock().fast;
    validity = std::max(validity, left);
    const absl::Duration margin = std::min(validity / 10, absl::Seconds(1));
    if (left <= margin) {
      React(left);
      break;
    }
    // A revoked lock runs out although the cluster answers.
    SetEndangered(left <= validity / 3 &&
                  grant_->loss_reason() == LossReason::kNone);
    if (left <= validity / 4) stop_.request_stop();
    sleep = std::min({left - margin, validity / 50, kWatchdogSleepMax});
  } while (!AwaitFuture(has_ended_, sleep));
  SetEndangered(false);
}

void OverrunWatchdog::SetEndangered(bool is_endangered) {
  if (std::exchange(is_endangered_, is_endangered) == is_endangered) return;
  static_cast<void>(service_->Post([service = service_.get(), is_endangered] {
    service->CountEndangeredLeader(is_endangered ? 1 : -1);
  }));
}

LogText OverrunWatchdog::Describe(const std::string& message) const {
  return {message,
          {{"key", grant_->key()}, {"token", grant_->token().ToString()}}};
}

void OverrunWatchdog::React(absl::Duration left) {
  // A watchdog that runs wakes before the end.
  const std::string& message =
      left > absl::ZeroDuration() ? overrun_message_ : pause_message_;
  if (on_overrun_ != nullptr) {
    PrintWithoutWaiting(message);
    if (Logger* const log = service_->driver().log())
      log->Write(LogEvent::kLeadOverrun, Describe(message));
    stop_.request_stop();
    return on_overrun_();
  }
  if (VirtualThread* const thread = VirtualThread::Current())
    return thread->ExitProcess(message);
  EndProcess(message, left);
}

void OverrunWatchdog::EndProcess(const std::string& message,
                                 absl::Duration left) {
  const bool has_time = left > absl::ZeroDuration() && KillProcessIn(left / 2);
  // The application's log may buffer its lines, or block.
  PrintWithoutWaiting(message);
  Logger* const log = service_->driver().log();
  if (has_time && log != nullptr) {
    // Only one thread may stop a log.
    static std::mutex only_one;
    only_one.lock();
    try {
      log->Write(LogEvent::kLeadOverrun, Describe(message));
      log->Stop(left / 4);
    } catch (const std::bad_alloc&) {  // NOLINT(bugprone-empty-catch)
    }
  }
  std::_Exit(kExitCode);
}

}  // namespace cachalot
