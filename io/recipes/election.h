#ifndef IO_RECIPES_ELECTION_H_
#define IO_RECIPES_ELECTION_H_

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <type_traits>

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
  // Replaces the end of the process if the work of Lead() has not returned in
  // time. A successor may then start beside that work. Called on another
  // thread, once for each leadership; must not throw.
  std::function<void()> on_overrun;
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
//   absl::Status led = election.Lead(
//       [](const HeldLock& held, std::stop_token stop) {
//         while (!stop.stop_requested()) Tick(held.token());
//       },
//       shutdown);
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

  // Campaigns, and calls `work(const HeldLock&, std::stop_token)` in this
  // thread while this candidate leads. `work` returns nothing or a status.
  //
  // The token trips at `shutdown`, at any end of the coordinator, such as
  // Drain(), and when the leadership is in danger or lost. Lead() resigns only
  // after `work` has returned or thrown. It campaigns again if the leadership
  // was in danger or lost, or if `work` returns the Unavailable or Unknown of a
  // call to this coordinator. Otherwise it returns the result of `work`. After
  // a shutdown, Cancelled and FailedPrecondition count as OK.
  //
  // If `work` has not returned when a tenth of the validity is left, or 1 s if
  // that is less, Lead() ENDS THE PROCESS with exit code 70, so that no
  // successor starts beside it. See ElectionOptions::on_overrun.
  //
  // Errors: those of `work`; those of Campaign() that a retry cannot cure.
  template <typename Work>
  absl::Status Lead(Work&& work, std::stop_token shutdown = {}) {
    const auto with_status = [&](const HeldLock& held, std::stop_token stop) {
      if constexpr (std::is_void_v<decltype(work(held, stop))>) {
        work(held, stop);
        return absl::OkStatus();
      } else {
        return absl::Status(work(held, stop));
      }
    };
    return RunLeader(with_status, shutdown);
  }

  // Campaign() and Resign() are the steps of Lead(), without its protection:
  // nothing ends a caller that works on after its leadership.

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
  // Errors: Unavailable, Unknown (the next one may have to wait for the lease),
  // FailedPrecondition (during Lead()).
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
  class LeaderLoop;
  using LeaderWork =
      absl::FunctionRef<absl::Status(const HeldLock&, std::stop_token)>;

  absl::Status RunLeader(LeaderWork work, const std::stop_token& shutdown);
  // Waits for the lock, and makes it that of this object.
  absl::Status Acquire(TimeSpan wait, std::stop_token stop)
      ABSL_LOCKS_EXCLUDED(mutex_);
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
  bool is_in_lead_ ABSL_GUARDED_BY(mutex_) = false;
  std::shared_ptr<HeldLock> lock_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<Term> term_ ABSL_GUARDED_BY(mutex_);  // of `lock_`
};

}  // namespace cachalot

#endif  // IO_RECIPES_ELECTION_H_
