#include "sim/checkers/lock_stories.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

using Kind = LockEvent::Kind;

// One event in each entry, from 1.
class LockStoriesTest : public testing::Test {
 protected:
  LockStoriesTest() {
    for (size_t i = 0; i < events_.size(); ++i) {
      EXPECT_FALSE(stories_.ObserveEntry(LogIndex(i + 1), {events_[i]}));
    }
  }
  static EventCursor Before(uint64_t index) {
    return {.place = {LogIndex(index)}};
  }

  const FencingToken first_{1};
  const FencingToken second_{2};
  const std::vector<LockEvent> events_ = {
      {Kind::kGranted, "k", first_},
      {.kind = Kind::kValueSet, .key = "k", .text = "old"},
      {.kind = Kind::kValueSet, .key = "k", .text = "new"},
      {Kind::kReleased, "k", first_},
      {Kind::kGranted, "k", second_}};
  LockStories stories_;
};

TEST_F(LockStoriesTest, SeesAValueThatIsStaleOrLostAndAKeyThatIsMissing) {
  EXPECT_FALSE(stories_.CheckGrant({{"k"}}, {.token = first_}));
  EXPECT_FALSE(
      stories_.CheckGrant({{"k"}}, {.token = second_, .values = {"new"}}));
  EXPECT_TRUE(
      stories_.CheckGrant({{"k"}}, {.token = second_, .values = {"old"}}));
  EXPECT_TRUE(stories_.CheckGrant({{"k"}}, {.token = second_}));
  EXPECT_TRUE(stories_.CheckGrant({{"k"}, {"l"}}, {.token = first_}));
}

TEST_F(LockStoriesTest, SeesEventsThatAreMissingDoubledOrOutOfOrder) {
  const auto check = [&](const std::vector<size_t>& entries, uint64_t next) {
    LockEvents told = {.next = Before(next)};
    for (const size_t entry : entries) {
      told.events.push_back(events_[entry - 1]);
    }
    return stories_.CheckWatch({.key = "k", .from = Before(2)}, LogIndex(5),
                               told);
  };
  EXPECT_FALSE(check({2, 3}, 4));
  EXPECT_TRUE(check({2}, 4));
  EXPECT_TRUE(check({3, 2}, 4));
  EXPECT_TRUE(check({2, 3}, 3));
  EXPECT_TRUE(check({}, 2));
}

TEST_F(LockStoriesTest, SeesALockThatIsNotShownAsAtItsCursor) {
  Answer answer = {.locks = {{.token = first_}},
                   .values = {"old"},
                   .news = {.next = Before(3)}};
  EXPECT_FALSE(stories_.CheckGet("k", LogIndex(2), answer));
  EXPECT_TRUE(stories_.CheckGet("k", LogIndex(3), answer));
  answer.news.next = Before(4);
  EXPECT_TRUE(stories_.CheckGet("k", LogIndex(2), answer));
}

TEST_F(LockStoriesTest, SeesALossThatIsTakenForARelease) {
  stories_.ObserveLoss(second_);
  EXPECT_TRUE(
      stories_.ObserveEntry(LogIndex(6), {{Kind::kReleased, "k", second_}}));
}

}  // namespace
}  // namespace cachalot::sim
