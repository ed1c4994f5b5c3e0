#include "io/recipes/cron.h"

#include <condition_variable>
#include <mutex>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/types/backup.h"

namespace cachalot {
namespace {

// By the steady clock, or until `stop` trips.
void Sleep(absl::Duration duration, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(
      lock, stop, absl::ToChronoNanoseconds(duration), [] { return false; });
}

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
    const auto run = [&](absl::Time tick) {
      if (lock->state() != Belief::kLost) job(tick, *lock);
    };
    const absl::Status ended = RunTicks(schedule, options.missed, lock->value(),
                                        {absl::Now, pause, record, run});
    if (absl::IsResourceExhausted(ended)) return ended;
  }
  return absl::OkStatus();
}

}  // namespace cachalot
