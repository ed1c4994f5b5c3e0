// Commands at and beyond the bounds of the lock table.

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

class TableBoundsTest : public LockTableTest {};

TEST_F(TableBoundsTest, AWriteNumberThatJsonCannotHoldIsRefused) {
  Apply({Try(kAlice, 1, "key")});
  const SetValue write = {
      kAlice,  Sequence(2),      {},    "key",
      Token(), SharedBytes("x"), false, limits::kWriteNumberMax + 1};
  EXPECT_THAT(Apply({write}),
              testing::ElementsAre(Answers(kAlice, 2, Outcome::kInvalid)));
}

TEST_F(TableBoundsTest, ARestoreSkipsInvalidValuesAndIgnoresAnOverlongPart) {
  RestoreValues part = {
      kAlice, 7, 0, 2, {{"", "x"}, {"empty", ""}, {"key", "x"}}};
  Apply({part});
  EXPECT_EQ(table_.lock_count(), 0U);
  part.total = 3;
  Apply({part});
  EXPECT_EQ(table_.restore().skipped, 2U);
  bool more = false;
  EXPECT_THAT(Keys({}, &more), testing::ElementsAre("key"));
  // Its holder has gone since the last page.
  EXPECT_THAT(Keys({.after = "key", .after_token = FencingToken(1)}, &more),
              testing::IsEmpty());
}

TEST_F(TableBoundsTest, ASuccessorIsSoughtOnlyOnTheFirstPageOfTheQueue) {
  Apply({Try(kAlice, 1, "key")});
  Release release = Free(kAlice, 2, "key", Token());
  release.heir = "carol";
  for (uint64_t i = 1; i <= limits::kListWaitersMax; ++i)
    Apply({Wait(kBob, i, "key")});
  Apply({Wait(kCarol, 1, "key"), release});
  EXPECT_EQ(HolderOf("key"), kBob);
}

TEST_F(TableBoundsTest, AKeepAliveRepeatsALimitedNumberOfRevocations) {
  constexpr uint64_t kCount = LockTable::kRepeatedPerKeepAlive + 9;
  for (uint64_t i = 1; i <= kCount; ++i)
    Apply({Try(kAlice, i, absl::StrCat(i)),
           TakeAway(kBob, i, absl::StrCat(i), "why")});
  EXPECT_EQ(Apply({KeepAlive{kAlice, 1, Sequence(kCount + 1)}}).size(),
            1 + LockTable::kRepeatedPerKeepAlive);
}

TEST_F(TableBoundsTest,
       AWithdrawalFromALaterSessionEndsOnlyAWholePortableGrant) {
  Acquire portable = Try(kAlice, 2, "first");
  portable.also = {{"second"}};
  portable.portable = {.holder = 7, .attempt = 1};
  const SessionId next = {kAlice.node, 2};
  Apply({Try(kAlice, 1, "plain"), portable,
         OpenSession{.session = next, .ttl = absl::Seconds(9)}});
  uint64_t sequence = 0;
  for (const std::string key : {"plain", "second", "first"}) {
    Withdraw withdraw = TakeBack(next, ++sequence, key, key == "plain" ? 1 : 2);
    withdraw.former_session = kAlice.number;
    Apply({withdraw});
    EXPECT_EQ(HolderOf(key).IsNone(), key == "first") << key;
  }
}

TEST_F(TableBoundsTest,
       ATokenOfAClosedSessionIsNotVerifiedWhileItsLocksAreBeingFreed) {
  constexpr uint64_t kCount = limits::kFreesPerEntryMax + 1;
  for (uint64_t i = 1; i <= kCount; ++i)
    Apply({Try(kAlice, i, absl::StrCat(i))});
  Apply({CloseSession{kAlice}});
  bool more = false;
  const LockInfo left = table_.List({}, time_, &more).at(0);
  EXPECT_TRUE(table_.Get({left.key, left.token}, time_).locks.empty());
}

}  // namespace
}  // namespace cachalot
