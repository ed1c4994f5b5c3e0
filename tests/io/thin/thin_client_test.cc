#include "io/thin/thin_client.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace cachalot {
namespace {

class ThinClientTest : public testing::Test, public ThinClient::Output {
 protected:
  static constexpr absl::Duration kTtl = absl::Seconds(30);
  static constexpr RequestId kAcquire{1};

  ThinClientTest() { client_.Use(now_, 0); }

  uint64_t Send(size_t place, const LocalRequest& request) override {
    if (request.operation == LocalOperation::kRelease)
      was_lost_at_release_ = loss_ != LossReason::kNone;
    sent_.emplace_back(place, request);
    return sent_.size();
  }
  void OnAnswer(RequestId request, Answer&& answer) override {
    EXPECT_TRUE(answers_.emplace(request, std::move(answer)).second);
  }
  void OnHolderNotified(const NotifyHolder& notice) override {
    if (notice.belief == Belief::kLost) loss_ = notice.reason;
  }

  void Pass(absl::Duration time) {
    const FastInstant end = now_ + time;
    while (client_.NextDeadline() <= end)
      client_.OnTime(now_ = std::max(now_, client_.NextDeadline()));
    now_ = end;
  }
  void Ask(absl::Duration wait = absl::ZeroDuration()) {
    client_.Submit(now_, kAcquire,
                   AcquireRequest{.key = "key", .ttl = kTtl, .wait = wait});
  }
  // The id of the last request of that kind; zero if there is none.
  uint64_t Last(LocalOperation operation) const {
    size_t id = sent_.size();
    while (id > 0 && sent_[id - 1].second.operation != operation) --id;
    return id;
  }
  void Grant(uint64_t id, absl::Duration promise, bool is_portable = true) {
    ASSERT_GT(id, 0u);
    client_.OnReply(now_, sent_[id - 1].first,
                    {.id = id,
                     .answer = {.outcome = Outcome::kOk, .token = token_},
                     .belief = promise,
                     .is_portable = is_portable});
  }
  void LoseAgent(size_t place) {
    client_.Use(now_, std::nullopt, "gone");
    client_.OnDisconnected(now_, place);
  }

  const FencingToken token_{65536};
  FastInstant now_ = FastInstant::FromNanoseconds(1'000'000'000);
  std::vector<std::pair<size_t, LocalRequest>> sent_;
  std::map<RequestId, Answer> answers_;
  LossReason loss_ = LossReason::kNone;
  bool was_lost_at_release_ = false;
  ThinClient client_{absl::Seconds(5), 7, this};
};

TEST_F(ThinClientTest, BeliefCountsFromBeforeTheRequest) {
  const FastInstant asked = now_;
  Ask();
  Pass(absl::Seconds(1));
  Grant(1, absl::Seconds(20));
  EXPECT_EQ(answers_.at(kAcquire).lease_end, asked + absl::Seconds(20));
  Pass(absl::Seconds(19));
  EXPECT_EQ(loss_, LossReason::kExpired);
  EXPECT_TRUE(was_lost_at_release_);
}

TEST_F(ThinClientTest, AGrantAfterALongWaitIsCheckedBeforeItIsHandedOut) {
  Ask(absl::Hours(1));
  Pass(absl::Minutes(5));
  Grant(1, kTtl);
  EXPECT_TRUE(answers_.empty());
  const FastInstant checked = now_;
  Pass(absl::Milliseconds(3));
  Grant(Last(LocalOperation::kCheck), absl::Seconds(29));
  EXPECT_EQ(answers_.at(kAcquire).lease_end, checked + absl::Seconds(29));
}

TEST_F(ThinClientTest, ALockMovesWithWhatIsLeftOfItsLease) {
  Ask();
  Grant(1, kTtl);
  LoseAgent(0);
  Pass(absl::Seconds(10));
  client_.Use(now_, 1);
  const auto& [place, move] = sent_.back();
  EXPECT_EQ(place, 1u);
  EXPECT_EQ(move.operation, LocalOperation::kRenew);
  EXPECT_EQ(move.token, token_);
  EXPECT_EQ(move.lock.ttl, absl::Seconds(20));
  EXPECT_EQ(loss_, LossReason::kNone);
}

TEST_F(ThinClientTest, ALockThatIsNotPortableEndsWithItsConnection) {
  Ask();
  Grant(1, absl::Seconds(4), /*is_portable=*/false);
  LoseAgent(0);
  EXPECT_EQ(loss_, LossReason::kClosed);
}

TEST_F(ThinClientTest, ALateCopyOfAnAcquireDoesNotReleaseTheGrant) {
  Ask(absl::Hours(1));
  client_.Use(now_, 1);
  ASSERT_EQ(sent_.size(), 2u);
  EXPECT_EQ(sent_[0].second.idempotency_key, sent_[1].second.idempotency_key);
  Grant(2, kTtl);
  Grant(1, kTtl);
  EXPECT_EQ(answers_.at(kAcquire).token, token_);
  EXPECT_EQ(Last(LocalOperation::kRelease), 0u);
}

TEST_F(ThinClientTest, AGrantThatCrossesItsWithdrawalIsReleased) {
  Ask(absl::Hours(1));
  client_.Withdraw(kAcquire);
  EXPECT_EQ(answers_.at(kAcquire).outcome, Outcome::kWithdrawn);
  Grant(1, kTtl);
  EXPECT_EQ(Last(LocalOperation::kRelease), sent_.size());
}

TEST_F(ThinClientTest, AWriteThatMayHaveHappenedIsNotRepeated) {
  Ask();
  Grant(1, kTtl);
  client_.Submit(now_, RequestId(2),
                 SetValueRequest{.key = "key", .token = token_, .value = "v"});
  const uint64_t write = Last(LocalOperation::kSetValue);
  client_.Use(now_, 1);
  EXPECT_EQ(answers_.at(RequestId(2)).outcome, Outcome::kUnknown);
  EXPECT_EQ(Last(LocalOperation::kSetValue), write);
}

TEST_F(ThinClientTest, WithoutAnAgentARequestIsRefusedWithTheCause) {
  LoseAgent(0);
  Ask();
  Pass(absl::Seconds(5));
  EXPECT_EQ(answers_.at(kAcquire).outcome, Outcome::kUnavailable);
  EXPECT_EQ(answers_.at(kAcquire).text, "gone");
}

}  // namespace
}  // namespace cachalot
