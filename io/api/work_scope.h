#ifndef IO_API_WORK_SCOPE_H_
#define IO_API_WORK_SCOPE_H_

#include <future>
#include <memory>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "io/api/held_lock.h"

// For RunUnderLock() and RunCron(): what the end of a member waits for
// (tests/conformance/contract.md, rule 1.3). Applications do not need this
// header.
namespace cachalot {

class Coordinator;

// Work that the library has started in this thread.
class WorkScope {
 public:
  // Work under `lock`, and under any lock that replaces it by an assignment.
  explicit WorkScope(const HeldLock& lock);
  WorkScope(const WorkScope&) = delete;
  WorkScope& operator=(const WorkScope&) = delete;
  ~WorkScope();

  // FailedPrecondition: the member is ending, so the work must not begin.
  const absl::Status& status() const { return status_; }

  // For the end of the work. Unknown: its lock was lost, other than by the
  // work's own release.
  absl::Status CheckLock() const;

  // Of this thread; null if it does no work for `service`.
  static WorkScope* Outermost(LockService& service);
  // The work has called for this end, and waits for it when it has returned.
  void Defer(std::shared_future<absl::Status> end);
  // This thread is in exit() or destroys the member, so its work may never
  // return. Ends that work, and waits for the ends that it has deferred.
  static void AbandonAll(LockService& service);
  // `lock` is about to be assigned to `handle`.
  static void NoteAssignment(const HeldLock& handle, const HeldLock& lock);

 private:
  friend class RunnerScope;

  explicit WorkScope(std::shared_ptr<LockService> service);
  bool Begin(const HeldLock& lock);
  void CountAsRunner(bool is_runner);
  void AwaitEnds();

  std::shared_ptr<LockService> service_;
  const std::thread::id thread_ = std::this_thread::get_id();
  const HeldLock* lock_ = nullptr;
  std::shared_ptr<Grant> grant_;
  bool is_runner_ = false;
  absl::Status status_;
  std::vector<std::shared_future<absl::Status>> ends_;
};

// A whole call of RunCron(), which records its last run before the member ends.
class RunnerScope {
 public:
  // REQUIRES: not in a child of fork().
  explicit RunnerScope(const Coordinator& coordinator);

  // FailedPrecondition: the member is ending, so the runner must return.
  absl::Status status() const;
  bool is_draining() const;
  // The member has stopped during Run(), so the coordinator may be gone.
  bool is_orphaned() const;
  // Meanwhile the end waits only for as long as `lock` lasts. False: the member
  // is ending, and `job` was not called.
  bool Run(const HeldLock& lock, absl::FunctionRef<void()> job);

 private:
  WorkScope scope_;
};

}  // namespace cachalot

#endif  // IO_API_WORK_SCOPE_H_
