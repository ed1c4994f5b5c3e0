// The rules that kFeatureFairClaims enables, and those of stored logs without
// it.

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/locks/lock_table.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

using testing::Contains;
using testing::ElementsAre;

constexpr Demand kNull = {.mode = LockMode::kNull};
constexpr Demand kShared = {.mode = LockMode::kShared};
constexpr Demand kReads = {.mode = LockMode::kConcurrentRead};
constexpr Demand kWrites = {.mode = LockMode::kProtectedWrite};

Acquire Fair(Acquire acquire, Demand demand = {},
             std::vector<FencingToken> holding = {}) {
  acquire.is_fair = true;
  acquire.demand = demand;
  acquire.holding = std::move(holding);
  return acquire;
}

Acquire AsBefore(Acquire acquire) {
  acquire.is_fair = false;
  return acquire;
}

class FairClaimsTest : public LockTableTest {
 protected:
  FencingToken Take(Acquire acquire) {
    Apply({std::move(acquire)});
    return Token();
  }

  // From here on the table is one that a snapshot has carried.
  void Reload() { table_ = LockTable::Decode(table_.Encode()).value(); }

  std::vector<SessionId> Queue() const {
    std::vector<SessionId> sessions;
    for (const WaiterInfo& waiter : table_.Get({.key = "key"}, time_).waiters) {
      sessions.push_back(waiter.session);
    }
    return sessions;
  }
};

TEST_F(FairClaimsTest, ANullHolderKeepsItsTurn) {
  const FencingToken null = Take(Fair(Try(kAlice, 1, "key"), kNull));
  const FencingToken bobs = Take(Fair(Try(kBob, 1, "key")));
  Apply(
      {Fair(Wait(kCarol, 1, "key")), Fair(Wait(kAlice, 2, "key"), {}, {null})});
  Reload();
  EXPECT_THAT(Queue(), ElementsAre(kCarol, kAlice));
  EXPECT_THAT(Apply({Free(kBob, 2, "key", bobs)}),
              Contains(GrantsNow(kCarol, 1)));
}

TEST_F(FairClaimsTest, WithoutTheFeatureANullHolderPassesTheQueue) {
  const FencingToken null = Take(Fair(Try(kAlice, 1, "key"), kNull));
  Apply({Try(kBob, 1, "key"), Wait(kCarol, 1, "key"),
         AsBefore(Fair(Wait(kAlice, 2, "key"), {}, {null}))});
  EXPECT_THAT(Queue(), ElementsAre(kAlice, kCarol));
}

TEST_F(FairClaimsTest, AHolderPassesOnlyAQueueThatItBlocks) {
  const FencingToken reads = Take(Fair(Try(kAlice, 1, "key"), kReads));
  Apply({Fair(Try(kBob, 1, "key"), kWrites),
         Fair(Wait(kCarol, 1, "key"), kShared),
         Fair(Wait(kAlice, 2, "key"), kWrites, {reads})});
  EXPECT_THAT(Queue(), ElementsAre(kCarol, kAlice));
  Apply({TakeBack(kAlice, 3, "key", 2), Fair(Wait(kBob, 2, "key")),
         Fair(Wait(kAlice, 4, "key"), kWrites, {reads})});
  EXPECT_THAT(Queue(), ElementsAre(kAlice, kCarol, kBob));
}

TEST_F(FairClaimsTest, ANullHolderDoesNotJoinReadersBeforeAWriter) {
  const FencingToken null = Take(Fair(Try(kAlice, 1, "key"), kNull));
  Apply({Fair(Try(kBob, 1, "key"), kShared), Fair(Wait(kCarol, 1, "key"))});
  EXPECT_THAT(Apply({Fair(Try(kAlice, 2, "key"), kShared, {null})}),
              ElementsAre(Answers(kAlice, 2, Outcome::kHeld)));
}

TEST_F(FairClaimsTest, ATryIsShownTheHolderThatIsInItsWay) {
  Apply({Fair(Try(kAlice, 1, "key"), kNull),
         Fair(Try(kAlice, 2, "other"), kNull), Try(kBob, 1, "other")});
  Acquire cached = Try(kBob, 2, "key");
  cached.is_cached = true;
  Apply({cached});
  EXPECT_TRUE(Apply({Try(kCarol, 1, "key")}).at(0).is_cached);
  EXPECT_EQ(Apply({Try(kCarol, 2, "other")}).at(0).holder, kBob);
}

TEST_F(FairClaimsTest, AnotherReadersDelayDoesNotStopARetake) {
  const FencingToken reads = Take(Fair(Try(kAlice, 1, "key"), kShared));
  Acquire delayed = Fair(Try(kBob, 1, "key"), kShared);
  delayed.delay_ms = 20000;
  Release lost = Free(kBob, 2, "key", Take(delayed));
  lost.is_lost = true;
  Apply({lost});
  EXPECT_THAT(
      Apply({Fair(Try(kAlice, 2, "key"), kShared, {reads}),
             Fair(Try(kAlice, 3, "key"), {}, {reads}),
             Fair(Try(kCarol, 1, "key"), kShared),
             AsBefore(Fair(Try(kAlice, 4, "key"), kShared, {reads}))}),
      ElementsAre(GrantsNow(kAlice, 2), Answers(kAlice, 3, Outcome::kHeld),
                  Answers(kCarol, 1, Outcome::kHeld),
                  Answers(kAlice, 4, Outcome::kHeld)));
}

TEST_F(FairClaimsTest, AnotherNumberOfPermitsWaitsForAllHolders) {
  const Demand of_three = {.permits = 3, .takes = 1};
  const Demand of_four = {.permits = 4, .takes = 1};
  const FencingToken first = Take(Fair(Try(kAlice, 1, "key"), of_three));
  const FencingToken second = Take(Fair(Try(kAlice, 2, "key"), of_three));
  const FencingToken third = Take(Fair(Try(kAlice, 3, "key"), of_three));
  EXPECT_THAT(Apply({Fair(Try(kBob, 1, "key"), of_four),
                     AsBefore(Fair(Wait(kBob, 2, "key"), of_four)),
                     Fair(Wait(kAlice, 4, "key"), of_four, {first}),
                     Fair(Wait(kBob, 3, "key"), of_four),
                     Fair(Wait(kCarol, 1, "key"), of_three)}),
              ElementsAre(Answers(kBob, 1, Outcome::kInvalid),
                          Answers(kBob, 2, Outcome::kInvalid),
                          Answers(kAlice, 4, Outcome::kInvalid),
                          Queues(kBob, 3), Queues(kCarol, 1)));
  Reload();
  Apply({Free(kAlice, 5, "key", first), Free(kAlice, 6, "key", second)});
  EXPECT_THAT(Queue(), ElementsAre(kBob, kCarol));
  EXPECT_THAT(Apply({Free(kAlice, 7, "key", third)}),
              Contains(GrantsNow(kBob, 3)));
  EXPECT_THAT(Queue(), ElementsAre(kCarol));
}

Acquire OneOf(uint16_t size, Acquire acquire) {
  acquire.is_resizable = true;
  return Fair(std::move(acquire), {.permits = size, .takes = 1});
}

TEST_F(FairClaimsTest, ASemaphoreGrowsWhileItIsHeld) {
  Take(OneOf(2, Try(kAlice, 1, "key")));
  EXPECT_THAT(Apply({OneOf(3, Try(kBob, 1, "key"))}),
              ElementsAre(GrantsNow(kBob, 1)));
  EXPECT_THAT(Apply({OneOf(2, Try(kAlice, 2, "key"))}),
              ElementsAre(Answers(kAlice, 2, Outcome::kHeld)));
  EXPECT_THAT(Apply({OneOf(3, Try(kBob, 2, "key"))}),
              ElementsAre(GrantsNow(kBob, 2)));
  Reload();
  EXPECT_THAT(Apply({OneOf(3, Try(kBob, 3, "key")),
                     Fair(Try(kCarol, 1, "key"), kShared)}),
              ElementsAre(Answers(kBob, 3, Outcome::kHeld),
                          Answers(kCarol, 1, Outcome::kInvalid)));
}

TEST_F(FairClaimsTest, ASemaphoreShrinksAsItsHoldersRelease) {
  const FencingToken first = Take(OneOf(3, Try(kAlice, 1, "key")));
  const FencingToken second = Take(OneOf(3, Try(kAlice, 2, "key")));
  Take(OneOf(3, Try(kAlice, 3, "key")));
  Apply({OneOf(2, Wait(kBob, 1, "key")), Free(kAlice, 4, "key", first)});
  EXPECT_THAT(Queue(), ElementsAre(kBob));
  Reload();
  EXPECT_THAT(Apply({Free(kAlice, 5, "key", second)}),
              Contains(GrantsNow(kBob, 1)));
}

TEST_F(FairClaimsTest, ListsShowEachClientAndItsAge) {
  Acquire holds = Fair(Try(kAlice, 1, "key"));
  holds.client = SharedBytes("ann@db1 pid 7");
  const FencingToken token = Take(holds);
  Advance(absl::Seconds(1));
  Acquire waits = Fair(Wait(kBob, 1, "key"));
  waits.client = SharedBytes("certificate web");
  Apply({waits, Extend(kAlice, 2, "key", token, absl::Minutes(5))});
  Advance(absl::Seconds(2));
  Reload();
  const Answer lock = table_.Get({.key = "key"}, time_);
  EXPECT_EQ(lock.locks.at(0).client, holds.client.view());
  EXPECT_EQ(lock.locks.at(0).held_for, absl::Seconds(3));
  EXPECT_EQ(lock.waiters.at(0).client, waits.client.view());
  EXPECT_EQ(lock.waiters.at(0).waited, absl::Seconds(2));
  Apply({Free(kAlice, 3, "key", token)});
  EXPECT_EQ(Find("key").client, waits.client.view());
  EXPECT_EQ(Find("key").held_for, absl::ZeroDuration());
}

}  // namespace
}  // namespace cachalot
