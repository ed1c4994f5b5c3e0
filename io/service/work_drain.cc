#include "io/service/work_drain.h"

#include <algorithm>
#include <utility>

#include "io/service/exit_watch.h"

namespace cachalot {
namespace {

std::vector<std::shared_ptr<Grant>> LocksOfWork(const GrantTable& grants,
                                                std::thread::id except) {
  std::vector<std::shared_ptr<Grant>> locks;
  for (const auto& [token, grant] : grants.all()) {
    const std::thread::id worker = grant->worker();
    if (worker != std::thread::id() && worker != except) locks.push_back(grant);
  }
  return locks;
}

}  // namespace

void WorkDrain::AddScope(std::thread::id thread, WorkScope* scope,
                         bool has_lock) {
  const absl::MutexLock lock(&mutex_);
  scopes_.emplace(thread, Scope{scope, has_lock});
}

void WorkDrain::RemoveScope(std::thread::id thread, const WorkScope* scope) {
  const absl::MutexLock lock(&mutex_);
  auto entry = scopes_.lower_bound(thread);
  while (entry->second.scope != scope) ++entry;
  scopes_.erase(entry);
}

WorkScope* WorkDrain::FindScope(std::thread::id thread,
                                absl::FunctionRef<bool(WorkScope*)> matches) {
  if (!has_work_) return nullptr;
  const absl::MutexLock lock(&mutex_);
  auto [entry, end] = scopes_.equal_range(thread);
  while (entry != end && !matches(entry->second.scope)) ++entry;
  return entry == end ? nullptr : entry->second.scope;
}

bool WorkDrain::IsUnderLock(std::thread::id thread) {
  const absl::MutexLock lock(&mutex_);
  const auto [first, end] = scopes_.equal_range(thread);
  return std::any_of(first, end,
                     [](const auto& entry) { return entry.second.has_lock; });
}

std::vector<WorkScope*> WorkDrain::ListScopes() {
  const absl::MutexLock lock(&mutex_);
  std::vector<WorkScope*> scopes;
  auto [entry, end] = scopes_.equal_range(std::this_thread::get_id());
  for (; entry != end; ++entry) scopes.push_back(entry->second.scope);
  return scopes;
}

// exit() runs handlers and destructors in the reverse order of their
// registration. By the first work, a static that owns the member is registered.
void WorkDrain::NoteWork() {
  if (!has_work_.exchange(true)) WatchForExit();
}

void WorkDrain::CountRunner(int change) {
  NoteWork();
  runners_ += change;
}

// Each of these two writes before it reads, so one of them sees the other.
bool WorkDrain::BeginWork(std::thread::id thread, Grant& grant) {
  NoteWork();
  grant.BeginWork(thread);
  return !is_closed_;
}

bool WorkDrain::Close() {
  is_closed_ = true;
  return has_work_;
}

std::vector<std::shared_ptr<Grant>> WorkDrain::Begin(const GrantTable& grants,
                                                     std::thread::id caller,
                                                     Next next) {
  std::vector<std::shared_ptr<Grant>> awaited;
  if (Close()) awaited = LocksOfWork(grants, caller);
  drains_.push_back({awaited, caller, std::move(next)});
  return awaited;
}

void WorkDrain::Advance(const GrantTable& grants) {
  for (auto drain = drains_.begin(); drain != drains_.end();) {
    auto& awaited = drain->awaited;
    while (!awaited.empty() &&
           (awaited.back()->worker() == std::thread::id() ||
            grants.Find(awaited.back()->token()) == nullptr)) {
      awaited.pop_back();
    }
    // Work may have converted its lock into another.
    if (awaited.empty() && has_work_)
      awaited = LocksOfWork(grants, drain->caller);
    // In this order, because a runner counts again before its work ends.
    if (!awaited.empty() || has_runners()) {
      ++drain;
      continue;
    }
    Next next = std::move(drain->next);
    drains_.erase(drain);
    next(/*is_stopped=*/false);
    drain = drains_.begin();
  }
}

void WorkDrain::Abandon() {
  for (Drain& drain : std::exchange(drains_, {}))
    drain.next(/*is_stopped=*/true);
}

}  // namespace cachalot
