// What the table reports about its sessions, its locks and its own work.

#include <cstddef>
#include <string>

#include "engine/locks/lock_table.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

class TableViewsTest : public LockTableTest {
 protected:
  size_t WorkOf(const LockCommand& command) {
    Apply({command});
    return table_.last_work();
  }
};

TEST_F(TableViewsTest, ShowsTheSessionsOfANode) {
  Apply({CloseSession{kBob},
         OpenSession{{kAlice.node, 2}, absl::Seconds(3), "alice"}});
  EXPECT_EQ(table_.NameOf(kAlice.node), "alice");
  EXPECT_EQ(table_.NameOf(kBob.node), "");
  EXPECT_EQ(table_.NameOf({9, 9}), "");
  EXPECT_EQ(table_.SessionEndOf(kAlice.node), time_ + absl::Seconds(10));
}

TEST_F(TableViewsTest, AClosedSessionWithAPortableGrantIsNotOpen) {
  Acquire portable = Try(kAlice, 1, "a");
  portable.portable.holder = 7;
  const auto is_alice = [](const SessionId& id) { return id == kAlice; };
  EXPECT_TRUE(table_.AnyOpenSession(is_alice));
  Apply({portable, CloseSession{kAlice}});
  EXPECT_FALSE(table_.AnyOpenSession(is_alice));
  EXPECT_EQ(Find("a").portable_ttl, portable.ttl);
}

TEST_F(TableViewsTest, DescribesAHolder) {
  Acquire acquire = Try(kAlice, 1, "a");
  acquire.owner = "job";
  acquire.is_cached = true;
  Apply({acquire});
  Advance(absl::Seconds(3));
  const LockInfo info = Find("a");
  EXPECT_EQ(info.owner, "job");
  EXPECT_TRUE(info.is_cached);
  EXPECT_EQ(info.session_remaining, absl::Seconds(7));
  EXPECT_EQ(info.held_for, absl::ZeroDuration()) << "it names no client";
  EXPECT_TRUE(table_.Get({"b"}, time_).locks.empty());
}

TEST_F(TableViewsTest, ShowsWhichOtherKeyAHolderOrWaiterNeeds) {
  Apply({Try(kAlice, 1, "a"), Try(kBob, 1, "b")});
  Acquire nested = Wait(kBob, 2, "a");
  nested.holding = {Token(1)};
  Acquire both = Wait(kCarol, 1, "a");
  both.also = {{"b"}};
  Apply({nested, both});
  const Answer a = table_.Get({"a"}, time_);
  EXPECT_EQ(a.locks.at(0).waits_for, "");
  EXPECT_EQ(a.waiters.at(0).waits_for, "");
  EXPECT_EQ(a.waiters.at(1).waits_for, "b");
  EXPECT_EQ(table_.Get({"b"}, time_).locks.at(0).waits_for, "a");
  Apply({CloseSession{kAlice}});
  EXPECT_EQ(HolderOf("a"), kBob);
}

TEST_F(TableViewsTest, ADeadlockNamesTheHolderInALimitedTextAndLeavesNoLock) {
  const std::string key(limits::kKeyBytesMax, 'a');
  Apply({Try(kAlice, 1, key), Try(kBob, 1, "b")});
  Acquire first = Wait(kAlice, 2, "b");
  first.holding = {Token(0)};
  Acquire second = Wait(kBob, 2, key);
  second.holding = {Token(1)};
  second.also = {{"c"}};
  const Reply reply = Apply({first, second}).at(1);
  EXPECT_EQ(reply.outcome, Outcome::kDeadlock);
  EXPECT_EQ(reply.holder, kAlice);
  EXPECT_EQ(reply.text.size(), limits::kDeadlockBytesMax);
  EXPECT_EQ(table_.lock_count(), 2U);
}

TEST_F(TableViewsTest, EachFurtherKeyCountsAsWork) {
  Acquire acquire = Try(kAlice, 1, "a");
  acquire.also = {{"b"}, {"c"}};
  acquire.portable = {.holder = 7, .attempt = 1};
  EXPECT_EQ(WorkOf(acquire), 3U);
  Release release = Free(kBob, 2, "a", Token());
  release.holder = 7;
  acquire.session = kBob;
  EXPECT_EQ(WorkOf(acquire), 3U) << "the grant moves";
  EXPECT_EQ(WorkOf(release), 3U);
}

TEST_F(TableViewsTest, EachValueCountsAsWork) {
  EXPECT_EQ(WorkOf(RestoreValues{
                .source = 1, .total = 2, .values = {{"a", "v"}, {"b", "w"}}}),
            3U);
  EXPECT_EQ(WorkOf(Try(kAlice, 1, "a")), 2U);
}

TEST_F(TableViewsTest, EachEndedWaitAndFurtherRevocationCountsAsWork) {
  for (const SessionId& session : {kAlice, kBob}) {
    Acquire shared = Try(session, 1, "a");
    shared.demand.mode = LockMode::kShared;
    Apply({shared});
  }
  Apply({Wait(kCarol, 1, "a"), Wait(kCarol, 2, "a")});
  EXPECT_EQ(WorkOf(TakeAway(kCarol, 3, "a", "stuck")), 2U);
  EXPECT_EQ(WorkOf(CloseSession{kCarol}), 3U);
}

TEST_F(TableViewsTest, IsEncodingUntilTheLastPage) {
  table_.StartEncoding();
  EXPECT_TRUE(table_.is_encoding());
  EXPECT_TRUE(table_.EncodeMore(1).has_value());
  EXPECT_FALSE(table_.is_encoding());
}

}  // namespace
}  // namespace cachalot
