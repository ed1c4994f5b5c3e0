#include "engine/requests/read_queue.h"

#include "engine/record/fingerprint.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class ReadQueueTest : public PartTest {
 protected:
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

}  // namespace
}  // namespace cachalot
