// The lists that show what is stuck.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/locks/lock_table.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class RankedListTest : public LockTableTest {
 protected:
  // Takes the lock or waits for it, a millisecond after the last request.
  void Ask(SessionId session, std::string key,
           std::vector<FencingToken> holding = {},
           LockMode mode = LockMode::kExclusive) {
    Advance(absl::Milliseconds(1));
    Acquire acquire = Wait(session, ++sequences_[session], std::move(key));
    acquire.client = SharedBytes("ann@host");
    acquire.holding = std::move(holding);
    acquire.demand.mode = mode;
    Apply({acquire});
  }

  std::vector<std::string> Keys(const ListLocksRequest& request) {
    answer_ = table_.ListInOrder(request, time_);
    std::vector<std::string> keys;
    keys.reserve(answer_.locks.size());
    for (const LockInfo& lock : answer_.locks) keys.push_back(lock.key);
    return keys;
  }

  std::map<SessionId, uint64_t> sequences_;
  Answer answer_;
};

TEST_F(RankedListTest, TheLongestWaitComesFirstAmongIdleLocks) {
  for (int i = 0; i < 50; ++i) Ask(kAlice, absl::StrCat("idle/", i));
  for (const char* key : {"x/a", "x/b", "y"}) Ask(kAlice, key);
  for (const char* key : {"y", "x/b", "x/a"}) Ask(kBob, key);
  Ask(kCarol, "y");

  EXPECT_THAT(Keys({.limit = 2, .order = ListOrder::kLongestWait}),
              ElementsAre("y", "x/b"));
  EXPECT_TRUE(answer_.more);
  ASSERT_EQ(answer_.waiters.size(), 2);
  EXPECT_EQ(answer_.waiters[0].session, kBob);
  EXPECT_EQ(answer_.waiters[0].waited, absl::Milliseconds(3));
  EXPECT_EQ(answer_.locks[0].holder, kAlice);
  EXPECT_THAT(Keys({.prefix = "x/", .order = ListOrder::kLongestWait}),
              ElementsAre("x/b", "x/a"));
  EXPECT_FALSE(answer_.more);
}

TEST_F(RankedListTest, ALockLeavesTheListWithItsLastWaiter) {
  Ask(kAlice, "a");
  Ask(kBob, "a");
  Apply({Free(kAlice, 2, "a", Find("a").token)});
  EXPECT_THAT(Keys({.order = ListOrder::kLongestWait}), IsEmpty());
}

TEST_F(RankedListTest, AConversionThatPassesTheQueueHidesNoLongerWait) {
  Ask(kAlice, "a", {}, LockMode::kShared);
  const FencingToken reading = Find("a").token;
  Ask(kBob, "a", {}, LockMode::kShared);
  Ask(kCarol, "a");
  Ask(kAlice, "a", {reading});
  ASSERT_THAT(Keys({.order = ListOrder::kLongestWait}), ElementsAre("a"));
  EXPECT_EQ(answer_.locks[0].waiters, 2);
  EXPECT_EQ(answer_.waiters[0].session, kCarol);
}

TEST_F(RankedListTest, TheOldestGrantsOfAllSessionsComeFirst) {
  Ask(kCarol, "d");
  Ask(kAlice, "c");
  Ask(kBob, "b");
  for (int i = 0; i < 20; ++i) Ask(kAlice, absl::StrCat("a/", i));
  EXPECT_THAT(Keys({.limit = 3, .order = ListOrder::kLongestHold}),
              ElementsAre("d", "c", "b"));
  EXPECT_TRUE(answer_.more);
  EXPECT_THAT(Keys({.prefix = "a/", .order = ListOrder::kLongestHold}),
              IsEmpty());
}

TEST_F(RankedListTest, LeadersAndJobsAreNotStuck) {
  for (const SessionId session : {kAlice, kBob}) {
    Ask(session, "election/scheduler");
    Ask(session, "cron/backup");
  }
  EXPECT_THAT(Keys({.order = ListOrder::kLongestWait}), IsEmpty());
  EXPECT_THAT(Keys({.order = ListOrder::kLongestHold}), IsEmpty());
}

}  // namespace
}  // namespace cachalot
