// Lists, watches and admin requests.

#include <cstddef>
#include <variant>
#include <vector>

#include "engine/types/limits.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/client/lone_client.h"

namespace cachalot {
namespace {

using testing::ElementsAre;

// Its client has a leader but no session, since reads need none.
class PendingReadsTest : public testing::Test {
 protected:
  PendingReadsTest() { lone_.Lead(2); }

  RequestId Watch(absl::Duration wait = absl::Minutes(1)) {
    return lone_.Submit(WatchRequest{.key = "a", .wait = wait});
  }
  const Read& Last() { return lone_.reads().at(sent() - 1); }
  WatchRequest Round() { return std::get<WatchRequest>(Last().what); }
  void AnswerLast(ReadResult result) {
    result.number = Last().number;
    lone_.Receive(result);
  }
  size_t sent() { return lone_.reads().size(); }
  // The time until the next read is sent.
  absl::Duration Pause() {
    const FastInstant start = lone_.now();
    const size_t before = sent();
    for (int i = 0; i < 500 && sent() == before; ++i)
      lone_.Pass(absl::Milliseconds(10));
    return lone_.now() - start;
  }

  const LeaseOptions options_ = LoneClient::Options();
  LoneClient lone_;
};

TEST_F(PendingReadsTest, TheAnswerCarriesTheResult) {
  const RequestId request = lone_.Submit(ListMembersRequest());
  AnswerLast({.members = {MemberInfo()},
              .term = Term(4),
              .remaining = absl::Seconds(3),
              .value = "v"});
  const Answer answer = lone_.AnswerTo(request).value();
  EXPECT_EQ(answer.outcome, Outcome::kOk);
  EXPECT_EQ(answer.members.size(), 1);
  EXPECT_EQ(answer.term, Term(4));
  EXPECT_EQ(answer.remaining, absl::Seconds(3));
  EXPECT_THAT(answer.values, ElementsAre("v"));
}

TEST_F(PendingReadsTest, RetriesBackOffUntilTheLeaderChanges) {
  lone_.Submit(GetRequest{"a"});
  for (const int factor : {1, 2, 4})
    EXPECT_EQ(Pause(), factor * options_.retry_min);
  lone_.Lead(3);
  EXPECT_EQ(Pause(), options_.retry_min);
}

TEST_F(PendingReadsTest, NothingIsSentWithoutALeader) {
  lone_.Lead(0);
  lone_.Submit(GetRequest{"a"});
  const RequestId kick = lone_.Submit(KickRequest{NodeId{0, 3}});
  lone_.Pass(options_.request_timeout);
  EXPECT_EQ(sent(), 0);
  EXPECT_EQ(lone_.OutcomeOf(kick), Outcome::kUnavailable);
}

TEST_F(PendingReadsTest, EachTimesOutAtItsOwnDeadline) {
  const RequestId watch = Watch();
  lone_.Pass(absl::Seconds(1));
  const RequestId kick = lone_.Submit(KickRequest{NodeId{0, 3}});
  lone_.Pass(options_.request_timeout - absl::Seconds(1));
  EXPECT_EQ(lone_.OutcomeOf(watch), Outcome::kUnavailable);
  EXPECT_EQ(lone_.client().watch_count(), 0);
  EXPECT_FALSE(lone_.OutcomeOf(kick).has_value());
  lone_.Pass(absl::Seconds(1));
  EXPECT_EQ(lone_.OutcomeOf(kick), Outcome::kUnknown);
}

TEST_F(PendingReadsTest, AnOrderDoesNotQueueBehindLists) {
  for (size_t i = 0; i < Client::kListsAtATime; ++i)
    lone_.Submit(ListLocksRequest());
  lone_.Submit(KickRequest{NodeId{0, 3}});
  EXPECT_TRUE(Last().IsOrder());
}

TEST_F(PendingReadsTest, AQuietWatchContinuesInRoundsUntilItsWaitEnds) {
  const absl::Duration round = limits::WatchRoundMax();
  const RequestId watch = Watch(round + round / 2);
  EXPECT_EQ(Round().wait, round);
  lone_.Pass(round);
  EXPECT_EQ(sent(), 1) << "the leader may withhold its answer for a round";
  AnswerLast({.news = {.next = {.place = {LogIndex(8)}}}});
  EXPECT_FALSE(lone_.OutcomeOf(watch).has_value());
  EXPECT_EQ(Round().from.place.index, LogIndex(8));
  EXPECT_EQ(Round().wait, round / 2);
  lone_.Pass(round / 2);
  AnswerLast({});
  EXPECT_EQ(lone_.OutcomeOf(watch), Outcome::kOk);
}

TEST_F(PendingReadsTest, AWatchEndsWithAnEventAGapOrARefusal) {
  const ReadResult results[] = {{.news = {.events = {LockEvent()}}},
                                {.news = {.missed = true}},
                                {.outcome = Outcome::kBusy}};
  for (const ReadResult& result : results) {
    const RequestId watch = Watch();
    AnswerLast(result);
    EXPECT_EQ(lone_.OutcomeOf(watch), result.outcome);
    EXPECT_TRUE(lone_.AnswerTo(watch).value().news == result.news);
    EXPECT_EQ(lone_.client().watch_count(), 0);
  }
}

TEST_F(PendingReadsTest, AWatchEndsWithItsWithdrawalOrItsMember) {
  const RequestId first = Watch();
  const RequestId second = Watch();
  lone_.Withdraw(first);
  lone_.Do([](Client& client, FastInstant now) { client.Leave(now); });
  EXPECT_EQ(lone_.OutcomeOf(first), Outcome::kWithdrawn);
  EXPECT_EQ(lone_.OutcomeOf(second), Outcome::kLeaving);
  lone_.Pass(options_.request_timeout);
  EXPECT_EQ(sent(), 2);
}

TEST_F(PendingReadsTest, WatchesAreLimited) {
  // In one step, because the invariants are checked after each.
  lone_.Do([](Client& client, FastInstant now) {
    for (size_t i = 1; i <= limits::kWatchesPerNodeMax + 1; ++i)
      client.Submit(now, RequestId(i), WatchRequest{.key = "a"});
  });
  EXPECT_EQ(sent(), limits::kWatchesPerNodeMax);
  EXPECT_EQ(lone_.OutcomeOf(RequestId(limits::kWatchesPerNodeMax + 1)),
            Outcome::kBusy);
}

}  // namespace
}  // namespace cachalot
