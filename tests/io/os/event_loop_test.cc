#include "io/os/event_loop.h"

#include <pthread.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <functional>
#include <thread>
#include <utility>

#include "absl/time/clock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

// So long that reaching it is a failure.
constexpr absl::Duration LongWait() { return absl::Seconds(30); }

class Callback : public EventLoop::Handler {
 public:
  explicit Callback(std::function<void(uint32_t)> function)
      : function_(std::move(function)) {}
  void OnReady(uint32_t events) override { function_(events); }

 private:
  std::function<void(uint32_t)> function_;
};

class EventLoopTest : public testing::Test {
 protected:
  EventLoopTest() : loop_(EventLoop::Create().value()) {
    int fds[2];
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    near_ = FileDescriptor(fds[0]);
    far_ = FileDescriptor(fds[1]);
  }

  void MakeReadable() { ASSERT_EQ(write(far_.get(), "x", 1), 1); }

  std::unique_ptr<EventLoop> loop_;
  FileDescriptor near_;
  FileDescriptor far_;
};

TEST_F(EventLoopTest, TellsAgainWhatWasNotRead) {
  int calls = 0;
  Callback callback([&](uint32_t) { ++calls; });
  ASSERT_TRUE(loop_->Add(near_.get(), EPOLLIN, &callback).ok());
  MakeReadable();
  loop_->Wait(LongWait());
  loop_->Wait(LongWait());
  EXPECT_EQ(calls, 2);
  loop_->Remove(near_.get());
}

TEST_F(EventLoopTest, ALoopThatPollsMissesNeitherDescriptorsNorItsTimer) {
  int calls = 0;
  Callback callback([&](uint32_t) {
    char byte = 0;
    calls += static_cast<int>(read(near_.get(), &byte, 1));
  });
  loop_->AllowPolling();
  ASSERT_TRUE(loop_->Add(near_.get(), EPOLLIN, &callback).ok());
  for (int i = 0; i < 100; ++i) {
    MakeReadable();
    loop_->Wait(LongWait());
  }
  EXPECT_EQ(calls, 100);
  const absl::Time start = absl::Now();
  loop_->Wait(absl::Milliseconds(5));
  EXPECT_GE(absl::Now() - start, absl::Milliseconds(4));
  loop_->Remove(near_.get());
}

TEST_F(EventLoopTest, WaitsNoLongerThanAsked) {
  const absl::Time start = absl::Now();
  loop_->Wait(absl::Milliseconds(5));
  EXPECT_GE(absl::Now() - start, absl::Milliseconds(4));
  EXPECT_LT(absl::Now() - start, LongWait());
}

TEST_F(EventLoopTest, ALaterDeadlineDoesNotHideAnEarlierOne) {
  const absl::Time start = absl::Now();
  loop_->Wake();
  loop_->Wait(LongWait());  // arms for a late time
  loop_->Wait(absl::Milliseconds(5));
  EXPECT_LT(absl::Now() - start, LongWait());
}

TEST_F(EventLoopTest, InfinityIsNoOverflow) {
  const FileDescriptor timer(timerfd_create(CLOCK_MONOTONIC, 0));
  bool has_fired = false;
  Callback callback([&](uint32_t) { has_fired = true; });
  ASSERT_TRUE(loop_->Add(timer.get(), EPOLLIN, &callback).ok());
  for (const absl::Duration timeout :
       {absl::InfiniteDuration(), absl::Hours(24 * 365 * 1000)}) {
    const itimerspec soon = {.it_value = {.tv_nsec = 20'000'000}};
    ASSERT_EQ(timerfd_settime(timer.get(), 0, &soon, nullptr), 0);
    has_fired = false;
    loop_->Wait(timeout);
    EXPECT_TRUE(has_fired) << timeout << " ended before the event";
  }
  loop_->Remove(timer.get());
}

TEST_F(EventLoopTest, WakesFromAnotherThread) {
  const absl::Time deadline = absl::Now() + LongWait();
  std::thread waker([&] { loop_->Wake(); });
  loop_->Wait(2 * LongWait());
  EXPECT_LT(absl::Now(), deadline) << "only the timeout ended the wait";
  waker.join();
}

TEST_F(EventLoopTest, DoesNotCallWhoWasRemovedInTheSameTurn) {
  int calls = 0;
  int others[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, others), 0);
  const FileDescriptor other(others[0]);
  const FileDescriptor other_end(others[1]);
  // Whichever is called first removes both.
  Callback callback([&](uint32_t) {
    ++calls;
    loop_->Remove(near_.get());
    loop_->Remove(other.get());
  });
  ASSERT_TRUE(loop_->Add(near_.get(), EPOLLIN, &callback).ok());
  ASSERT_TRUE(loop_->Add(other.get(), EPOLLIN, &callback).ok());
  MakeReadable();
  ASSERT_EQ(write(other_end.get(), "x", 1), 1);
  loop_->Wait(LongWait());
  EXPECT_EQ(calls, 1);
}

TEST_F(EventLoopTest, ADescriptorThatIsUsedAgainIsAnotherOne) {
  int stale_calls = 0;
  int calls = 0;
  Callback fresh([&](uint32_t) { ++calls; });
  Callback stale([&](uint32_t) { ++stale_calls; });
  ASSERT_TRUE(loop_->Add(near_.get(), EPOLLIN, &stale).ok());
  MakeReadable();
  loop_->Remove(near_.get());
  ASSERT_TRUE(loop_->Add(near_.get(), EPOLLIN, &fresh).ok());
  loop_->Wait(LongWait());
  EXPECT_EQ(stale_calls, 0);
  EXPECT_EQ(calls, 1);
  loop_->Remove(near_.get());
}

TEST_F(EventLoopTest, ModifyChangesWhatIsTold) {
  uint32_t told = 0;
  Callback callback([&](uint32_t events) { told = events; });
  ASSERT_TRUE(loop_->Add(near_.get(), EPOLLIN, &callback).ok());
  loop_->Modify(near_.get(), EPOLLIN | EPOLLOUT);
  loop_->Wait(LongWait());
  EXPECT_EQ(told, EPOLLOUT);
  loop_->Remove(near_.get());
}

TEST_F(EventLoopTest, ACancelledThreadStillWakesIt) {
  bool has_returned = false;
  std::thread([&] {
    pthread_cancel(pthread_self());
    loop_->Wake();
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, nullptr);
    has_returned = true;
  }).join();
  EXPECT_TRUE(has_returned);
}

}  // namespace
}  // namespace cachalot
