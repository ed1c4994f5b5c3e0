#ifndef IO_SERVICE_WORK_DRAIN_H_
#define IO_SERVICE_WORK_DRAIN_H_

#include <atomic>
#include <map>
#include <memory>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "io/service/grant.h"
#include "io/service/grant_table.h"

namespace cachalot {

class WorkScope;

// Delays the end of a member or client until the work that the library has
// started under its locks has returned (tests/conformance/contract.md, rule
// 1.3).
class WorkDrain {
 public:
  // `is_stopped`: the driver has stopped first.
  using Next = absl::AnyInvocable<void(bool is_stopped)>;

  // --- Any thread -----------------------------------------------------------

  // `thread` is about to work under `grant`. False: the end has
  // begun, so it must not.
  bool BeginWork(std::thread::id thread, Grant& grant);
  // `thread` is where the scope began. A fiber may end it in another.
  void AddScope(std::thread::id thread, WorkScope* scope, bool has_lock);
  void RemoveScope(std::thread::id thread, const WorkScope* scope);
  // The outermost scope of `thread` that `matches`, or null. During that call,
  // no scope ends, and no other call of `matches` runs.
  WorkScope* FindScope(std::thread::id thread,
                       absl::FunctionRef<bool(WorkScope*)> matches);
  // Whether `thread` is working under a lock.
  bool IsUnderLock(std::thread::id thread);
  // All scopes of the calling thread.
  std::vector<WorkScope*> ListScopes();
  // A call of RunCron() counts while it is outside its job's function.
  void CountRunner(int change);
  bool has_runners() const { return runners_ > 0; }
  // No more work begins. Returns whether any has ever begun.
  bool Close();
  // Lead() and RunCron() begin no more work, but a granted lock may be used.
  void CloseForRunners() { is_closed_for_runners_ = true; }
  // In either way.
  bool is_closed() const { return is_closed_ || is_closed_for_runners_; }

  // --- The driver's thread --------------------------------------------------

  // Closes, and keeps `next` until no runner and no lock of work is left. The
  // work of `caller` does not count, because that thread is waiting for `next`.
  // Returns the locks whose work must be told to stop.
  std::vector<std::shared_ptr<Grant>> Begin(const GrantTable& grants,
                                            std::thread::id caller, Next next);
  // The end was refused.
  void Reopen() { is_closed_ = false; }
  bool is_draining() const { return !drains_.empty(); }
  // Calls each `next` that is due.
  void Advance(const GrantTable& grants);
  // Calls all of them. After the driver has stopped.
  void Abandon();

 private:
  struct Drain {
    std::vector<std::shared_ptr<Grant>> awaited;
    std::thread::id caller;
    Next next;
  };

  struct Scope {
    WorkScope* scope;
    bool has_lock;
  };

  void NoteWork();

  std::atomic<bool> has_work_{false};
  std::atomic<bool> is_closed_{false};
  std::atomic<bool> is_closed_for_runners_{false};
  std::atomic<int> runners_{0};
  absl::Mutex mutex_;
  std::multimap<std::thread::id, Scope> scopes_ ABSL_GUARDED_BY(mutex_);
  std::vector<Drain> drains_;
};

}  // namespace cachalot

#endif  // IO_SERVICE_WORK_DRAIN_H_
