#include "io/recipes/overrun_watchdog.h"

#include <algorithm>
#include <cstdlib>
#include <mutex>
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

}  // namespace

OverrunWatchdog::OverrunWatchdog(std::shared_ptr<LockService> service,
                                 std::shared_ptr<Grant> grant,
                                 std::stop_source stop,
                                 std::function<void()> on_overrun)
    : service_(std::move(service)),
      grant_(std::move(grant)),
      stop_(std::move(stop)),
      on_overrun_(std::move(on_overrun)) {}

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

void OverrunWatchdog::React(absl::Duration left) {
  Logger* const log = service_->driver().log();
  LogText text = {
      absl::StrCat(
          "the work under ", Escape(grant_->key()),
          " has not returned, and its leadership is about to end",
          on_overrun_ == nullptr
              ? "; ending the process before a successor starts. Make the work "
                "stop sooner, or raise the ttl and the members' session_ttl"
              : ""),
      {{"key", grant_->key()}, {"token", grant_->token().ToString()}}};
  if (on_overrun_ != nullptr) {
    LogOrPrint(log, LogEvent::kLeadOverrun, std::move(text));
    stop_.request_stop();
    return on_overrun_();
  }
  if (VirtualThread* const thread = VirtualThread::Current())
    return thread->ExitProcess(text.message);
  // The application's log may buffer its lines, or block.
  PrintWithoutWaiting(text.message);
  // Only one thread may stop a log.
  static std::mutex only_one;
  only_one.lock();
  if (log != nullptr) {
    log->Write(LogEvent::kLeadOverrun, std::move(text));
    log->Stop(std::max(left / 4, absl::ZeroDuration()));
  }
  std::_Exit(kExitCode);
}

}  // namespace cachalot
