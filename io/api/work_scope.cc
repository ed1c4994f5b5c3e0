#include "io/api/work_scope.h"

#include <cstdlib>
#include <mutex>
#include <set>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "io/api/coordinator.h"
#include "io/os/escape.h"
#include "io/os/fork_guard.h"
#include "io/service/exit_watch.h"
#include "io/service/lock_service.h"

namespace cachalot {
namespace {

absl::Status MemberIsEnding() {
  return absl::FailedPreconditionError(
      "this member has left, or is leaving: create a new one");
}

// exit() unwinds no stack, so a handler completes the ends that the exiting
// thread has deferred. The one instance is never destroyed.
class DeferredEnds {
 public:
  static DeferredEnds& Get() {
    static auto* const ends = new DeferredEnds();
    return *ends;
  }

  void Add(const std::shared_ptr<LockService>& service) {
    if (fork_guard_.IsForked()) return;
    const std::lock_guard lock(mutex_);
    std::erase_if(services_, [](const auto& each) { return each.expired(); });
    services_.insert(service);
  }

 private:
  DeferredEnds() {
    static_cast<void>(std::atexit([] { Get().Complete(); }));
  }

  void Complete() {
    if (fork_guard_.IsForked()) return;
    NoteExit();
    std::unique_lock lock(mutex_);
    const auto services = services_;
    lock.unlock();
    for (const std::weak_ptr<LockService>& each : services) {
      if (const auto service = each.lock()) WorkScope::AbandonAll(*service);
    }
  }

  const ForkGuard fork_guard_;
  std::mutex mutex_;
  std::set<std::weak_ptr<LockService>, std::owner_less<>> services_;
};

}  // namespace

WorkScope::WorkScope(std::shared_ptr<LockService> service)
    : service_(std::move(service)) {
  service_->work().AddScope(thread_, this, /*has_lock=*/false);
}

// Other threads can read the scope once it has been added.
WorkScope::WorkScope(const HeldLock& lock)
    : service_(lock.service_), lock_(&lock) {
  if (!Begin(lock)) status_ = MemberIsEnding();
  service_->work().AddScope(thread_, this, /*has_lock=*/true);
}

WorkScope::~WorkScope() {
  if (service_->is_forked()) {
    KeepForever(std::move(service_));
    KeepForever(std::move(grant_));
    return;
  }
  service_->work().RemoveScope(thread_, this);
  CountAsRunner(false);
  if (grant_ != nullptr) grant_->EndWork(thread_);
  AwaitEnds();
}

void WorkScope::CountAsRunner(bool is_runner) {
  if (service_->is_forked() ||
      std::exchange(is_runner_, is_runner) == is_runner)
    return;
  service_->work().CountRunner(is_runner ? 1 : -1);
  service_->gate().CountCaller(is_runner ? 1 : -1, thread_);
}

void WorkScope::AwaitEnds() {
  // Each turn advances the drain.
  if (service_->work().is_closed()) static_cast<void>(service_->Post([] {}));
  for (const auto& end : ends_) AwaitUnlessExitIsOverdue(end);
}

void WorkScope::AbandonAll(LockService& service) {
  if (service.is_forked()) return;
  service.work().FindScope(std::this_thread::get_id(), [](WorkScope* each) {
    if (each->grant_ != nullptr) each->grant_->EndWork(each->thread_);
    return false;
  });
  const std::vector<WorkScope*> scopes = service.work().ListScopes();
  for (WorkScope* const scope : scopes) scope->CountAsRunner(false);
  for (WorkScope* const scope : scopes) scope->AwaitEnds();
}

bool WorkScope::Begin(const HeldLock& lock) {
  grant_ = lock.grant_;
  return service_->work().BeginWork(thread_, *grant_);
}

absl::Status WorkScope::CheckLock() const {
  if (service_->is_forked()) return service_->ClosedError();
  static_cast<void>(grant_->Remaining(service_->ReadClock().fast));
  const LockLoss loss = grant_->loss();
  if (loss.reason == LossReason::kNone || loss.reason == LossReason::kReleased)
    return absl::OkStatus();
  return absl::UnknownError(absl::StrCat(
      "the function has run, but the lock ", Escape(grant_->key()),
      " was lost before it returned (", LossReasonName(loss.reason),
      loss.text.empty() ? "" : ": ", Escape(loss.text),
      "), so another holder may have run beside it; check its work"));
}

WorkScope* WorkScope::Outermost(LockService& service) {
  if (service.is_forked()) return nullptr;
  return service.work().FindScope(std::this_thread::get_id(),
                                  [](const WorkScope*) { return true; });
}

void WorkScope::Defer(std::shared_future<absl::Status> end) {
  ends_.push_back(std::move(end));
  DeferredEnds::Get().Add(service_);
}

void WorkScope::NoteAssignment(const HeldLock& handle, const HeldLock& lock) {
  if (lock.grant_ == nullptr || lock.service_->is_forked()) return;
  // The work may have moved its handle, or lent it to another thread.
  std::thread::id worker;
  if (handle.grant_ != nullptr) worker = handle.grant_->FindWorker();
  if (worker == std::thread::id()) worker = std::this_thread::get_id();
  std::shared_ptr<Grant> former;
  bool is_ending = false;
  lock.service_->work().FindScope(worker, [&](WorkScope* each) {
    if (each->lock_ == nullptr ||
        (each->lock_ != &handle && each->grant_ != handle.grant_))
      return false;
    former = each->grant_;
    is_ending = !each->Begin(lock);
    if (!former->IsSameLock(*lock.grant_)) former->EndWork(worker);
    return true;
  });
  if (!is_ending) return;
  // The drain may have told only the former lock.
  static_cast<void>(lock.stop_token());
  lock.grant_->Trip();
}

RunnerScope::RunnerScope(const Coordinator& coordinator)
    : scope_(coordinator.service()) {
  scope_.CountAsRunner(true);
}

bool RunnerScope::is_orphaned() const {
  return !scope_.service_->is_forked() && scope_.service_->gate().is_stopped();
}

bool RunnerScope::is_draining() const {
  return scope_.service_->drain().has_begun();
}

absl::Status RunnerScope::status() const {
  return scope_.service_->work().is_closed() ? MemberIsEnding()
                                             : absl::OkStatus();
}

bool RunnerScope::Run(const HeldLock& lock, absl::FunctionRef<void()> job) {
  const WorkScope work(lock);
  if (!work.status().ok() || !status().ok()) return false;
  scope_.CountAsRunner(false);
  const absl::Cleanup resume = [this] { scope_.CountAsRunner(true); };
  job();
  return true;
}

}  // namespace cachalot
