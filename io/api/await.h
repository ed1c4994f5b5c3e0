#ifndef IO_API_AWAIT_H_
#define IO_API_AWAIT_H_

#include <coroutine>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/api/async_coordinator.h"
#include "io/api/coordinator_options.h"
#include "io/api/held_lock.h"
#include "io/api/lock_result.h"
#include "io/api/text_view.h"
#include "io/api/time_span.h"

// Calls for C++20 coroutines:
//
//   AwaitingCoordinator cluster(coordinator.get(), pool);
//   absl::StatusOr<HeldLock> lock = co_await cluster.Lock("key", 30s);
namespace cachalot {

// Runs a task once, soon, on a thread of the caller's choice. Null: tasks run
// on the member's thread, which they must not block.
using Executor = std::function<void(absl::AnyInvocable<void()> task)>;

// The result of a call, for one coroutine to await. The call begins when it is
// awaited, and the coroutine goes on in the executor.
//
// A coroutine may be destroyed while it waits, where the executor would go on
// with it. Then it waits for the lock no more.
//
// With g++ 16, a coroutine that another thread may destroy must start suspended
// (its initial_suspend() returns std::suspend_always). The compiler counts the
// frame's references without atomics, and the call that creates the coroutine
// drops its reference only after the first suspension.
template <typename Result>
class [[nodiscard]] Awaitable {
 public:
  using Done = absl::AnyInvocable<void(Result)>;

  // `start` begins the call, which calls back once. `abandon` is told when
  // nobody waits for that any more.
  Awaitable(absl::AnyInvocable<void(Done)> start, Executor executor,
            std::stop_source abandon = std::stop_source(std::nostopstate))
      : start_(std::move(start)),
        executor_(std::move(executor)),
        abandon_(std::move(abandon)) {}
  ~Awaitable() {
    state_->waiting = nullptr;
    abandon_.request_stop();
  }
  Awaitable(const Awaitable&) = delete;
  Awaitable& operator=(const Awaitable&) = delete;

  bool await_ready() const { return false; }
  void await_suspend(std::coroutine_handle<> waiting) {
    state_->waiting = waiting;
    // The coroutine may go on, and end with all that it has, before the call
    // returns.
    absl::AnyInvocable<void(Done)> start = std::move(start_);
    start([state = state_, executor = std::move(executor_)](Result result) {
      state->result = std::move(result);
      const auto go_on = [state] {
        if (state->waiting != nullptr) state->waiting.resume();
      };
      executor == nullptr ? go_on() : executor(go_on);
    });
  }
  Result await_resume() { return *std::move(state_->result); }

 private:
  struct State {
    std::coroutine_handle<> waiting;  // null: nobody waits any more
    std::optional<Result> result;
  };

  absl::AnyInvocable<void(Done)> start_;
  Executor executor_;
  std::stop_source abandon_;
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

// The calls of a coordinator as coroutines want them: see AsyncCoordinator for
// what they do, and for their errors. Thread-safe.
class AwaitingCoordinator {
 public:
  // `coordinator` is not owned, and outlives all waits.
  explicit AwaitingCoordinator(AsyncCoordinator* coordinator,
                               Executor executor = nullptr)
      : coordinator_(coordinator), executor_(std::move(executor)) {}

  Awaitable<LockResult> Lock(TextView key, TimeSpan ttl,
                             LockOptions options = {}) const {
    std::stop_source abandon;
    const std::stop_token callers =
        std::exchange(options.stop, abandon.get_token());
    return Awaitable<LockResult>(
        [coordinator = coordinator_, key = std::string(key), ttl, callers,
         abandon, options = std::move(options)](auto done) mutable {
          // Whichever of the two comes first.
          using Link = std::stop_callback<std::function<void()>>;
          auto link = std::make_unique<Link>(
              callers, [abandon]() mutable { abandon.request_stop(); });
          coordinator->LockAsync(
              key, ttl, std::move(options),
              [link = std::move(link),
               done = std::move(done)](absl::StatusOr<HeldLock> lock) mutable {
                link.reset();
                done(std::move(lock));
              });
        },
        executor_, abandon);
  }

  // `lock` outlives the wait.
  Awaitable<absl::Status> Renew(HeldLock& lock, TimeSpan ttl) const {
    return Awaitable<absl::Status>(
        [&lock, ttl](auto done) { lock.RenewAsync(ttl, std::move(done)); },
        executor_);
  }
  Awaitable<absl::Status> Release(HeldLock& lock) const {
    return Awaitable<absl::Status>(
        [&lock](auto done) { lock.ReleaseAsync(std::move(done)); }, executor_);
  }

 private:
  AsyncCoordinator* coordinator_;
  Executor executor_;
};

}  // namespace cachalot

#endif  // IO_API_AWAIT_H_
