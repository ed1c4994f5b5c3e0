#ifndef IO_RECIPES_OVERRUN_WATCHDOG_H_
#define IO_RECIPES_OVERRUN_WATCHDOG_H_

#include <functional>
#include <future>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "io/service/grant.h"
#include "io/service/lock_service.h"
#include "io/telemetry/log.h"

namespace cachalot {

// Ends the process if it still exists when the validity of a lock is about to
// end. It has its own thread and reads the clock itself, so a member's thread
// that is blocked does not delay it.
class OverrunWatchdog {
 public:
  // EX_SOFTWARE of sysexits.h, as in the other libraries.
  static constexpr int kExitCode = 70;

  // It trips `stop` when a quarter of the validity is left, in case the
  // member's thread has not done so at a third. `on_overrun`, unless it is
  // null, replaces the end of the process.
  OverrunWatchdog(std::shared_ptr<LockService> service,
                  std::shared_ptr<Grant> grant, std::stop_source stop,
                  std::function<void()> on_overrun);
  // Waits for a running `on_overrun`.
  ~OverrunWatchdog();
  OverrunWatchdog(const OverrunWatchdog&) = delete;
  OverrunWatchdog& operator=(const OverrunWatchdog&) = delete;

  // Errors: ResourceExhausted (no thread).
  absl::Status Start();

 private:
  void Watch();
  void SetEndangered(bool is_endangered);
  // `left`: of the validity.
  void React(absl::Duration left);
  [[noreturn]] void EndProcess(const std::string& message, absl::Duration left);
  LogText Describe(const std::string& message) const;

  const std::shared_ptr<LockService> service_;
  const std::shared_ptr<Grant> grant_;
  std::stop_source stop_;
  const std::function<void()> on_overrun_;
  // Prepared, because memory may have run out by the time of an overrun.
  const std::string overrun_message_;
  const std::string pause_message_;
  std::promise<void> end_;
  const std::future<void> has_ended_ = end_.get_future();
  bool is_endangered_ = false;  // as the service was told; of `thread_`
  std::thread thread_;
  std::function<void()> join_virtual_;  // in place of `thread_`
};

}  // namespace cachalot

#endif  // IO_RECIPES_OVERRUN_WATCHDOG_H_
