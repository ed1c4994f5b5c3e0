#include "io/recipes/cron.h"

#include <string>
#include <utility>
#include <variant>

#include "engine/jobs/job_status.h"
#include "engine/jobs/scheduler.h"
#include "io/api/work_scope.h"
#include "io/os/clock.h"
#include "io/os/virtual_thread.h"
#include "io/recipes/coordinator_requests.h"
#include "io/recipes/host_name.h"

namespace cachalot {
namespace {

// The driver of a Scheduler with one job, which it runs in the calling thread.
class CronDriver {
 public:
  using Job = absl::FunctionRef<absl::Status(const CronRun&)>;

  CronDriver(Coordinator* coordinator, Job job)
      : scope_(*coordinator), requests_(coordinator, &clock_), job_(job) {}

  absl::Status Run(JobOptions options, const std::stop_token& stop) {
    const std::stop_callback wake(stop, [this] { requests_.Wake(); });
    scheduler_.Configure(Now(), {std::move(options)});
    while (true) {
      if (const absl::Status ending = scope_.status(); !ending.ok()) {
        if (!stop.stop_requested()) error_.Update(ending);
        if (scope_.is_orphaned()) return Result();
        scheduler_.Stop(Now(), absl::ZeroDuration());
      }
      if (stop.stop_requested() || !error_.ok())
        scheduler_.Stop(Now(), absl::InfiniteDuration());
      scheduler_.OnTime(Now());
      if (CarryOut()) continue;
      if (scheduler_.has_ended()) return Result();
      for (const auto& event :
           requests_.Wait(scheduler_.NextDeadline() - Now().fast)) {
        if (const auto* const answered = std::get_if<AnswerRequest>(&event)) {
          scheduler_.OnAnswer(Now(), answered->request, answered->answer);
        } else {
          scheduler_.OnNotice(Now(), std::get<NotifyHolder>(event));
        }
      }
    }
  }

 private:
  // A drain is an ordinary end, as the stop token is.
  absl::Status Result() const {
    const bool is_drained =
        scope_.is_draining() && absl::IsFailedPrecondition(error_);
    return is_drained ? absl::OkStatus() : error_;
  }
  JobTime Now() { return {clock_.Read().fast, ReadWallClock()}; }

  // Returns whether the scheduler has more to do at once.
  bool CarryOut() {
    SchedulerOutput out = std::exchange(scheduler_.output(), {});
    for (auto& [request, body] : out.requests)
      requests_.Submit(request, std::move(body));
    for (const RequestId request : out.withdrawals) requests_.Withdraw(request);
    for (const JobMessage& message : out.messages) {
      if (!message.refusal.has_value()) continue;
      const absl::Status why = ToStatus(*message.refusal);
      if (!absl::IsUnknown(why) && !absl::IsUnavailable(why))
        error_.Update(why);
    }
    for (const StartRun& run : out.starts) {
      const int exit_code = Execute(run);
      // Before the scheduler records a tick that cannot run here.
      if (!scope_.status().ok())
        scheduler_.Stop(Now(), absl::InfiniteDuration());
      const HeldLock* const lock = requests_.Find(run.token);
      const bool was_told =
          lock != nullptr && lock->stop_token().stop_requested();
      scheduler_.OnRunEnded(
          Now(), run.job, exit_code,
          was_told ? RunEnd::kInterrupted : RunEnd::kFinished);
      scheduler_.OnLockUnused(Now(), run.job);
    }
    return !out.starts.empty() || !out.messages.empty();
  }

  int Execute(const StartRun& run) {
    const HeldLock* const lock = requests_.Find(run.token);
    if (lock == nullptr || lock->state() == Belief::kLost)
      return JobRun::kInterrupted;
    absl::Status result;
    const auto job = [&] { result = job_({run.tick, run.attempt, *lock}); };
    if (!scope_.Run(*lock, job) || lock->state() == Belief::kLost)
      return JobRun::kInterrupted;
    return result.ok() ? 0 : 1;
  }

  RunnerScope scope_;
  Clock clock_;
  CoordinatorRequests requests_;
  const Job job_;
  Scheduler scheduler_{NameOfThisHost()};
  absl::Status error_;
};

}  // namespace

absl::Status RunCronJob(Coordinator& coordinator, TextView name,
                        const CronSchedule& schedule,
                        absl::FunctionRef<absl::Status(const CronRun&)> job,
                        const CronOptions& options) {
  if (options.stop.stop_requested()) return absl::OkStatus();
  // In a callback, no answer could arrive.
  absl::Status usable = coordinator.Connect(absl::ZeroDuration());
  if (absl::IsFailedPrecondition(usable)) return usable;
  return CronDriver(&coordinator, job)
      .Run({std::string(name),
            schedule,
            {.missed = options.missed,
             .ttl = options.ttl,
             .retries = options.retries,
             .retry_delay = options.retry_delay,
             .alert_after = options.alert_after,
             .spread = options.spread,
             .spreads_over_hosts = options.spread_hosts}},
           options.stop);
}

absl::Status RunCron(
    Coordinator& coordinator, TextView name, const CronSchedule& schedule,
    absl::FunctionRef<void(absl::Time tick, const HeldLock& lock)> job,
    const CronOptions& options) {
  const auto run = [job](const CronRun& due) {
    job(due.tick, due.lock);
    return absl::OkStatus();
  };
  return RunCronJob(coordinator, name, schedule, run, options);
}

}  // namespace cachalot
