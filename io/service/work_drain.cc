#include "io/service/work_drain.h"

#include <utility>

namespace cachalot {

// Each of these two writes before it reads, so one of them sees the other.
bool WorkDrain::BeginWork(Grant& grant) {
  has_work_ = true;
  grant.BeginWork();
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
  if (Close()) {
    for (const auto& [token, grant] : grants.all()) {
      const std::thread::id worker = grant->worker();
      if (worker != std::thread::id() && worker != caller)
        awaited.push_back(grant);
    }
  }
  drains_.push_back({awaited, std::move(next)});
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
    if (!awaited.empty()) {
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
