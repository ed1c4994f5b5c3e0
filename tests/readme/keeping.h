#ifndef TESTS_README_KEEPING_H_
#define TESTS_README_KEEPING_H_

#include <coroutine>
#include <exception>
#include <stop_token>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cachalot/await.h"
#include "cachalot/coordinator.h"

// The functions of tools/docs/guide-cpp.md and tools/docs/cpp.md.
absl::Status BackUpOnce(cachalot::Coordinator& coordinator);
absl::StatusOr<cachalot::HeldLock> KeepShard(cachalot::Coordinator& coordinator,
                                             std::stop_token shutdown);
absl::Status Lead(cachalot::Coordinator& coordinator, std::stop_token shutdown);
absl::Status GiveWay(cachalot::Coordinator& coordinator);
absl::Status LockByKey(cachalot::Coordinator& coordinator);

// What they use.
class Page {
 public:
  bool IsOld() const;
  absl::Status Renew(cachalot::FencingToken token);
};
absl::Status Refresh(cachalot::Coordinator& coordinator, Page& page);
// A coroutine that nobody waits for. It starts suspended, as await.h asks.
struct Task {
  struct promise_type {
    Task get_return_object() {
      return {std::coroutine_handle<promise_type>::from_promise(*this)};
    }
    std::suspend_always initial_suspend() const { return {}; }
    std::suspend_never final_suspend() const noexcept { return {}; }
    void return_void() const {}
    void unhandled_exception() const { std::terminate(); }
  };
  std::coroutine_handle<> handle;
};
Task RefreshAll(const cachalot::AwaitingCoordinator& cluster);
void Refresh(cachalot::FencingToken token);
void BackUp(int part);
void Schedule(cachalot::FencingToken token, std::stop_token stop);

#endif  // TESTS_README_KEEPING_H_
