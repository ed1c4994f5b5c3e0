#ifndef IO_API_COORDINATOR_H_
#define IO_API_COORDINATOR_H_

#include <memory>
#include <stop_token>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "io/api/async_coordinator.h"
#include "io/api/coordinator_options.h"
#include "io/api/held_lock.h"
#include "io/api/lock_result.h"
#include "io/api/run_result.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"
#include "io/api/work_scope.h"
#include "io/telemetry/log.h"

// Cachalot in a process: one member of a cluster, and the locks it takes.
//
//   CoordinatorOptions options;
//   options.bind = "localhost:7946";
//   options.seeds = {"localhost:7946"};
//   auto coordinator = Coordinator::Create(options).value();
//   coordinator->Connect(absl::Seconds(10));
//   absl::StatusOr<HeldLock> lock =
//       coordinator->Lock("example-key", absl::Seconds(30));
namespace cachalot {

class EngineDriver;

// One member of a cluster, with a thread of its own. Thread-safe.
//
// Each operation has a blocking form and one that calls back, on that thread:
// async_coordinator.h has those, and says what the status codes mean. Callbacks
// may call the asynchronous forms; a blocking form fails there.
//
// Durations are absl's or std::chrono's, as TimeSpan says.
class Coordinator : public AsyncCoordinator {
 public:
  // Binds and begins to look for the cluster, in a thread of its own.
  //
  // A seed's name that cannot be looked up is no error.
  // Errors: InvalidArgument, NotFound (the host of `bind` or `advertise`),
  // Unavailable (the name service does not know it now), AlreadyExists (port or
  // local socket taken), PermissionDenied (port), Internal.
  static absl::StatusOr<std::unique_ptr<Coordinator>> Create(
      CoordinatorOptions options);

  // Waits for RunUnderLock() and RunCron() in other threads, as Shutdown()
  // does. Then it stops, as ~AsyncCoordinator() says. Within exit(), it waits
  // for at most 10 s; locks that are still in use then last until the process
  // has ended.
  ~Coordinator();

  // Waits until locks can be taken. Not needed: a Lock() waits by itself.
  // Errors: DeadlineExceeded (names the cause, such as a quarantine; it goes on
  // trying), Cancelled (by `stop`), FailedPrecondition (in a callback; after
  // Leave(); closed).
  absl::Status Connect(TimeSpan timeout, std::stop_token stop = {});

  // AsyncCoordinator::Init(), which succeeds only when the cluster exists.
  // Errors: those of that call; DeadlineExceeded (names the founders that are
  // missing or disagree; the order stands while this member runs).
  absl::Status Init(TimeSpan timeout);
  using AsyncCoordinator::Init;

  // Replaces `lock` by a grant of the same key under `options`, for example in
  // another mode. Nobody comes in between: it asks with `lock` among
  // LockOptions::holding, and releases `lock` once it has the new grant. That
  // has its own token, lease and stop_token(), and only the keys of `options`.
  // Without `renew`, a lock of RunUnderLock() or WorkQueue::Claim() stays
  // renewed as it was, and its `max_hold` counts anew. No other option carries
  // over.
  // Errors: those of Lock(); then `lock` is as it was.
  absl::Status Convert(HeldLock& lock, TimeSpan ttl, LockOptions options);

  // These wait for what LockAsync() and the others call back with; the same
  // arguments and errors. Also FailedPrecondition: in a callback.

  // The lock is held only while the result exists. LockSet locks by key.
  LockResult Lock(TextView key, TimeSpan ttl, LockOptions options = {});
  LockResult TryLock(TextView key, TimeSpan ttl, LockOptions options = {});
  absl::Status Renew(TextView key, TimeSpan ttl, TextView owner);
  absl::Status Renew(TextView key, TimeSpan ttl, FencingToken token);
  absl::Status Release(TextView key, TextView owner);
  absl::Status Release(TextView key, FencingToken token);
  absl::StatusOr<std::vector<LockInfo>> GetLocks(TextView prefix = "");
  absl::StatusOr<std::vector<LockInfo>> FindLocks(LockFilter filter);
  absl::StatusOr<LockState> Get(TextView key, GetOptions options = {});
  absl::Status Verify(TextView key, FencingToken token);
  absl::StatusOr<LockEvents> Watch(TextView key, WatchOptions options);
  absl::StatusOr<std::vector<WaiterInfo>> GetWaiters(TextView key);
  absl::StatusOr<LockInfo> ForceRelease(TextView key, TextView reason,
                                        FencingToken token = {});
  absl::StatusOr<std::vector<MemberInfo>> GetMembers();
  absl::StatusOr<NewLeader> TransferLeadership(TextView who = "");
  absl::StatusOr<KickedMember> Kick(TextView who);
  // Then nothing but the destructor is of use. Drain() is the way to shut down.
  absl::Status Drain(TimeSpan timeout);
  absl::Status Leave();
  absl::Status Shutdown();
  absl::Status Close();

  // Runs `fn` while it holds `key`, which is kept renewed meanwhile and given
  // up afterwards, also if `fn` throws. `fn` takes the HeldLock&, or a
  // std::stop_token that trips when the lock is in danger or lost, or nothing.
  //
  // Returns what `fn` does (an absl::Status or absl::StatusOr as it is, a value
  // in a StatusOr, nothing as OK). If the lock was lost meanwhile, Unknown
  // replaces a success. If the lock was not granted `fn` is not called, and the
  // error is that of Lock().
  //
  // Leave(), Shutdown(), Close() and the destructor trip the token, and wait
  // until `fn` has returned, unless `fn` itself calls them.
  template <typename Fn>
  RunResult<Fn> RunUnderLock(TextView key, LockOptions options, Fn fn) {
    return RunUnderLock(key, absl::Seconds(15), std::move(options),
                        std::move(fn));
  }
  template <typename Fn>
  RunResult<Fn> RunUnderLock(TextView key, TimeSpan ttl, LockOptions options,
                             Fn fn);

 private:
  friend class CoordinatorPeer;  // tools/simulation
  friend class Election;
  friend class RunnerScope;

  // A coordinator of what `driver` runs, with the part of the options that is
  // not the driver's.
  static absl::StatusOr<std::unique_ptr<Coordinator>> Over(
      std::unique_ptr<EngineDriver> driver, std::shared_ptr<Logger> log,
      CoordinatorOptions options);
  explicit Coordinator(std::unique_ptr<CoordinatorParts> parts);
};

template <typename Fn>
RunResult<Fn> Coordinator::RunUnderLock(TextView key, TimeSpan ttl,
                                        LockOptions options, Fn fn) {
  options.renew = true;
  const Grant::ImpliedRenewal renewal = {options.max_hold,
                                         options.must_progress};
  absl::StatusOr<HeldLock> lock = Lock(key, ttl, std::move(options));
  if (!lock.ok()) return lock.status();
  lock->grant_->set_implied_renewal(renewal);
  const WorkScope work(*lock);
  if (!work.status().ok()) return work.status();
  RunResult<Fn> result = ResultUnderLock(fn, *lock);
  if (result.ok()) {
    if (absl::Status held = work.CheckLock(); !held.ok()) result = held;
  }
  // A release that fails is one that comes later, by the end of the lease.
  lock->Release().IgnoreError();
  return result;
}

}  // namespace cachalot

#endif  // IO_API_COORDINATOR_H_
