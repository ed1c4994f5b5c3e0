#ifndef IO_API_ASYNC_COORDINATOR_H_
#define IO_API_ASYNC_COORDINATOR_H_

#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/lock_event.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "io/api/coordinator_options.h"
#include "io/api/held_lock.h"
#include "io/api/lock_query.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"
#include "io/service/grant.h"
#include "io/service/status_codes.h"
#include "io/telemetry/agent_status.h"

// What the status codes mean, wherever they come from:
//
//   OK                  It is done.
//   Unknown             It may have happened, or may happen yet. IsUnknown().
//
// and of all others that nothing was changed and nothing will be; IsRefused():
//
//   AlreadyExists       TryLock(): the lock is held by another. Create(): the
//                       port is.
//   DeadlineExceeded    The wait ended first; the lock is not held. Connect():
//                       still trying.
//   FailedPrecondition  Not held, or lost; after Leave(); or a blocking call
//                       from a callback.
//   PermissionDenied    Held in this process by another owner, or taken the
//                       other way (by this program, at its local socket).
//   ResourceExhausted   Too much at once; later it may do.
//   Unavailable         No leader of a cluster was reached in time.
//   Aborted             To wait for the lock would be a deadlock: the text says
//                       who waits for what. Release what you hold
//                       (LockOptions::holding), and begin again.
//   Cancelled           Withdrawn by the caller.
//   InvalidArgument     A limit or a form; the text says which.
//   NotFound            Create(): no such host.
namespace cachalot {

struct CoordinatorParts;
class LockService;

// Who leads since a transfer.
struct NewLeader {
  MemberInfo member;
  Term term;
};

// A member that was kicked.
struct KickedMember {
  MemberInfo member;
  // For how long it may hold its locks yet, should it not give them back
  // before: it has not answered, or has something to end first. Zero: they are
  // free.
  absl::Duration remaining;
};

// What Coordinator, which has a thread, and EmbeddedCoordinator, which has
// none, have in common: one member of a cluster, and calls that do not wait.
// Thread-safe.
//
// Callbacks come on the member's thread, exactly once, and must not block it.
// When the member is closed, or refuses the call since too many are open
// (ResourceExhausted), they come at once, on the caller's thread. A callback
// that throws ends the program.
//
// A child of fork() inherits no member: there each call fails with
// FailedPrecondition, no lock is held, and the destructor leaves everything
// alone. Descriptors are closed by exec. No signals are used: a member's own
// thread blocks all but those of crashes and profilers, and never raises
// SIGPIPE. Nothing throws but std::bad_alloc; broken invariants abort.
class AsyncCoordinator {
 public:
  using LockCallback = absl::AnyInvocable<void(absl::StatusOr<HeldLock>)>;
  using LocksCallback =
      absl::AnyInvocable<void(absl::StatusOr<std::vector<LockInfo>>)>;
  using LockInfoCallback = absl::AnyInvocable<void(absl::StatusOr<LockInfo>)>;
  using WaitersCallback =
      absl::AnyInvocable<void(absl::StatusOr<std::vector<WaiterInfo>>)>;
  using MembersCallback =
      absl::AnyInvocable<void(absl::StatusOr<std::vector<MemberInfo>>)>;
  using StateCallback = absl::AnyInvocable<void(absl::StatusOr<LockState>)>;
  using EventsCallback = absl::AnyInvocable<void(absl::StatusOr<LockEvents>)>;
  using LeaderCallback = absl::AnyInvocable<void(absl::StatusOr<NewLeader>)>;
  using KickedCallback = absl::AnyInvocable<void(absl::StatusOr<KickedMember>)>;

  AsyncCoordinator(const AsyncCoordinator&) = delete;
  AsyncCoordinator& operator=(const AsyncCoordinator&) = delete;

  // Takes `key` (1 to 1024 bytes) for `ttl` (100 ms to 24 h), waiting for it in
  // the order of arrival. A second Lock() of a key in one process waits like
  // anybody else's.
  //
  // Errors: DeadlineExceeded, InvalidArgument, ResourceExhausted
  // (CoordinatorOptions::limits), Unavailable, FailedPrecondition, Aborted,
  // Unknown.
  //
  // The number is for Withdraw().
  RequestId LockAsync(TextView key, TimeSpan ttl, LockOptions options,
                      LockCallback done);
  // The same without waiting; `options.wait` means nothing.
  // Errors: AlreadyExists instead of DeadlineExceeded.
  RequestId TryLockAsync(TextView key, TimeSpan ttl, LockOptions options,
                         LockCallback done);
  // Takes back a LockAsync() that has not been answered: it is answered with
  // Cancelled.
  void Withdraw(RequestId request);

  // Extends, or gives up, the lock of `key`, for callers that have no HeldLock
  // of it. They prove their right to it: by the token of its grant, or by the
  // owner under which this program took it. Locks without an owner, and those
  // taken through the local socket, go by their token only; whoever took the
  // lock is told by its `on_change`.
  //
  // Errors: InvalidArgument (`ttl`; neither token nor owner),
  // FailedPrecondition, PermissionDenied, Unavailable, Unknown.
  void RenewAsync(TextView key, TimeSpan ttl, TextView owner,
                  StatusCallback done);
  void RenewAsync(TextView key, TimeSpan ttl, FencingToken token,
                  StatusCallback done);
  void ReleaseAsync(TextView key, TextView owner, StatusCallback done);
  void ReleaseAsync(TextView key, FencingToken token, StatusCallback done);

  // The locks whose keys begin with `prefix`, ordered by key, as the leader has
  // them: linearizable, up to 1000 locks; more come in pages, each of which is.
  // Errors: Unavailable, FailedPrecondition.
  void GetLocksAsync(TextView prefix, LocksCallback done);
  // The same by holder, session and more.
  void FindLocksAsync(LockFilter filter, LocksCallback done);

  // One lock with its holders, waiters and value: linearizable, unless
  // GetOptions::local. Errors: InvalidArgument (`key`), Unavailable,
  // FailedPrecondition.
  void GetAsync(TextView key, GetOptions options, StateCallback done);

  // OK if `token` held `key` at the leader at some instant of the call: for a
  // resource that cannot remember tokens (tools/docs/fencing.md). The uses of
  // one cached grant are not told apart. Errors: FailedPrecondition (it did
  // not), InvalidArgument, Unavailable.
  void VerifyAsync(TextView key, FencingToken token, StatusCallback done);

  // The next events of `key` from WatchOptions::from on, up to 1000; waits for
  // the first. No events: the wait has ended. Call it again with
  // LockEvents::next: then each event comes once and in order, whoever leads,
  // or LockEvents::missed says that some do not.
  //
  // Errors, after which the same cursor can be used again: Cancelled,
  // InvalidArgument, ResourceExhausted (1024 watches of this member wait),
  // Unavailable (the wait has ended in an outage), FailedPrecondition.
  void WatchAsync(TextView key, WatchOptions options, EventsCallback done);

  // Who waits for `key`, as the leader has it: whoever is served first comes
  // first. In pages, between which the queue may move.
  // Errors: InvalidArgument (`key`), Unavailable, FailedPrecondition.
  void GetWaitersAsync(TextView key, WaitersCallback done);

  // Takes `key` from whoever holds it, for administrators: its holder is told
  // `reason` (1 to 256 bytes; LossReason::kRevoked) and cannot renew it. The
  // lock passes on when the holder releases it or its validity ends, so within
  // about a minute. With `token`, only that grant is taken. Returns at once,
  // with the holder; its `remaining` is how long the lock may be held yet.
  //
  // Errors: FailedPrecondition (nobody holds it, or not under `token`),
  // InvalidArgument, Unavailable, Unknown.
  void ForceReleaseAsync(TextView key, TextView reason, FencingToken token,
                         LockInfoCallback done);

  // The members and their roles as the leader sees them: linearizable in the
  // voters; who seems alive is the leader's opinion.
  void GetMembersAsync(MembersCallback done);

  // Has another voter lead, for administrators: `who` by its name or id, or, if
  // that is empty, the one that has the most of the log. Callers of the cluster
  // wait for a moment, and no lock is lost.
  //
  // Errors: FailedPrecondition (no such member, or several; it has no vote, or
  // leads already; there is no other voter), Unavailable (it does not answer),
  // Unknown (it has not taken over in time; it may yet).
  void TransferLeadershipAsync(TextView who, LeaderCallback done);

  // Ends the membership of another process for good, for administrators: one
  // that hangs, misbehaves, or will not come back. `who` is its name or id. Its
  // vote goes at once. If it can be reached it gives its locks back and leaves;
  // its holders are told LossReason::kKicked. If not, its locks are held until
  // its leases end, since it may believe in them: KickedMember::remaining says
  // how long that takes. Started again, it comes back as a new member.
  //
  // Errors: FailedPrecondition (no such member, or several; this one; the
  // majority would be lost), Unavailable, Unknown.
  void KickAsync(TextView who, KickedCallback done);

  // Shuts this member or client down without disturbing its holders.
  //
  // From now on, acquires are refused with FailedPrecondition, waits and
  // watches end, and Election::Lead() and RunCron() return after their work.
  // Held locks stay renewed and usable. A holder may take further locks: with
  // LockOptions::holding, or in the thread of RunUnderLock(), Lead() or
  // RunCron(). After the last release it does what ShutdownAsync() does, and
  // calls back.
  //
  // At `timeout` it begins that shutdown, and calls back at once. Only then are
  // the remaining holders told to stop. None of their locks passes on before it
  // is released or its validity has ended.
  //
  // Errors: DeadlineExceeded (names the locks that were still held),
  // FailedPrecondition (destroyed meanwhile).
  void DrainAsync(TimeSpan timeout, StatusCallback done);

  // Leaves the cluster for good, and frees no lock under its holder:
  //
  // 1. The functions of RunUnderLock(), Lead() and RunCron() are told to stop,
  //    and keep their locks until they return.
  // 2. Each other lock is lost to its holder. The call waits until the lock is
  //    released or its validity has ended, so release your own locks first.
  //    Clients of this member that can move to another one keep their locks.
  // 3. It tells the members, and calls back when that is done or
  //    LeaseOptions::leave_timeout has passed. Then nothing but the destructor
  //    is of use.
  //
  // Errors: FailedPrecondition (it is a voter and could not hand over its vote,
  // so it remains a member; ShutdownAsync() is never refused).
  void LeaveAsync(StatusCallback done);

  // The same for the end of the process. With CoordinatorOptions::data_dir this
  // member keeps its place and its vote: it only hands over if it leads, and
  // the next process with that directory goes on as the same member. So all may
  // be shut down and started again, together or in turn, and the cluster goes
  // on.
  void ShutdownAsync(StatusCallback done);
  // The same as ShutdownAsync().
  void CloseAsync(StatusCallback done);

  // What this member knows by itself. At once on the member's thread, in
  // callbacks too; other threads wait for the end of its turn.

  // The locks whose keys begin with `prefix`, as this member's copy has them:
  // perhaps out of date.
  // Errors: FailedPrecondition (this node keeps no copy: of many members only
  // the voters and 16 others do; closed).
  absl::StatusOr<std::vector<LockInfo>> GetLocksLocal(TextView prefix = "");
  // The members as this one sees them. Errors: FailedPrecondition (closed).
  absl::StatusOr<std::vector<MemberInfo>> GetMembersLocal();
  // Where this member stands, for status lines. Errors: FailedPrecondition
  // (closed).
  absl::StatusOr<AgentStatus> GetStatus();

  // Allows the first bootstrap of founders with blank data directories, as
  // `cachalot init` does. One founder is enough. It does not wait for the
  // cluster, and does nothing if that exists. Call it on an operator's word,
  // and not at every start, or a missing volume again looks like a first start.
  // Errors: FailedPrecondition (no founder; an earlier cluster is known; a
  // client of an agent; closed).
  absl::Status Init();

  // Reads `key_file`, `certificates` and `access_file` of CoordinatorOptions
  // again. A member with a thread of its own does so by itself, within three
  // seconds of a change. Streams that are open go on, unless their keys or
  // certificates are refused now. What cannot be used stays as it was. Errors:
  // those of the files; FailedPrecondition (without such files; forked).
  absl::Status ReloadKeys();
  // In place of CoordinatorOptions::log_level.
  void SetLogLevel(LogLevel level);

  // Where this node can be reached.
  const Address& address() const;
  const std::string& name() const;

 protected:
  explicit AsyncCoordinator(std::unique_ptr<CoordinatorParts> parts);
  // Stops. Without LeaveAsync() before it, the others see a process that died:
  // its locks are free when their leases end. Here they are lost at once
  // (kClosed). The locks of a client pass on when the last HeldLock has been
  // destroyed, their leases have ended, or the process has exited. Calls that
  // wait in other threads end with FailedPrecondition, or with Unknown if what
  // they asked for was on its way; this waits until they have returned, and no
  // callback runs or begins after it. To be called in a callback is an error
  // that aborts the program.
  ~AsyncCoordinator();

  // For exit(): the destructor does not stop the member, because that could
  // release a lock under which another thread still works.
  void LeaveRunning();

  enum class Ending { kLeave, kShutdown };
  // The work of `waiter`, the thread that blocks until `done`, is not awaited.
  void End(Ending ending, std::thread::id waiter, StatusCallback done);

  // Init(), with the state of the bootstrap.
  absl::StatusOr<Answer> OrderInit();

  const CoordinatorParts& parts() const { return *parts_; }
  const std::shared_ptr<LockService>& service() const;
  // The lock, if LockOptions::cache asks for it and the cache has it.
  std::optional<HeldLock> TakeCached(TextView key, absl::Duration ttl,
                                     LockOptions& options);

 private:
  const std::unique_ptr<CoordinatorParts> parts_;
};

}  // namespace cachalot

#endif  // IO_API_ASYNC_COORDINATOR_H_
