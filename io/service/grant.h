#ifndef IO_SERVICE_GRANT_H_
#define IO_SERVICE_GRANT_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/options.h"
#include "engine/types/request.h"
#include "io/service/lock_scope.h"

namespace cachalot {

// The news that a holder gets of its lock.
struct LockChange {
  std::string key;
  FencingToken token;
  Belief belief = Belief::kHeld;
  LossReason reason = LossReason::kNone;  // with kLost: why
  // With kRevoked: why an administrator took the lock; empty: none did.
  std::string text;
};

// Why a lock is lost.
struct LockLoss {
  LossReason reason = LossReason::kNone;  // kNone: it is not
  // With kRevoked: the words of the administrator who took it; empty: none did.
  std::string text;
};
using ChangeCallback = std::function<void(const LockChange&)>;

// One granted lock as this process believes in it: kept up to date by the
// driver's thread, read by the holder's. Thread-safe.
class Grant {
 public:
  // What never changes.
  struct Identity {
    RequestId request;
    std::string key;
    std::string owner;
    LockScope scope = LockScope::kEmbedder;
    FencingToken token;
    // It is renewed only while its holder makes progress.
    bool must_progress = false;
    bool is_cached = false;  // it is in the LockCache, and callers get its uses
    std::vector<std::string> values;  // Answer::values
    bool is_portable = false;
  };

  // The end of belief in the session's lease, in nanoseconds: one for all
  // grants of the session, so that a keep-alive touches none of them.
  using SessionEnd = std::atomic<int64_t>;

  Grant(Identity&& identity, FastInstant lease_end,
        std::shared_ptr<const SessionEnd> session_end, ChangeCallback on_change)
      : identity_(std::move(identity)),
        on_change_(std::move(on_change)),
        session_end_(std::move(session_end)),
        lease_end_(lease_end.nanoseconds()) {}
  // One use of a cached grant, which ends with that one at the latest.
  Grant(std::shared_ptr<Grant> cached, FencingToken token,
        ChangeCallback on_change);
  Grant(const Grant&) = delete;
  Grant& operator=(const Grant&) = delete;

  RequestId request() const { return identity_.request; }
  const std::string& key() const { return granted().key; }
  const std::string& owner() const { return granted().owner; }
  LockScope scope() const { return identity_.scope; }
  FencingToken token() const { return identity_.token; }
  const std::vector<std::string>& values() const { return granted().values; }
  bool is_cached() const { return identity_.is_cached; }
  bool is_portable() const { return identity_.is_portable; }
  bool is_use() const { return cached_ != nullptr; }

  // For how much longer nobody else can hold the lock; zero if it is lost.
  // `now` must be a fresh reading. Once zero, always zero: who was told that
  // a lock is lost is not told later that it was not.
  absl::Duration Remaining(FastInstant now);
  // Until when nobody else gets the lock unless it is released. Unlike
  // Remaining(), a revocation does not shorten it. REQUIRES: not is_use().
  FastInstant ValidUntil() const;
  // The thread in which the library runs work under the lock; none: no work.
  std::thread::id worker() const { return worker_.load(); }
  // The next use of a cached lock may begin before EndWork().
  void BeginWork(std::thread::id thread) { WorkerOfLock().store(thread); }
  void EndWork(std::thread::id thread) {
    WorkerOfLock().compare_exchange_strong(thread, {});
  }
  // worker(), also for a use of a cached lock.
  std::thread::id FindWorker() { return WorkerOfLock().load(); }
  // True also of two uses of one cached lock.
  bool IsSameLock(Grant& other) {
    return &WorkerOfLock() == &other.WorkerOfLock();
  }
  // Remaining() of the lock's own lease, without the session's.
  absl::Duration LeaseRemaining(FastInstant now);
  // kLost as soon as nothing remains, though the news may not be out yet.
  Belief BeliefAt(FastInstant now);
  // kNone while it is not lost.
  LossReason loss_reason() const { return loss_reason_.load(); }
  LockLoss loss() const ABSL_LOCKS_EXCLUDED(mutex_);

  // Trips for good when the lock is first suspect, or lost. What was registered
  // with it runs on the driver's thread, or on the holder's if that gives the
  // lock up.
  std::stop_token StopToken() ABSL_LOCKS_EXCLUDED(mutex_);
  void Trip() ABSL_LOCKS_EXCLUDED(mutex_);

  // From now on every value that the holder writes stays.
  void KeepValues() { keeps_values_ = true; }
  bool keeps_values() const { return keeps_values_; }
  // The bounds of a renewal for which the library has asked, and not the
  // holder.
  struct ImpliedRenewal {
    absl::Duration max_hold = absl::InfiniteDuration();
    bool must_progress = false;
  };
  // REQUIRES: the holder does not have the lock yet.
  void set_implied_renewal(ImpliedRenewal bounds) { implied_renewal_ = bounds; }
  const std::optional<ImpliedRenewal>& implied_renewal() const {
    return implied_renewal_;
  }

  void NoteProgress() { has_progress_.store(true, std::memory_order_relaxed); }
  // Whether it may be renewed by itself now. Takes the progress for that.
  bool TakeProgress() {
    return !identity_.must_progress || has_progress_.exchange(false);
  }

  // Belief is over: the holder gives the lock up, or has seen its end.
  void Lose(LossReason reason);

  // The holder is told nothing more. Once this has returned, no call to it
  // begins, and none runs, but for one that this is called from.
  void Silence() ABSL_LOCKS_EXCLUDED(mutex_);

  // True the first time. One release for each grant, by its holder and to the
  // engine, is never refused: there are no more of them than grants.
  bool BeginHoldersRelease() { return !is_release_asked_.exchange(true); }
  bool is_released() const { return is_release_asked_.load(); }
  // The holder goes on without a handle.
  void Detach() { is_detached_ = true; }
  bool is_detached() const { return is_detached_; }

  // --- For the driver's thread ----------------------------------------------

  // Leases never become shorter: an earlier end is old news.
  void ExtendLease(FastInstant end) {
    lease_end_.store(std::max(lease_end_.load(), end.nanoseconds()));
  }
  bool is_loss_told() const { return is_loss_told_; }
  // Takes in what the engine says, and tells the holder.
  void Change(Belief belief, LossReason reason, absl::string_view text = {})
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  const Identity& granted() const {
    return is_use() ? cached_->identity_ : identity_;  // NOLINT(*UndefReturn)
  }
  std::atomic<std::thread::id>& WorkerOfLock() {
    return is_use() ? cached_->worker_ : worker_;  // NOLINT(*UndefReturn)
  }
  void LoseBecause(LossReason reason, absl::string_view text)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void Tell(const LockChange& change) ABSL_LOCKS_EXCLUDED(mutex_);

  const Identity identity_;
  const ChangeCallback on_change_;
  const std::shared_ptr<Grant>
      cached_;  // of a use, which has no ends of its own
  const std::shared_ptr<const SessionEnd> session_end_;
  std::atomic<int64_t> lease_end_;
  // ValidUntil() when the loss was told. The session goes on without the lock.
  std::atomic<FastInstant> end_at_loss_{FastInstant::Never()};
  std::atomic<std::thread::id> worker_{};
  std::atomic<Belief> belief_{Belief::kHeld};
  std::atomic<LossReason> loss_reason_{LossReason::kNone};
  std::atomic<bool> is_release_asked_{false};
  std::atomic<bool> is_detached_{false};
  std::atomic<bool> has_progress_{false};  // since the last renewal
  // Of the driver's thread.
  bool is_loss_told_ = false;

  std::atomic<bool> has_stop_{false};  // stop_ has state
  std::atomic<bool> keeps_values_{false};
  std::optional<ImpliedRenewal> implied_renewal_;

  mutable absl::Mutex mutex_;
  std::string loss_text_ ABSL_GUARDED_BY(mutex_);
  bool is_silent_ ABSL_GUARDED_BY(mutex_) = false;
  // Without state until somebody wants a token.
  std::stop_source stop_ ABSL_GUARDED_BY(mutex_){std::nostopstate};
  // The thread on which the holder is being told something; none: no thread.
  std::thread::id teller_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace cachalot

#endif  // IO_SERVICE_GRANT_H_
