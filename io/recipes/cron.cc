#include "io/recipes/cron.h"

#include <condition_variable>
#include <mutex>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/types/backup.h"
#include "io/recipes/job_runner.h"

namespace cachalot {
namespace {

// By the steady clock, or until `stop` trips.
void Sleep(absl::Duration duration, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(
      lock, stop, absl::ToChronoNanoseconds(duration), [] { return false; });
}

class MemberJobStore : public JobStore {
 public:
  MemberJobStore(Coordinator* coordinator, absl::string_view job_key)
      : coordinator_(*coordinator),
        key_(absl::StrCat(job_key, kJobStatusSuffix)) {}

  // The coordinator bounds all but the wait for the lock by its own timeout.
  absl::StatusOr<JobStatus> Read(absl::Duration /*patience*/) override {
    const absl::StatusOr<LockState> state = coordinator_.Get(key_);
    if (!state.ok()) return state.status();
    return JobStatus::Parse(state->value);
  }

  absl::Status Update(absl::Duration patience,
                      absl::FunctionRef<void(JobStatus&)> change) override {
    absl::StatusOr<HeldLock> lock =
        coordinator_.Lock(key_, kJobStatusTtl, {.wait = patience});
    if (!lock.ok()) return lock.status();
    JobStatus status = JobStatus::Parse(lock->value());
    change(status);
    return lock->SetValue(status.ToString(), {.stays = true});
  }

 private:
  Coordinator& coordinator_;
  const std::string key_;
};

}  // namespace

absl::Status RunCron(
    Coordinator& coordinator, absl::string_view name,
    const CronSchedule& schedule,
    absl::FunctionRef<void(absl::Time tick, const HeldLock& lock)> job,
    const CronOptions& options) {
  const std::stop_token& stop = options.stop;
  while (!stop.stop_requested()) {
    absl::StatusOr<HeldLock> lock =
        coordinator.Lock(absl::StrCat(kCronPrefix, name), options.ttl,
                         {.stop = stop, .renew = true});
    if (!lock.ok()) {
      const absl::Status& why = lock.status();
      if (absl::IsCancelled(why) || absl::IsUnknown(why) ||
          absl::IsUnavailable(why) || absl::IsDeadlineExceeded(why)) {
        continue;
      }
      return why;
    }
    // Once it has tripped the lock is given up, or each job would end at once.
    const std::stop_token in_danger = lock->stop_token();
    const auto pause = [&](absl::Duration duration) {
      Sleep(duration, stop);
      return !stop.stop_requested() && !in_danger.stop_requested();
    };
    const auto record = [&](const std::string& value) {
      // See TickRunner::record.
      absl::Status written = coordinator.Verify(lock->key(), lock->token());
      if (!written.ok()) return written;
      do {
        written = lock->SetValue(value, {.stays = true});
      } while (absl::IsUnknown(written) && !stop.stop_requested());
      return written;
    };
    const auto run = [&](absl::Time tick, absl::FunctionRef<void(int)> ended) {
      if (lock->state() != Belief::kLost) job(tick, *lock);
      ended(lock->state() == Belief::kLost ? JobRun::kInterrupted : 0);
    };
    MemberJobStore store(&coordinator, lock->key());
    const absl::Status ended = RunJob(schedule, options.missed, lock->value(),
                                      {.token = lock->token(),
                                       .host = NameOfThisHost(),
                                       .store = &store,
                                       .now = absl::Now,
                                       .pause = pause,
                                       .record = record,
                                       .run = run,
                                       .warn = [](absl::string_view) {}});
    if (absl::IsResourceExhausted(ended)) return ended;
  }
  return absl::OkStatus();
}

}  // namespace cachalot
