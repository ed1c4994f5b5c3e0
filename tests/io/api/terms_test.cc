// Several keys, values, delays, hand-overs, watches and the cache, through the
// embedder's API.

#include <atomic>
#include <future>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/api/coordinator.h"
#include "tests/io/testing/briefly.h"
#include "tests/io/testing/members.h"
#include "tests/io/testing/three_members.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

template <typename Result>
std::string ErrorOf(const Result& result) {
  return result.status().ToString();
}

using TermsTest = ThreeMembers;

TEST_F(TermsTest, SeveralKeysComeWithTheirValues) {
  HeldLock both = ann_->Lock("a", LongTtl(), {.also = {{"b"}}}).value();
  EXPECT_TRUE(both.SetValue("of b", {.stays = true, .key = "b"}).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(both.SetValue("x", {.key = "c"})));
  EXPECT_TRUE(eve_->Verify("b", both.token()).ok());
  EXPECT_THAT(ErrorOf(bob_->TryLock("c", LongTtl(), {.also = {{"b"}}})),
              HasSubstr("b is not available: held by ann"));
  EXPECT_EQ(eve_->FindLocks({.holder = "ann"})->size(), 2u);
  EXPECT_EQ(eve_->FindLocks({.holder = "bob"})->size(), 0u);
  ASSERT_TRUE(both.Release().ok());

  EXPECT_TRUE(absl::IsFailedPrecondition(eve_->Verify("b", both.token())));
  EXPECT_TRUE(eve_->GetLocks()->empty());
  EXPECT_TRUE(ann_->GetLocksLocal()->empty());
  EXPECT_EQ(eve_->FindLocks({.unheld = true})->at(0).key, "b");
  EXPECT_EQ(ann_->Get("b", {.local = true})->value, "of b");
  both = bob_->Lock("c", LongTtl(), {.also = {{"b"}}}).value();
  EXPECT_EQ(both.value(), "");
  EXPECT_EQ(both.value(1), "of b");
}

TEST_F(TermsTest, ALockIsConvertedUpAndDownAheadOfAWaiter) {
  HeldLock lock =
      ann_->Lock("k", LongTtl(), {.mode = LockMode::kShared}).value();
  HeldLock other =
      eve_->Lock("k", LongTtl(), {.mode = LockMode::kShared}).value();
  auto writer =
      std::async([&] { return Briefly(bob_->Lock("k", LongTtl()))->token(); });
  AwaitWaiters("k", 1);
  auto up = std::async([&] { return ann_->Convert(lock, LongTtl(), {}); });
  AwaitWaiters("k", 2);
  EXPECT_TRUE(absl::IsAborted(eve_->Convert(other, LongTtl(), {})));
  EXPECT_TRUE(other.Release().ok());
  EXPECT_TRUE(up.get().ok());
  EXPECT_TRUE(lock.SetValue("written").ok());

  EXPECT_TRUE(ann_->Convert(lock, LongTtl(), {.mode = LockMode::kShared}).ok());
  EXPECT_EQ(lock.value(), "written");
  EXPECT_FALSE(lock.SetValue("by a reader").ok());
  EXPECT_TRUE(lock.Release().ok());
  EXPECT_GT(writer.get(), lock.token());
  EXPECT_TRUE(absl::IsFailedPrecondition(ann_->Convert(lock, LongTtl(), {})));
}

TEST_F(TermsTest, WhatIsWrongIsSaid) {
  const auto refusal = [&](LockOptions options) {
    return ErrorOf(ann_->Lock("k", LongTtl(), std::move(options)));
  };
  EXPECT_THAT(refusal({.also = {{"k"}}}), HasSubstr("lists k twice"));
  EXPECT_THAT(refusal({.also = std::vector<KeyDemand>(16)}),
              HasSubstr("17 keys"));
  EXPECT_THAT(refusal({.delay = absl::Hours(1)}), HasSubstr("0 to 1m"));
  EXPECT_THAT(refusal({.mode = LockMode::kShared, .cache = true}),
              HasSubstr("only a single exclusive lock"));
  EXPECT_THAT(refusal({.must_progress = true, .cache = true}),
              HasSubstr("cannot be cached"));
  HeldLock lock =
      ann_->Lock("k", LongTtl(), {.mode = LockMode::kShared}).value();
  EXPECT_THAT(lock.SetValue("x").ToString(), HasSubstr("mode exclusive"));
  EXPECT_THAT(lock.SetValue(std::string(4097, 'x')).ToString(),
              HasSubstr("the limit is 4096"));
  EXPECT_THAT(ErrorOf(lock.HandOver("")), HasSubstr("1 to 64"));
  EXPECT_EQ(lock.state(), Belief::kHeld);
  EXPECT_TRUE(absl::IsInvalidArgument(ann_->Verify("k", {})));
  EXPECT_TRUE(absl::IsInvalidArgument(ann_->Watch("", {}).status()));
}

TEST_F(TermsTest, AHolderHearsThatItsLockIsWantedAndHandsItOver) {
  HeldLock lock = ann_->Lock("k", LongTtl()).value();
  const EventCursor from = ann_->Get("k")->cursor;
  auto first =
      std::async([&] { return Briefly(bob_->Lock("k", LongTtl()))->token(); });
  const LockEvent wanted = ann_->Watch("k", {.from = from})->events.at(0);
  EXPECT_EQ(wanted.kind, LockEvent::Kind::kWanted);
  EXPECT_EQ(wanted.member, "bob");
  auto heir =
      std::async([&] { return Briefly(eve_->Lock("k", LongTtl()))->token(); });
  AwaitWaiters("k", 2);
  EXPECT_TRUE(lock.HandOver("eve").value());
  EXPECT_LT(heir.get(), first.get());
}

TEST_F(TermsTest, AHandOverThatFailsChoosesNoSuccessor) {
  absl::Notification is_told;
  HeldLock lock = ann_->Lock("k", LongTtl(),
                             {.on_change =
                                  [&](const LockChange& change) {
                                    if (change.belief == Belief::kLost)
                                      is_told.Notify();
                                  }})
                      .value();
  auto first =
      std::async([&] { return Briefly(bob_->Lock("k", LongTtl()))->token(); });
  AwaitWaiters("k", 1);
  auto heir =
      std::async([&] { return Briefly(eve_->Lock("k", LongTtl()))->token(); });
  AwaitWaiters("k", 2);
  ASSERT_TRUE(bob_->ForceRelease("k", "it hangs").ok());
  ASSERT_TRUE(is_told.WaitForNotificationWithTimeout(LongWait()));
  EXPECT_TRUE(absl::IsFailedPrecondition(lock.HandOver("eve").status()));
  EXPECT_LT(first.get(), heir.get());
}

TEST_F(TermsTest, AWatchEndsWhenItIsStoppedOrItsMemberIs) {
  const EventCursor from = ann_->Get("k")->cursor;
  std::stop_source stop;
  std::promise<absl::Status> stopped;
  absl::Status closed;
  eve_->WatchAsync("k", {.from = from, .stop = stop.get_token()},
                   [&](auto news) { stopped.set_value(news.status()); });
  eve_->WatchAsync("k", {.from = from},
                   [&](auto news) { closed = news.status(); });
  ASSERT_TRUE(eve_->Get("k").ok());
  stop.request_stop();
  EXPECT_TRUE(absl::IsCancelled(stopped.get_future().get()));
  eve_.reset();
  EXPECT_TRUE(absl::IsFailedPrecondition(closed)) << closed;
}

// Its member gives it back before the cluster would expire it.
TEST_F(TermsTest, ALeaseThatRunsOutBeginsTheDelay) {
  const HeldLock lock = ann_->Lock("k", absl::Milliseconds(500),
                                   {.owner = "job", .delay = absl::Minutes(1)})
                            .value();
  ASSERT_TRUE(Eventually([&] { return bob_->GetLocks()->empty(); }));
  EXPECT_THAT(ErrorOf(bob_->TryLock("k", LongTtl())),
              HasSubstr("its delay lasts for another"));
  EXPECT_TRUE(Briefly(ann_->TryLock("k", LongTtl(), {.owner = "job"})).ok());
}

class CacheTest : public ThreeMembers {
 protected:
  HeldLock Take(absl::Duration ttl = LongTtl()) {
    return eve_->Lock("k", ttl, {.wait = LongWait(), .cache = true}).value();
  }
  FencingToken TokenOfOneUse() {
    const HeldLock lock = Take();
    return lock.token();
  }
};

TEST_F(CacheTest, NeedsNeitherTheNetworkNorTheMembersThread) {
  FencingToken last = TokenOfOneUse();
  {
    const Silenced silenced(*eve_);
    for (int i = 0; i < 100; ++i) {
      HeldLock lock = Take();
      EXPECT_LT(std::exchange(last, lock.token()), lock.token());
      EXPECT_GT(lock.remaining(), absl::ZeroDuration());
      EXPECT_TRUE(lock.Release().ok());
      EXPECT_EQ(lock.state(), Belief::kLost);
    }
  }
  EXPECT_GT(
      Briefly(bob_->Lock("k", LongTtl(), {.wait = absl::Seconds(10)}))->token(),
      last);
}

TEST_F(CacheTest, ARecallWaitsForTheUseAndThereIsNoOther) {
  HeldLock lock = Take();
  EXPECT_FALSE(Briefly(eve_->TryLock("k", LongTtl(), {.cache = true})).ok());
  auto other = std::async(
      [&] { return bob_->Lock("k", LongTtl(), {.wait = absl::Seconds(10)}); });
  ASSERT_TRUE(Eventually([&] {
    const LockState state = eve_->Get("k").value();
    return !state.waiters.empty() && state.waiters.back().name == "bob";
  }));
  EXPECT_TRUE(ann_->Verify("k", lock.token()).ok());
  EXPECT_TRUE(lock.Release().ok());
  EXPECT_TRUE(Briefly(other.get()).ok());
}

TEST_F(CacheTest, ACallThatCallsBackUsesItTooAndCanBeStopped) {
  const uint64_t first = TokenOfOneUse().number();
  std::stop_source stop;
  std::promise<absl::Status> stopped;
  std::promise<uint64_t> next;
  {
    const Silenced silenced(*eve_);
    eve_->LockAsync("k", LongTtl(), {.stop = stop.get_token(), .cache = true},
                    [&](auto lock) { stopped.set_value(lock.status()); });
    eve_->LockAsync("k", LongTtl(), {.cache = true},
                    [&](auto lock) { next.set_value(lock->token().number()); });
    stop.request_stop();
  }
  EXPECT_TRUE(absl::IsCancelled(stopped.get_future().get()));
  EXPECT_EQ(next.get_future().get(), first + 1);
}

TEST_F(CacheTest, TokensRiseBeyondThoseOfOneGrant) {
  FencingToken last;
  for (uint64_t i = 0; i < 2 * limits::kCachedTokensMax + 10; ++i) {
    const FencingToken token = TokenOfOneUse();
    ASSERT_GT(token, std::exchange(last, token));
  }
  EXPECT_GT(Briefly(bob_->Lock("k", LongTtl()))->token(), last);
}

TEST_F(CacheTest, NothingIsGivenOutOnceTheLeaseHasEnded) {
  const absl::Duration ttl = absl::Seconds(1);
  static_cast<void>(Take(ttl));

  std::optional<Silenced> silenced(*eve_);
  const HeldLock other = bob_->Lock("k", LongTtl()).value();
  auto late = std::async(
      [&] { return Briefly(eve_->TryLock("k", ttl, {.cache = true})).ok(); });
  late.wait_for(std::chrono::milliseconds(100));  // the cache would answer
  silenced.reset();
  EXPECT_FALSE(late.get());
}

TEST_F(CacheTest, AUseEndsWithItsGrant) {
  Changes changes;
  const HeldLock use =
      eve_->Lock("k", absl::Seconds(1),
                 {.on_change = changes.callback(), .cache = true})
          .value();
  {
    const Silenced silenced(*eve_);
    const HeldLock other = bob_->Lock("k", LongTtl()).value();
    EXPECT_EQ(use.state(), Belief::kLost);
  }
  EXPECT_THAT(changes.AwaitLosses(), ElementsAre(LossReason::kExpired));
}

TEST_F(CacheTest, WhatNobodyUsesIsGivenBack) {
  static_cast<void>(Take(absl::Seconds(1)));
  EXPECT_TRUE(Eventually([&] { return ann_->GetLocks()->empty(); }));
}

TEST_F(CacheTest, WhatOneUseDoesIsSeenByTheNextAndDoesNotEndIt) {
  HeldLock old = Take();
  ASSERT_TRUE(old.Release().ok());
  HeldLock lock = Take();
  EXPECT_FALSE(old.Release().ok());
  EXPECT_TRUE(lock.SetValue("new", {.stays = true}).ok());
  ASSERT_TRUE(lock.Release().ok());
  lock = Take();
  EXPECT_EQ(lock.value(), "new");
  const HeldLock again =
      eve_->Lock("k", LongTtl(), {.holding = {lock.token()}}).value();
  ASSERT_TRUE(lock.Release().ok());
  EXPECT_FALSE(Briefly(eve_->TryLock("k", LongTtl(), {.cache = true})).ok());
}

TEST_F(CacheTest, ThreadsOfAllMembersNeverHoldItTogether) {
  std::atomic<int> inside = 0;
  std::atomic<uint64_t> last = 0;
  const auto use = [&](Coordinator* member) {
    for (int i = 1; i <= 400; ++i) {
      // A pause, in which others can cache it.
      if (i % 20 == 0) member->GetMembers().IgnoreError();
      const HeldLock lock =
          member->Lock("k", LongTtl(), {.wait = LongWait(), .cache = true})
              .value();
      EXPECT_EQ(++inside, 1);
      EXPECT_LT(last.exchange(lock.token().number()), lock.token().number());
      std::this_thread::yield();
      --inside;
    }
  };
  std::vector<std::jthread> threads;
  for (Coordinator* member : {ann_.get(), bob_.get(), eve_.get(), eve_.get()}) {
    threads.emplace_back(use, member);
  }
}

}  // namespace
}  // namespace cachalot
