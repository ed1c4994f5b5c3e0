#ifndef IO_API_HELD_LOCK_H_
#define IO_API_HELD_LOCK_H_

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"
#include "io/service/grant.h"

namespace cachalot {

class LockService;

using StatusCallback = absl::AnyInvocable<void(absl::Status)>;

struct ValueOptions {
  // This value and later ones stay when nobody holds the lock or waits for it,
  // until an empty one is written or the cluster ends.
  bool stays = false;
  std::string key;  // one of LockOptions::also; empty: the first
};

// A lock that this process was granted. Gives it up when destroyed, without
// waiting for that to be done.
//
// Whatever the lock protects is safe only while remaining() is above zero, and
// where it checks token(): a process may be paused between a look at
// remaining() and what it does next. Movable; thread-safe but for moves.
//
// A child of fork() does not hold its parent's locks: there the lock is lost,
// calls fail with FailedPrecondition, and to destroy it does nothing.
class [[nodiscard]] HeldLock {
 public:
  // REQUIRES: `grant` came from `service`.
  HeldLock(std::shared_ptr<LockService> service, std::shared_ptr<Grant> grant);
  HeldLock(HeldLock&& other) noexcept = default;
  HeldLock& operator=(HeldLock&& other) noexcept;
  ~HeldLock();

  // REQUIRES of all that follows: not moved from, and not detached.

  const std::string& key() const { return grant_->key(); }
  const std::string& owner() const { return grant_->owner(); }
  // Higher than that of every earlier grant in the cluster; with
  // LockOptions::cache, of every earlier one of this lock. To be handed to
  // what the lock protects, which refuses lower ones than it has seen.
  FencingToken token() const& { return grant_->token(); }
  // The value that the lock had when it was granted; empty: none. `number`: 1
  // is the first of LockOptions::also. Valid as long as this object.
  absl::string_view value(size_t number = 0) const&;
  // A temporary would release the lock before either could be used. The
  // compiler quotes these lines.
  void token() const&& = delete;            // keep the lock in a variable
  void value(size_t = 0) const&& = delete;  // keep the lock in a variable

  // For how much longer nobody else can hold the lock, by a fresh look at the
  // clock. Zero once it is lost, and from then on.
  //
  // This is the earlier of two ends: that of the lock's own lease, for which it
  // was taken or renewed, and that of the member's session, which the member
  // renews by itself every few seconds for as long as it reaches the cluster
  // (LeaseOptions::session_ttl). A lock that is held for an hour shows a few
  // seconds here, again and again.
  absl::Duration remaining() const;
  // The first of the two alone: how long the lock can be kept without being
  // renewed, if the session is.
  absl::Duration lease_remaining() const;
  Belief state() const;
  std::chrono::nanoseconds remaining_chrono() const {
    return absl::ToChronoNanoseconds(remaining());
  }
  std::chrono::nanoseconds lease_remaining_chrono() const {
    return absl::ToChronoNanoseconds(lease_remaining());
  }
  // Trips, for good, when the lock becomes suspect or is lost or released:
  // begin nothing new, and end what is under way. Functions registered with it
  // run on the member's thread, or on the one that releases the lock: they must
  // not block, nor take a mutex under which it is released. The destructor of a
  // std::stop_callback waits for them.
  std::stop_token stop_token() const;
  // Why it is lost; kNone while it is not. In a child of fork(): kClosed.
  LossReason loss_reason() const;
  // The same, and the words of the administrator who took it.
  LockLoss loss() const;

  // Extends the lease to `ttl` from now; never shortens it.
  // Errors: FailedPrecondition (lost), InvalidArgument (`ttl`), Unavailable,
  // Unknown.
  absl::Status Renew(TimeSpan ttl);
  void RenewAsync(TimeSpan ttl, StatusCallback done);

  // Writes the value, up to 4096 bytes, that the next holders get and everybody
  // can read. Of two calls the later one counts.
  // Errors: FailedPrecondition (lost), InvalidArgument (too long; not held as
  // kExclusive or kProtectedWrite), ResourceExhausted, Unavailable, Unknown.
  absl::Status SetValue(TextView value, ValueOptions options = {});
  void SetValueAsync(TextView value, ValueOptions options, StatusCallback done);

  // Every later SetValue() acts as with ValueOptions::stays.
  void KeepValues() { grant_->KeepValues(); }

  // The holder gets on with its work (LockOptions::must_progress). Costs
  // nothing: call it wherever that is true.
  void MadeProgress() { grant_->NoteProgress(); }

  // Gives the lock up. It is lost from the call on, whatever the answer: with
  // Unavailable or Unknown others may have to wait for the lease to end. Not
  // told to `on_change`; waits for a call of it that runs in another thread.
  // Errors: FailedPrecondition (lost before), Unavailable, Unknown.
  absl::Status Release();
  void ReleaseAsync(StatusCallback done);
  // The same, and the first waiter whose member or owner is called `heir` gets
  // the lock out of turn. False: no such waiter could have it, and the queue is
  // served as usual. Errors: also InvalidArgument (`heir` has not 1 to 64
  // bytes; the lock stays held).
  absl::StatusOr<bool> HandOver(TextView heir);
  void HandOverAsync(TextView heir,
                     absl::AnyInvocable<void(absl::StatusOr<bool>)> done);

  // Lets go of the handle and keeps the lock, until it is released by its key
  // or its lease ends. `on_change` goes on being called.
  void Detach();

 private:
  friend class Coordinator;
  friend class Election;
  friend class WorkQueue;
  friend class WorkScope;

  void EndBelief();
  // Releases a use of a cached lock without the cluster, if the lock may stay.
  bool PutBack();
  void GiveUp();

  std::shared_ptr<LockService> service_;
  std::shared_ptr<Grant> grant_;
};

}  // namespace cachalot

#endif  // IO_API_HELD_LOCK_H_
