// Coroutines that await a lock.

#include "io/api/await.h"

#include <coroutine>
#include <deque>
#include <memory>
#include <thread>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "io/api/held_lock.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/testing/members.h"

namespace cachalot {
namespace {

// Tasks for the test's own thread.
class Tasks {
 public:
  Executor executor() {
    return [this](absl::AnyInvocable<void()> task) {
      const absl::MutexLock lock(&mutex_);
      tasks_.push_back(std::move(task));
    };
  }

  void AwaitAndRunOne() {
    absl::AnyInvocable<void()> task;
    {
      const absl::MutexLock lock(&mutex_);
      const auto has_one = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
        return !tasks_.empty();
      };
      ASSERT_TRUE(
          mutex_.AwaitWithTimeout(absl::Condition(&has_one), LongWait()));
      task = std::move(tasks_.front());
      tasks_.pop_front();
    }
    task();
  }

 private:
  absl::Mutex mutex_;
  std::deque<absl::AnyInvocable<void()>> tasks_ ABSL_GUARDED_BY(mutex_);
};

// A coroutine that begins at once, and whose frame the test destroys.
struct Job {
  struct promise_type {
    Job get_return_object() {
      return {std::coroutine_handle<promise_type>::from_promise(*this)};
    }
    std::suspend_never initial_suspend() const { return {}; }
    std::suspend_always final_suspend() const noexcept { return {}; }
    void return_void() const {}
    void unhandled_exception() const { std::terminate(); }
  };
  std::coroutine_handle<promise_type> handle;
};

struct Seen {
  absl::Status status = absl::UnknownError("nothing yet");
  std::thread::id thread;
  bool is_released = false;
};

// NOLINTNEXTLINE: the arguments outlive it.
Job TakeAndRelease(const AwaitingCoordinator& cluster, Seen& seen,
                   absl::Duration wait) {
  absl::StatusOr<HeldLock> lock =
      co_await cluster.Lock("key", LongTtl(), {.wait = wait});
  seen.status = lock.status();
  seen.thread = std::this_thread::get_id();
  if (!lock.ok()) co_return;
  seen.status = co_await cluster.Release(*lock);
  seen.is_released = true;
}

TEST(AwaitTest, ACoroutineGoesOnWhereItsExecutorSays) {
  const std::unique_ptr<Coordinator> member = StartFounder();
  Tasks tasks;
  const AwaitingCoordinator cluster(member.get(), tasks.executor());
  Seen seen;
  const Job job = TakeAndRelease(cluster, seen, LongWait());
  tasks.AwaitAndRunOne();
  EXPECT_TRUE(seen.status.ok()) << seen.status;
  EXPECT_EQ(seen.thread, std::this_thread::get_id());
  EXPECT_FALSE(job.handle.done());
  tasks.AwaitAndRunOne();
  EXPECT_TRUE(seen.status.ok()) << seen.status;
  EXPECT_TRUE(seen.is_released);
  EXPECT_TRUE(job.handle.done());
  job.handle.destroy();
}

TEST(AwaitTest, AnErrorIsAResult) {
  const std::unique_ptr<Coordinator> member = StartFounder();
  const absl::StatusOr<HeldLock> held = member->Lock("key", LongTtl());
  ASSERT_TRUE(held.ok()) << held.status();
  Tasks tasks;
  const AwaitingCoordinator cluster(member.get(), tasks.executor());
  Seen seen;
  const Job job = TakeAndRelease(cluster, seen, absl::Milliseconds(1));
  tasks.AwaitAndRunOne();
  EXPECT_TRUE(absl::IsDeadlineExceeded(seen.status)) << seen.status;
  EXPECT_TRUE(job.handle.done());
  job.handle.destroy();
}

TEST(AwaitTest, ACoroutineThatIsGoneWaitsNoMore) {
  const std::unique_ptr<Coordinator> member = StartFounder();
  absl::StatusOr<HeldLock> held = member->Lock("key", LongTtl());
  ASSERT_TRUE(held.ok()) << held.status();
  Tasks tasks;
  const AwaitingCoordinator cluster(member.get(), tasks.executor());
  Seen seen;
  TakeAndRelease(cluster, seen, LongWait()).handle.destroy();
  tasks.AwaitAndRunOne();  // though the lock is still held
  EXPECT_TRUE(absl::IsUnknown(seen.status)) << seen.status;
  EXPECT_TRUE(held->Release().ok());
  EXPECT_TRUE(Briefly(member->Lock("key", LongTtl())).ok());
}

}  // namespace
}  // namespace cachalot
