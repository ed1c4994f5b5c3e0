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

// What they use.
class Page {
 public:
  bool IsOld() const;
  absl::Status Renew(cachalot::FencingToken token);
};
absl::Status Refresh(cachalot::Coordinator& coordinator, Page& page);
// A coroutine that nobody waits for.
struct Task {
  struct promise_type {
    Task get_return_object() const { return {}; }
    std::suspend_never initial_suspend() const { return {}; }
    std::suspend_never final_suspend() const noexcept { return {}; }
    void return_void() const {}
    void unhandled_exception() const { std::terminate(); }
  };
};
Task RefreshAll(const cachalot::AwaitingCoordinator& cluster);
void Refresh(cachalot::FencingToken token);
void BackUp(int part);
void Schedule(cachalot::FencingToken token, std::stop_token stop);

#endif  // TESTS_README_KEEPING_H_
