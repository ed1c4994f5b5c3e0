#include "engine/client/retry_window.h"

#include <cstddef>

#include "gtest/gtest.h"
#include "tests/engine/client/lone_client.h"

namespace cachalot {
namespace {

constexpr size_t kFirstWindow = 64;

// A pass over more requests than the window takes. Returns how many it sends.
size_t Exhaust(RetryWindow& window) {
  window.BeginPass();
  size_t sent = 0;
  while (window.Take()) ++sent;
  return sent;
}

void ReplyQuickly(RetryWindow& window, size_t replies) {
  for (size_t i = 0; i < replies; ++i) window.OnReply(absl::ZeroDuration(), {});
}

TEST(RetryWindowTest, WantsAPassOnlyWhenItWouldSendAsMuchAsTheLast) {
  RetryWindow window;
  EXPECT_EQ(Exhaust(window), kFirstWindow);
  ReplyQuickly(window, kFirstWindow);
  EXPECT_EQ(Exhaust(window), 2 * kFirstWindow);
  ReplyQuickly(window, kFirstWindow - 1);
  EXPECT_FALSE(window.wants_pass());
  ReplyQuickly(window, 1);
  EXPECT_TRUE(window.wants_pass());
  window.BeginPass();
  EXPECT_FALSE(window.wants_pass());
}

TEST(RetryWindowTest, AResetForgetsTheLastPass) {
  RetryWindow window;
  Exhaust(window);
  window.Reset(FastInstant(), {});
  EXPECT_FALSE(window.wants_pass());
  EXPECT_EQ(Exhaust(window), kFirstWindow);
}

TEST(RetryWindowTest, ThePauseDoublesUntilAReplyArrives) {
  const LeaseOptions options;
  RetryWindow window;
  window.Reset(FastInstant(), options);
  for (int round = 0; round < 2; ++round) {
    for (const int factor : {1, 2, 4}) {
      const FastInstant now = window.next_refill();
      window.RefillIfDue(now, options);
      EXPECT_EQ(window.next_refill(), now + factor * options.retry_min);
    }
    ReplyQuickly(window, 1);
  }
}

TEST(RetryWindowTest, QueuedAcquiresGetWhatOtherRequestsLeaveOfIt) {
  LoneClient lone;
  lone.Open();
  for (size_t i = 0; i < kFirstWindow; ++i) {
    lone.Wait("queued", absl::Minutes(1));
    lone.Queued(lone.Sent<Acquire>().value().sequence, 2);
  }
  lone.Pass(absl::Seconds(1));
  lone.Try("urgent");
  lone.Ignore();
  lone.Lead(3);
  EXPECT_EQ(lone.CountOf<Acquire>(), kFirstWindow);
  EXPECT_EQ(lone.Sent<Acquire>().value().key, "urgent");
}

TEST(RetryWindowTest, ANewLeaderResetsTheBackoffOfEachRequest) {
  LoneClient lone;
  lone.Open();
  lone.Try("a");
  lone.Pass(absl::Seconds(2));
  lone.Ignore();
  lone.Lead(3);
  lone.Pass(LoneClient::Options().retry_min);
  EXPECT_EQ(lone.CountOf<Acquire>(), 2);
}

}  // namespace
}  // namespace cachalot
