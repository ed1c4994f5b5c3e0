#include "engine/requests/read_queue.h"

#include "engine/record/fingerprint.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class ReadQueueTest : public PartTest {
 protected:
  void AskConfirmed(Read read) {
    queue_.AddRead(core_, kOther, std::move(read));
    Commit();
    queue_.AnswerReads(core_);
  }
  // Member 2 asks for the lock "k" so many times.
  void Contend(uint64_t count) {
    OpenSessionOf(kOther, absl::Seconds(10));
    for (uint64_t i = 1; i <= count; ++i) {
      Apply({Acquire{.session = {kOther, 1},
                     .sequence = Sequence(i),
                     .first_outstanding = Sequence(1),
                     .key = "k",
                     .ttl = absl::Seconds(5),
                     .waits = true}});
    }
  }
  WatchRequest WatchFromNow() const {
    return {.key = "k",
            .from = {kCluster, core_.replica.history().end()},
            .wait = absl::Seconds(1)};
  }

  ReadQueue queue_;
};

TEST_F(ReadQueueTest, AnswersARepeatedReadOnceAndOnlyWhenConfirmed) {
  Lead();
  queue_.AddRead(core_, kOther, {.number = 5, .what = ListMembersRequest()});
  queue_.AddRead(core_, kOther, {.number = 5, .what = ListMembersRequest()});
  queue_.AnswerReads(core_);
  EXPECT_TRUE(TakeSent<Replies>().empty());
  Commit();
  queue_.AnswerReads(core_);
  const std::vector<Replies> sent = TakeSent<Replies>();
  ASSERT_EQ(sent.size(), 1);
  EXPECT_EQ(sent[0].reads.at(0).number, 5);
  EXPECT_EQ(queue_.size(), 0);
}

TEST_F(ReadQueueTest, TheFingerprintCoversAWaitingRead) {
  Lead();
  ReadQueue other;
  queue_.AddRead(core_, kOther, {.what = GetRequest{.key = "a"}});
  other.AddRead(core_, kOther, {.what = GetRequest{.key = "b"}});
  EXPECT_NE(FingerprintOf(queue_), FingerprintOf(other));
  EXPECT_EQ(FingerprintOf(queue_), FingerprintOf(ReadQueue(queue_)));
}

TEST_F(ReadQueueTest, ManyReadsAndWatchesAreSpreadOverTurns) {
  constexpr uint64_t kMany = 4 * limits::kWatchesPerNodeMax + 1;
  Lead();
  const WatchRequest watch = {.key = "k",
                              .from = {kCluster, core_.replica.history().end()},
                              .wait = absl::Seconds(1)};
  for (uint64_t number = 0; number < kMany; ++number)
    queue_.AddRead(core_, kOther, {number, watch});
  Commit();
  const auto turns = [this] {
    int count = 0;
    do {
      core_.turn = Turn();
      queue_.AnswerReads(core_);
    } while (++count < 100 && core_.turn.next != kNever);
    return count;
  };
  EXPECT_GT(turns(), 1);
  const ReadResult refused = TakeSent<Replies>().at(0).reads.at(0);
  EXPECT_EQ(refused.outcome, Outcome::kBusy);
  EXPECT_TRUE(refused.text.starts_with("too many watches"));
  Pass(watch.wait);
  EXPECT_GT(turns(), 1);
  EXPECT_EQ(TakeSent<Replies>().size(), kMany - 1);
}

TEST_F(ReadQueueTest, ListsTheHolderAndTheWaitersOfALock) {
  Lead();
  Contend(3);
  AskConfirmed({.what = ListWaitersRequest{.key = "k", .limit = 1}});
  const ReadResult page = TakeSent<Replies>().at(0).reads.at(0);
  EXPECT_TRUE(page.holder.has_value());
  EXPECT_EQ(page.waiters.size(), 1);
  EXPECT_TRUE(page.more);
  AskConfirmed({.what = GetRequest{.key = "k"}});
  EXPECT_EQ(TakeSent<Replies>().at(0).reads.at(0).waiters.size(), 2);
}

TEST_F(ReadQueueTest, SearchingTheHistoryCountsAsWorkOfTheTurn) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(10));
  for (uint64_t i = 1; i <= 32; ++i) {
    Apply({Acquire{.session = {kOther, 1},
                   .sequence = Sequence(i),
                   .first_outstanding = Sequence(1),
                   .key = std::to_string(i),
                   .ttl = absl::Seconds(5)}});
  }
  AskConfirmed({.what = GetRequest{.key = "free"}});
  EXPECT_EQ(core_.turn.listed, 0);
  AskConfirmed({.what = GetRequest{.key = "free", .with_events = true}});
  EXPECT_GT(core_.turn.listed, 0);
}

TEST_F(ReadQueueTest, ARepeatedWatchIsAnsweredOnceWhenItsLockChanges) {
  Lead();
  AskConfirmed({.what = WatchFromNow()});
  Pass(absl::Milliseconds(100));
  AskConfirmed({.what = WatchFromNow()});
  EXPECT_TRUE(TakeSent<Replies>().empty());
  Contend(1);
  queue_.AnswerReads(core_);
  EXPECT_EQ(TakeSent<Replies>().size(), 1);
  EXPECT_EQ(queue_.watches().NextDeadline(), kNever);
}

TEST_F(ReadQueueTest, AFormerLeaderAnswersConfirmedReadsButNoWatches) {
  Lead({2, 3});
  queue_.AddRead(core_, kOther, {1, WatchRequest{.key = "k"}});
  queue_.AddRead(core_, kOther, {2, GetRequest{.key = "k"}});
  Commit();
  Receive(2, AppendReply{.term = Term(2)});
  queue_.AnswerReads(core_);
  const std::vector<Replies> sent = TakeSent<Replies>();
  ASSERT_EQ(sent.size(), 1);
  EXPECT_EQ(sent[0].reads.at(0).number, 2);
}

}  // namespace
}  // namespace cachalot
