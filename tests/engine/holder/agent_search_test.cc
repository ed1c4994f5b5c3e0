// The search for the agent that has the lock of another process (H7).

#include <cstdint>

#include "engine/holder/lock_search.h"
#include "gtest/gtest.h"
#include "tests/engine/holder/holder_fixture.h"

namespace cachalot {
namespace {

class AgentSearchTest : public LeaseHolderTest {
 protected:
  void AskWhileHolding(uint64_t number) {
    Submit(number,
           AcquireRequest{
               .key = "inner", .ttl = kLease, .holding = {FencingToken(3)}});
  }
  // A write that the first agent refuses.
  LockSearch RefusedWrite(Outcome refusal, uint64_t secret = 0) {
    Turn();
    LockSearch search(
        now_,
        ToClientRequest(
            {.operation = kSetValue, .token = token_, .secret = secret}),
        absl::Seconds(5), holder_);
    Turn();
    Fail(kSetValue, refusal);
    search.OnAnswer(cachalot::Answer(answers_.at(kFirst)));
    return search;
  }
  // Whether the search has ended.
  bool Advance(LockSearch& search) {
    const bool has_ended = search.Advance(now_, holder_).has_value();
    Turn();
    return has_ended;
  }
};

TEST_F(AgentSearchTest, AnAcquireFollowsTheLockThatItsCallerHolds) {
  AskWhileHolding(1);
  Fail(kAcquire, Outcome::kNotHeld);
  EXPECT_EQ(agents_.at(Last(kAcquire).link), 1);
  Grant(Last(kAcquire));
  EXPECT_EQ(OutcomeOf(1), Outcome::kOk);
}

TEST_F(AgentSearchTest, AnAcquireIsRefusedWhenEachAgentHasRefusedIt) {
  for (const uint64_t number : {1U, 2U}) {
    AskWhileHolding(number);
    Fail(kAcquire, Outcome::kNotHeld);
    Fail(kAcquire, Outcome::kNotHeld);
    Pass(absl::Seconds(1));
    EXPECT_EQ(Count(kAcquire), 2 * number);
    EXPECT_EQ(OutcomeOf(number), Outcome::kNotHeld);
    EXPECT_EQ(answers_.at(RequestId(number)).text, "why");
  }
}

TEST_F(AgentSearchTest, AnyOtherRefusalIsFinal) {
  AskWhileHolding(1);
  Fail(kAcquire, Outcome::kHeld);
  EXPECT_EQ(OutcomeOf(1), Outcome::kHeld);
}

TEST_F(AgentSearchTest, AHolderWithACallOrALockStaysWithItsAgent) {
  Ask();
  const Seen other = Last(kAcquire);
  AskWhileHolding(2);
  Fail(kAcquire, Outcome::kNotHeld);
  EXPECT_EQ(OutcomeOf(2), Outcome::kNotHeld);
  Grant(other);
  AskWhileHolding(3);
  Fail(kAcquire, Outcome::kNotHeld);
  EXPECT_EQ(OutcomeOf(3), Outcome::kNotHeld);
  EXPECT_EQ(agents_.size(), 1);
}

TEST_F(AgentSearchTest, TheOnlyAgentIsNotPassedOver) {
  holder_ = LeaseHolder({.agents = 1});
  LockSearch search = RefusedWrite(Outcome::kNotHeld);
  EXPECT_TRUE(Advance(search));
  AskWhileHolding(2);
  Fail(kAcquire, Outcome::kNotHeld);
  EXPECT_EQ(OutcomeOf(2), Outcome::kNotHeld);
  EXPECT_NE(holder_.chooser().active(), nullptr);
}

TEST_F(AgentSearchTest, AWriteIsSentOnceAfterAPauseAndThenAwaited) {
  LockSearch search = RefusedWrite(Outcome::kNotHeld);
  Advance(search);
  Advance(search);
  EXPECT_EQ(Count(kSetValue), 1);
  Pass(search.NextDeadline() - now_);
  Advance(search);
  Pass(absl::Seconds(5));
  EXPECT_FALSE(Advance(search)) << "the write may still take effect";
  EXPECT_EQ(Count(kSetValue), 2);
  EXPECT_EQ(Last(kSetValue).request.secret, 0) << "the lock is not its own";
  Fail(kSetValue, Outcome::kOk);
  EXPECT_EQ(OutcomeOf(2), Outcome::kOk);
}

TEST_F(AgentSearchTest, TheSearchForAMovingLockPollsForAnAgent) {
  LockSearch search = RefusedWrite(Outcome::kUnavailable, /*secret=*/1);
  down_ = {0, 1};
  Advance(search);
  const absl::Duration pause = search.NextDeadline() - now_;
  Pass(pause);
  EXPECT_FALSE(Advance(search));
  EXPECT_EQ(search.NextDeadline(), now_ + pause);
}

}  // namespace
}  // namespace cachalot
