// The calls that wait for the node, and the clients that wait for news.

#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "engine/agent/call_table.h"
#include "engine/agent/lane.h"
#include "engine/agent/notice_board.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr ConnectionId kFirst{1};
constexpr ConnectionId kSecond{2};
constexpr FencingToken kToken{1};

FastInstant At(int seconds) { return FastInstant() + absl::Seconds(seconds); }

class OutboxTest : public testing::Test {
 protected:
  // All actions since the last call must be of this kind.
  template <typename Kind>
  std::vector<Kind> Take() {
    AgentActions actions;
    outbox_.Swap(actions);
    std::vector<Kind> taken;
    for (AgentAction& action : actions)
      taken.push_back(std::get<Kind>(std::move(action)));
    return taken;
  }

  AgentOutbox outbox_;
};
using AgentCallTableTest = OutboxTest;

TEST(AgentLaneTest, CallersTakeTurns) {
  Lane lane(8);
  lane.Enqueue(1, {RequestId(11)});
  lane.Enqueue(1, {RequestId(12)});
  lane.Enqueue(2, {RequestId(21)});
  for (const uint64_t expected : {11U, 21U, 12U})
    EXPECT_EQ(lane.OpenNext().value_or(RequestSubmitted()).request,
              RequestId(expected));
}

TEST_F(AgentCallTableTest, OnlyACallThatIsStillQueuedIsLate) {
  CallTable calls({.reads_open = 1}, absl::Seconds(5));
  RequestId last;
  for (int i = 0; i < 4; ++i)
    last = calls.Add(At(0), {}, GetRequest(), outbox_);
  for (int i = 0; i < 2; ++i) {
    calls.Take(Take<RequestSubmitted>().back().request, {});
    calls.OnTime(At(1), outbox_);
  }
  EXPECT_EQ(calls.NextLate(At(4)), RequestId());
  EXPECT_EQ(calls.NextLate(At(5)), last);
}

TEST_F(AgentCallTableTest, OnlyASuccessfulReadWidensTheWindowOfReads) {
  CallTable calls({}, absl::Seconds(5));
  const RequestId renewal =
      calls.Add(At(0), {.purpose = RenewCall()}, RenewRequest(), outbox_);
  for (int i = 0; i < 40; ++i) calls.Add(At(0), {}, GetRequest(), outbox_);
  const auto count_opened = [&](RequestId request, Outcome outcome) {
    Take<RequestSubmitted>();
    calls.Take(request, {.outcome = outcome});
    calls.OnTime(At(0), outbox_);
    return Take<RequestSubmitted>().size();
  };
  EXPECT_EQ(count_opened(renewal, Outcome::kOk), 0);
  EXPECT_EQ(count_opened(RequestId(2), Outcome::kUnavailable), 1);
  EXPECT_EQ(count_opened(RequestId(3), Outcome::kOk), 2);
}

TEST_F(AgentCallTableTest, AnAcquireIsDetachedOnlyOnce) {
  CallTable calls({}, absl::Seconds(5));
  const RequestId acquire =
      calls.Add(At(0), {.purpose = AcquireCall()}, AcquireRequest(), outbox_);
  Take<RequestSubmitted>();
  calls.Detach(acquire, At(1));
  calls.Detach(acquire, At(2));
  calls.CheckInvariants();
  calls.OnTime(At(1), outbox_);
  EXPECT_EQ(Take<RequestWithdrawn>().size(), 1);
  calls.Detach(acquire, At(3));
  EXPECT_FALSE(calls.has_backlog());
}

class NoticeBoardTest : public OutboxTest {
 protected:
  NoticeBoard board_;
};

TEST_F(NoticeBoardTest, AClientWithoutASecretGetsNoticesOnlyWhileItListens) {
  const Audience audience = {.connection = kFirst};
  board_.Post(At(0), audience, {.key = "early"});
  board_.Listen(audience, {kFirst}, At(9), outbox_);
  board_.Post(At(0), audience, {.key = "awaited"});
  board_.OnTime(At(0), outbox_);
  EXPECT_EQ(Take<SendReply>().at(0).reply.leases.at(0).key, "awaited");
}

TEST_F(NoticeBoardTest, EachNoticeHasItsOwnLifetime) {
  const Audience audience = {.holder = 1};
  board_.Post(At(0), audience, {.key = "old"});
  board_.Post(At(1), audience, {.key = "new"});
  board_.OnTime(At(30), outbox_);
  board_.Listen(audience, {kFirst}, At(60), outbox_);
  EXPECT_EQ(Take<SendReply>().at(0).reply.leases.at(0).key, "new");
}

TEST_F(NoticeBoardTest, AWatcherOfTheLossOutlastsTheRevocation) {
  board_.Watch(kToken, {kFirst}, /*awaits_revocation=*/false);
  board_.Watch(kToken, {kSecond}, /*awaits_revocation=*/true);
  EXPECT_EQ(board_.TakeWatchers(kToken, /*has_ended=*/false).at(0).connection,
            kSecond);
  EXPECT_FALSE(board_.IsWatching(kSecond));
  EXPECT_EQ(board_.TakeWatchers(kToken, /*has_ended=*/true).at(0).connection,
            kFirst);
}

TEST_F(NoticeBoardTest, ADisconnectionEndsOnlyItsOwnRequests) {
  for (const ConnectionId id : {kFirst, kSecond}) {
    board_.Watch(kToken, {id}, /*awaits_revocation=*/false);
    board_.Listen({.connection = id}, {id}, At(9), outbox_);
  }
  board_.OnDisconnected(kFirst);
  EXPECT_FALSE(board_.IsListening(kFirst));
  EXPECT_TRUE(board_.IsListening(kSecond));
  EXPECT_EQ(board_.TakeWatchers(kToken, /*has_ended=*/true).at(0).connection,
            kSecond);
}

}  // namespace
}  // namespace cachalot
