#ifndef IO_RECIPES_ELECTION_H_
#define IO_RECIPES_ELECTION_H_

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/api/coordinator.h"
#include "io/api/held_lock.h"
#include "io/api/lock_query.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"

namespace cachalot {

struct ElectionOptions {
  // Who leads, as Leader() shows it to everybody; at most 64 bytes. Empty: the
  // name of the coordinator.
  std::string label;
  // How soon another can lead when this one dies or hangs, at most; renewed
  // meanwhile, by the member's own thread.
  TimeSpan ttl = absl::Seconds(15);
  // Told once when the leadership is lost, but not by Resign(), nor if the
  // candidate notices first and campaigns again. As LockOptions::on_change: on
  // the member's thread, must not block or throw.
  std::function<void(LossReason)> on_lost;
};

// Who leads, as observers see it.
struct Leadership {
  // Reads it from the lock of an election.
  static Leadership Of(const LockState& lock);
  // The value of that lock when the leader with `token` has proclaimed `value`.
  // It names the token, since the next leader inherits it.
  static std::string ToLockValue(FencingToken token, absl::string_view value);

  FencingToken token;  // none: nobody leads
  std::string label;
  std::string value;  // what this leader has proclaimed

  friend bool operator==(const Leadership&, const Leadership&) = default;
};

// One candidate for the leadership of `name`: the leader holds the lock
// "election/NAME". Thread-safe.
//
//   Election election(coordinator.get(), "scheduler");
//   if (election.Campaign().ok()) Schedule(election.stop_token());
//   election.Resign();
class Election {
 public:
  // `coordinator` is not owned and outlives the election. `name` has 1 to 1000
  // bytes.
  Election(Coordinator* coordinator, std::string name,
           ElectionOptions options = {});
  // Resigns, without waiting for that to be done.
  ~Election();
  Election(const Election&) = delete;
  Election& operator=(const Election&) = delete;

  // Waits until this candidate leads, in the order of arrival; at once if it
  // does, and then a leader that is no longer suspect has a new stop_token().
  // `stop` ends the wait.
  // Errors: DeadlineExceeded, Cancelled, InvalidArgument (the name, the label),
  // FailedPrecondition (it campaigns in another thread), and those of
  // Coordinator::Lock().
  absl::Status Campaign(TimeSpan wait = absl::InfiniteDuration(),
                        std::stop_token stop = {}) ABSL_LOCKS_EXCLUDED(mutex_);
  // Tells observers `value`, up to 4076 bytes: the leader's address, for
  // example. Errors: FailedPrecondition (it does not lead), those of
  // HeldLock::SetValue().
  absl::Status Proclaim(TextView value) ABSL_LOCKS_EXCLUDED(mutex_);
  // Lets the next one lead. Without effect if this one does not.
  // Errors: Unavailable, Unknown (the next one may have to wait for the lease).
  absl::Status Resign() ABSL_LOCKS_EXCLUDED(mutex_);

  // By a fresh look at the clock: right even if this process was paused.
  bool is_leader() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Of the leadership: higher than those before. None if it does not lead.
  FencingToken token() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Trips when the leadership is in danger or lost; has tripped if it does not
  // lead.
  std::stop_token stop_token() const ABSL_LOCKS_EXCLUDED(mutex_);

  // The label of whoever leads now, as the cluster's leader knows it; nothing
  // if nobody leads.
  // Errors: InvalidArgument (the name), those of Coordinator::Get().
  absl::StatusOr<std::optional<std::string>> Leader() const;
  // Tells who leads now, and then each change, in this thread until `stop`
  // trips. Of changes that follow each other closely it tells the last. An
  // observer need not campaign.
  // Errors: Cancelled, InvalidArgument (the name), ResourceExhausted,
  // FailedPrecondition (closed).
  absl::Status Observe(absl::FunctionRef<void(const Leadership&)> tell,
                       std::stop_token stop) const;

 private:
  class Term;

  // Errors: InvalidArgument.
  absl::Status CheckName() const;
  // Takes the lock out of this object: it must not be given up under `mutex_`,
  // which its callback may want.
  std::shared_ptr<HeldLock> TakeLock() ABSL_LOCKS_EXCLUDED(mutex_);

  Coordinator* const coordinator_;
  const std::string key_;
  const ElectionOptions options_;

  mutable absl::Mutex mutex_;
  bool is_campaigning_ ABSL_GUARDED_BY(mutex_) = false;
  std::shared_ptr<HeldLock> lock_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<Term> term_ ABSL_GUARDED_BY(mutex_);  // of `lock_`
};

}  // namespace cachalot

#endif  // IO_RECIPES_ELECTION_H_
