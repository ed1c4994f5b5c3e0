#include <sys/resource.h>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <future>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/io/testing/three_members.h"
#include "tests/runner/socket_path.h"

namespace cachalot {
namespace {

// A blocking call of a thin client may take the driver's turns itself.
class BlockingCallTest : public ThreeMembers {
 protected:
  ~BlockingCallTest() override { std::filesystem::remove(socket_); }

  std::unique_ptr<Coordinator> StartAgent() {
    CoordinatorOptions options = Member({ann_->address().ToString()});
    options.local_socket = socket_;
    options.vote = VotePolicy::kNever;
    return Start("agent", std::move(options));
  }

  // How often the driver's thread has slept.
  int64_t CountSleeps() {
    std::promise<int64_t> promise;
    std::future<int64_t> count = promise.get_future();
    client_->GetAsync("any", {},
                      [promise = std::move(promise)](const auto&) mutable {
                        rusage usage = {};
                        getrusage(RUSAGE_THREAD, &usage);
                        promise.set_value(usage.ru_nvcsw);
                      });
    return count.get();
  }

  const std::string socket_ = TestSocketPath("blocking.sock");
  std::unique_ptr<Coordinator> agent_ = StartAgent();
  std::unique_ptr<Coordinator> client_ = StartFounder({.agent = socket_});
};

TEST_F(BlockingCallTest, ALoneCallerDoesNotWakeTheDriversThread) {
  // The driver's thread would sleep at least once in each of these calls.
  constexpr int kCalls = 8;
  EXPECT_TRUE(Eventually([&] {
    const int64_t before = CountSleeps();
    for (int i = 0; i < kCalls; i += 2)
      EXPECT_TRUE(client_->Lock("key", LongTtl()).value().Release().ok());
    return CountSleeps() - before < kCalls;
  }));
}

TEST_F(BlockingCallTest, NoCallbackRunsOnACallersThread) {
  const std::jthread caller([&](const std::stop_token& stop) {
    while (!stop.stop_requested())
      EXPECT_TRUE(client_->Lock("key", LongTtl()).value().Release().ok());
  });
  std::atomic<int> calls = 0;
  const auto note = [&](const auto&) {
    EXPECT_NE(std::this_thread::get_id(), caller.get_id());
    ++calls;
  };
  for (int round = 0; round < 20; ++round) {
    calls = 0;
    client_->GetAsync("key", {}, note);
    ASSERT_TRUE(Eventually([&] { return calls == 1; }));
    const HeldLock lock =
        client_->Lock("other", LongTtl(), {.on_change = note}).value();
    ASSERT_TRUE(ann_->ForceRelease("other", "a test").ok());
    ASSERT_TRUE(Eventually([&] { return calls > 1; }));
  }
}

TEST_F(BlockingCallTest, TheDriversThreadContinuesALongWait) {
  HeldLock busy = ann_->Lock("busy", LongTtl()).value();
  EXPECT_TRUE(absl::IsDeadlineExceeded(
      client_->Lock("busy", LongTtl(), {.wait = absl::Milliseconds(50)})
          .status()));
  const std::jthread caller([&] {
    EXPECT_TRUE(client_->Lock("busy", LongTtl(), {.wait = LongWait()}).ok());
  });
  AwaitWaiters("busy", 1);
  EXPECT_TRUE(busy.Release().ok());
}

TEST_F(BlockingCallTest, CallersThatComeAndGoExcludeEachOther) {
  std::atomic<int> inside = 0;
  std::vector<std::jthread> callers(3);
  for (std::jthread& caller : callers) {
    caller = std::jthread([&] {
      for (int i = 0; i < 30; ++i) {
        HeldLock lock = client_->Lock("key", LongTtl()).value();
        EXPECT_EQ(++inside, 1);
        EXPECT_TRUE(ann_->Get("key").ok());
        --inside;
        EXPECT_TRUE(lock.Release().ok());
        EXPECT_TRUE(ann_->Get("key").ok());
      }
    });
  }
}

}  // namespace
}  // namespace cachalot
