// Election::Lead().

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "io/api/work_scope.h"
#include "io/os/escape.h"
#include "io/os/virtual_thread.h"
#include "io/recipes/election.h"
#include "io/recipes/election_term.h"
#include "io/recipes/overrun_watchdog.h"
#include "io/service/end_log.h"
#include "io/service/lock_service.h"

namespace cachalot {
namespace {

constexpr absl::Duration kCampaignPause = absl::Milliseconds(500);

bool MayPass(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsUnknown(status) ||
         absl::IsDeadlineExceeded(status) || absl::IsResourceExhausted(status);
}

void PauseCampaign(const std::stop_token& stop) {
  if (VirtualThread* const thread = VirtualThread::Current())
    return thread->Wait([&] { return stop.stop_requested(); }, kCampaignPause);
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(
      lock, stop, absl::ToChronoNanoseconds(kCampaignPause),
      [] { return false; });
}

}  // namespace

// One call of Lead(). It counts as a runner, so the coordinator's destructor
// waits for it whenever it could still use the coordinator.
class Election::LeaderLoop {
 public:
  LeaderLoop(Election& election, LeaderWork work)
      : election_(election),
        work_(work),
        service_(election.coordinator_->service()),
        scope_(*election.coordinator_) {}

  absl::Status Run(const std::stop_token& shutdown) {
    const auto end = [this] { end_.request_stop(); };
    const std::stop_callback on_shutdown(shutdown, end);
    const std::stop_callback on_drain(service_->drain().token(), end);
    absl::Status reported;
    while (!is_ending()) {
      absl::Status elected =
          election_.Acquire(absl::InfiniteDuration(), end_.get_token());
      if (elected.ok()) {
        if (std::optional<absl::Status> result = Serve()) return *result;
        reported = absl::OkStatus();
      } else if (!is_ending()) {
        if (!MayPass(elected)) return elected;
        if (elected.code() != reported.code())
          LogInterruption(elected.message());
        reported = elected;
        PauseCampaign(end_.get_token());
      }
    }
    return absl::OkStatus();
  }

 private:
  bool is_ending() const {
    return end_.stop_requested() || !scope_.status().ok();
  }

  // One leadership. Returns the result of Lead(), or nothing to campaign again.
  std::optional<absl::Status> Serve() {
    absl::ReleasableMutexLock lock(&election_.mutex_);
    const std::shared_ptr<HeldLock> held = election_.lock_;
    std::stop_source stop = election_.term_->source();
    lock.Release();
    // If the work throws, too.
    const absl::Cleanup resign = [this] { election_.TakeLock(); };
    const uint64_t outage_errors = service_->outage_errors();
    const absl::Status result = Work(*held, stop);
    if (service_->is_forked()) return result;
    const Belief belief = held->state();
    // A call of the work can time out before the leadership is in danger.
    const bool met_outage =
        (absl::IsUnavailable(result) || absl::IsUnknown(result)) &&
        service_->outage_errors() != outage_errors;
    if (is_ending() ||
        (belief == Belief::kHeld && !stop.stop_requested() && !met_outage)) {
      // A release that fails is one that comes later, by the end of the lease.
      if (belief == Belief::kHeld) held->Release().IgnoreError();
      // A drain refuses the acquires of the work with FailedPrecondition.
      const bool was_stopped =
          absl::IsCancelled(result) || absl::IsFailedPrecondition(result);
      return is_ending() && was_stopped ? absl::OkStatus() : result;
    }
    LogInterruption(absl::StrCat(
        "the leadership was ", belief == Belief::kLost ? "lost" : "in danger",
        result.ok() ? "" : ", and the work returned " + result.ToString()));
    return std::nullopt;
  }

  absl::Status Work(const HeldLock& held, std::stop_source& stop) {
    const auto trip = [&stop] { stop.request_stop(); };
    const std::stop_callback on_end(end_.get_token(), trip);
    const std::stop_callback on_danger(held.stop_token(), trip);
    if (stop.stop_requested()) return absl::OkStatus();
    OverrunWatchdog watchdog(service_, held.grant_, stop,
                             election_.options_.on_overrun);
    absl::Status result = watchdog.Start();
    if (result.ok())
      scope_.Run(held, [&] { result = work_(held, stop.get_token()); });
    return result;
  }

  void LogInterruption(absl::string_view reason) {
    const std::string& key = election_.key_;
    LogOrPrint(service_->driver().log(), LogEvent::kLeadInterrupted,
               {absl::StrCat("campaigning for ", Escape(key),
                             " again: ", Escape(reason)),
                {{"key", key}, {"reason", absl::StrCat(reason)}}});
  }

  Election& election_;
  const LeaderWork work_;
  const std::shared_ptr<LockService> service_;
  RunnerScope scope_;
  std::stop_source end_;  // trips at the shutdown or a drain
};

absl::Status Election::RunLeader(LeaderWork work,
                                 const std::stop_token& shutdown) {
  absl::Status usable = CheckName();
  if (coordinator_->service()->is_forked())
    usable.Update(coordinator_->service()->ClosedError());
  if (!usable.ok()) return usable;
  {
    const absl::MutexLock lock(&mutex_);
    if (is_campaigning_ || is_in_lead_ || lock_ != nullptr) {
      return absl::FailedPreconditionError(
          "this candidate already campaigns or leads: use another Election, or "
          "call Resign() first");
    }
    is_in_lead_ = true;
  }
  const absl::Cleanup leave = [this] {
    const absl::MutexLock lock(&mutex_);
    is_in_lead_ = false;
  };
  return LeaderLoop(*this, work).Run(shutdown);
}

}  // namespace cachalot
