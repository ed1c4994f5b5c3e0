#include "engine/locks/lock_history.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

constexpr ClusterId kCluster = {1, 1};

// Entry 1, at time 100, has an event for each letter of `keys`.
LockHistory HistoryOf(size_t capacity, absl::string_view keys,
                      absl::string_view text = "") {
  LockHistory history(capacity);
  history.BeginEntry(LogIndex(1), ClusterTime(100));
  for (size_t i = 0; i < keys.size(); ++i) {
    history.Add(
        {.key = keys.substr(i, 1), .token = FencingToken(i + 1), .text = text});
  }
  return history;
}

LockEvents ReadFrom(const LockHistory& history, uint32_t count,
                    const std::string& prefix = "") {
  return history.Read({prefix, true, {kCluster, {LogIndex(1), count}}},
                      kCluster, ClusterTime(130));
}

TEST(LockHistoryTest, ReturnsTheWatchedEventsWithTheirAge) {
  LockHistory history = HistoryOf(4, "b");
  const Demand demand = {.mode = LockMode::kShared};
  history.Add({LockEvent::Kind::kRevoked, "a", FencingToken(7), "alice", "job",
               demand, "stuck"});
  const LockEvent expected = {LockEvent::Kind::kRevoked,
                              "a",
                              FencingToken(7),
                              "alice",
                              "job",
                              demand,
                              "stuck",
                              absl::Nanoseconds(30)};
  EXPECT_EQ(ReadFrom(history, 0, "a").events, std::vector{expected});
}

TEST(LockHistoryTest, AFullHistoryForgetsTheOldestAndReportsTheGap) {
  const LockHistory history = HistoryOf(3, "abcdefg");
  std::string keys;
  history.VisitKeys({}, [&](EventPlace place, absl::string_view key) {
    absl::StrAppend(&keys, key, place.count);
  });
  EXPECT_EQ(keys, "e4f5g6");
  EXPECT_FALSE(ReadFrom(history, 4).missed);
  EXPECT_TRUE(ReadFrom(history, 3).missed);
  EXPECT_TRUE(ReadFrom(history, 3).events.empty());
}

TEST(LockHistoryTest, AFullPageContinuesAtTheNextEvent) {
  const std::string value(limits::kValueBytesMax, 'v');
  const struct {
    absl::string_view text;
    size_t events;
  } cases[] = {{"", limits::kListEventsMax},
               {value, limits::kListEventBytes / value.size()}};
  for (const auto& c : cases) {
    const LockHistory history =
        HistoryOf(c.events + 1, std::string(c.events + 1, 'a'), c.text);
    const LockEvents page = ReadFrom(history, 0);
    EXPECT_EQ(page.events.size(), c.events);
    EXPECT_EQ(ReadFrom(history, page.next.place.count).events.size(), 1U);
  }
}

TEST(LockHistoryTest, ListsTheLastEventsOfOneLockOldestFirst) {
  const std::vector<LockEvent> last =
      HistoryOf(9, "aba").LastOf("a", ClusterTime(100));
  ASSERT_EQ(last.size(), 2U);
  EXPECT_EQ(last[0].token, FencingToken(1));
  EXPECT_EQ(last[1].token, FencingToken(3));
}

class TableEventsTest : public LockTableTest {
 protected:
  // Applies `command` as a follower does, and returns its events.
  std::string EventsOf(const LockCommand& command) {
    LockHistory history(16, index_);
    index_ = index_.Next();
    table_.ApplyWithoutReplies(index_, time_, {&command, 1}, &history);
    const LockEvents page =
        history.Read({"", true, {kCluster, {index_}}}, kCluster, time_);
    std::string text;
    for (const LockEvent& event : page.events) {
      absl::StrAppend(&text, text.empty() ? "" : ", ",
                      LockEventName(event.kind), " ", event.key);
      if (!event.member.empty()) absl::StrAppend(&text, " ", event.member);
      if (!event.text.empty()) absl::StrAppend(&text, " ", event.text);
    }
    return text;
  }
};

TEST_F(TableEventsTest, RecordsAContendedLockFromGrantToRelease) {
  Acquire cached = Try(kAlice, 1, "a");
  cached.is_cached = true;
  EXPECT_EQ(EventsOf(cached), "granted a alice");
  EXPECT_EQ(EventsOf(Try(kBob, 1, "a")), "");
  EXPECT_EQ(EventsOf(Wait(kBob, 2, "a")), "wanted a bob");
  EXPECT_EQ(EventsOf(Wait(kCarol, 1, "a")), "wanted a carol");
  EXPECT_EQ(EventsOf(TakeBack(kCarol, 2, "a", 1)), "gave-up a carol");
  EXPECT_EQ(EventsOf(TakeAway(kCarol, 3, "a", "stuck")),
            "revoked a alice stuck");
  EXPECT_EQ(EventsOf(CloseSession{kAlice}),
            "session-ended a alice, granted a bob");
  EXPECT_EQ(EventsOf(Free(kBob, 3, "a", Find("a").token)), "released a bob");
}

TEST_F(TableEventsTest, RecordsWhenAValueIsWrittenErasedOrRestored) {
  Apply({Try(kAlice, 1, "a")});
  EXPECT_EQ(EventsOf(SetValue{
                kAlice, Sequence(2), {}, "a", Token(), SharedBytes("v")}),
            "value-set a alice v");
  EXPECT_EQ(EventsOf(Free(kAlice, 3, "a", Token())),
            "released a alice, value-set a");
  EXPECT_EQ(
      EventsOf(RestoreValues{.source = 1, .total = 1, .values = {{"b", "w"}}}),
      "value-set b w");
}

TEST_F(TableEventsTest, RecordsTheEndOfTheLongestDelay) {
  Acquire longer = Try(kAlice, 1, "a");
  longer.demand.mode = LockMode::kShared;
  longer.delay_ms = 2000;
  Acquire shorter = longer;
  shorter.session = kBob;
  shorter.delay_ms = 1000;
  Apply({longer, shorter, CloseSession{kAlice}, CloseSession{kBob}});
  Advance(absl::Seconds(1));
  EXPECT_EQ(EventsOf(table_.Due(time_, 9)), "");
  Advance(absl::Seconds(1));
  EXPECT_EQ(EventsOf(table_.Due(time_, 9)), "delay-ended a");
}

TEST_F(TableEventsTest, ARequestBeyondTheWindowHasNoEvent) {
  EXPECT_EQ(EventsOf(Try(kAlice, limits::kRequestsPerSessionMax + 1, "a")), "");
}

}  // namespace
}  // namespace cachalot
