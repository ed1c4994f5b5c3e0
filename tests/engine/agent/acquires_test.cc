// How the Custodian admits, repeats and ends acquires and watches.

#include <cstdint>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/agent/custodian_fixture.h"

namespace cachalot {
namespace {

using testing::HasSubstr;

class AgentAcquiresTest : public CustodianTest {
 protected:
  static LocalRequest Acquire(const std::string& key = "key",
                              const std::string& owner = "me") {
    return {.operation = kAcquire,
            .lock = {.key = key, .ttl = kLease, .wait = kLease, .owner = owner},
            .release_on_disconnect = true,
            .secret = 7,
            .idempotency_key = "once"};
  }
  uint64_t AskInBackground() {
    LocalRequest request = Acquire();
    request.in_background = true;
    return Send(kOwn, std::move(request));
  }
  uint64_t Cancel(const std::string& key) {
    return Send(kOwn, {.operation = kRelease,
                       .lock = {key},
                       .secret = 7,
                       .idempotency_key = "once"});
  }
  uint64_t Watch(ConnectionId id) {
    return Send(id, {.operation = kWatch, .lock = {"key"}});
  }
  // A longer step would count as a stall of the agent.
  void PassSeconds(int seconds) {
    for (int i = 0; i < seconds; ++i) Pass(absl::Seconds(1));
  }
};

TEST_F(AgentAcquiresTest, TheNodeLearnsWhoAsks) {
  const ConnectionId web(3);
  custodian_.Step(now_, ClientConnected{web, {}, SharedBytes("web-1")});
  Send(web, Acquire());
  const AcquireRequest& asked = Last<AcquireRequest>();
  EXPECT_EQ(asked.client.view(), "web-1");
  EXPECT_TRUE(asked.is_lent);
  EXPECT_EQ(asked.portable.holder, 107);
  EXPECT_EQ(asked.portable.attempt,
            AcquireLock{.idempotency_key = "once"}.attempt());
}

TEST_F(AgentAcquiresTest, EachAcquireWithoutAnIdempotencyKeyIsANewAttempt) {
  Name(kOwn, kAcquire, 7);
  const uint64_t first = Last<AcquireRequest>().portable.attempt;
  Name(kOwn, kAcquire, 7);
  EXPECT_NE(Last<AcquireRequest>().portable.attempt, first);
}

TEST_F(AgentAcquiresTest, OnlyAValidLeaseOfAPortableJobIsShortened) {
  LocalRequest job = {.operation = kAcquire,
                      .lock = {"key", absl::Hours(1)},
                      .keep_renewed = true};
  Send(kOwn, job);
  EXPECT_EQ(Last<AcquireRequest>().ttl, custodian_.grants().promise_max());
  SendAsIs(kOwn, ToClientRequest(LocalRequest(job)));
  EXPECT_EQ(Last<AcquireRequest>().ttl, job.lock.ttl);
  EXPECT_EQ(Last<AcquireRequest>().portable.attempt, 0);
  job.lock.ttl = 2 * limits::TtlMax();
  Send(kOwn, job);
  EXPECT_EQ(Last<AcquireRequest>().ttl, job.lock.ttl) << "the node refuses it";
}

TEST_F(AgentAcquiresTest, TheIdOfAnOpenWaitStaysWithThatWait) {
  const uint64_t id = Ask(kOwn, "key");
  const auto reuse_id = [&](RequestBody what) {
    replies_.clear();
    custodian_.Step(now_,
                    RequestReceived{kOwn, {.id = id, .what = std::move(what)}});
    Pass();
  };
  reuse_id(WatchRequest());
  EXPECT_EQ(OutcomeOf(id), Outcome::kInvalid);
  reuse_id(VerifyToken{"key", FencingToken(1)});
  Complete();
  EXPECT_EQ(OutcomeOf(SendAsIs(kOwn, {.what = WithdrawWait{id}})),
            Outcome::kOk);
}

TEST_F(AgentAcquiresTest, AnotherConnectionCannotWithdrawAWait) {
  const uint64_t id = Ask(kOwn, "key");
  EXPECT_EQ(OutcomeOf(SendAsIs(kOther, {.what = WithdrawWait{id}})),
            Outcome::kInvalid);
  EXPECT_EQ(CountWithdrawals(), 0);
}

TEST_F(AgentAcquiresTest, AWaitThatCannotBeRetriedEndsWithItsConnection) {
  Name(kOwn, kAcquire, 7);
  Close(kOwn);
  EXPECT_EQ(CountWithdrawals(), 1);
}

// --- Limits ------------------------------------------------------------------

TEST_F(AgentAcquiresTest, TheLimitOfAnOwnerCountsLocksAndWaitsButNoAnchors) {
  Start({.locks_per_owner = 2});
  Send(kOwn, Acquire());
  Grant();
  EXPECT_FALSE(replies_.contains(Send(kOwn, Acquire("second"))));
  EXPECT_EQ(OutcomeOf(Send(kOwn, Acquire("third"))), Outcome::kBusy);
  EXPECT_EQ(submitted().size(), 1);
  EXPECT_FALSE(replies_.contains(Send(kOwn, Acquire("third", "you"))));
  Complete(Outcome::kTimedOut);
  EXPECT_FALSE(replies_.contains(Send(kOwn, Acquire("cachalot lease 1 "))));
  Name(kOwn, kRelease, 7);
  EXPECT_FALSE(replies_.contains(Send(kOwn, Acquire("third"))));
}

TEST_F(AgentAcquiresTest, ARefusalIsRecordedForTheOperator) {
  Start({.watches = 1});
  const ConnectionId web(3);
  custodian_.Step(now_, ClientConnected{web, {}, SharedBytes("web-1")});
  Watch(kOwn);
  Pass(absl::Seconds(1));
  EXPECT_EQ(OutcomeOf(Watch(web)), Outcome::kBusy);
  EXPECT_EQ(custodian_.refusals().resource, Resource::kWatches);
  EXPECT_EQ(custodian_.refusals().last_at, now_.fast);
  EXPECT_THAT(custodian_.refusals().last,
              HasSubstr("web-1: the agent is full"));
}

TEST_F(AgentAcquiresTest, OnlyLimitsAboveZeroAreListed) {
  Start({.remote_connections = 0});
  Watch(kOwn);
  uint64_t watches = 0;
  for (const LimitUse& use : custodian_.ListLimits()) {
    EXPECT_NE(use.name, "remote_connections");
    if (use.name == "client_watches") watches = use.used;
  }
  EXPECT_EQ(watches, 1);
}

TEST_F(AgentAcquiresTest, PastItsShareOnlyAnAcquireThatWouldWaitIsBusy) {
  Start({.acquires = 1});
  Ask(kOwn, "first");
  const uint64_t only_try = Name(kOwn, kAcquire, 7);
  Complete(Outcome::kHeld);
  EXPECT_EQ(OutcomeOf(only_try), Outcome::kHeld);
  const uint64_t failed = AskInBackground();
  EXPECT_FALSE(replies_.contains(failed)) << "it cannot be queued";
  Complete(Outcome::kUnknown);
  EXPECT_EQ(OutcomeOf(failed), Outcome::kUnknown);
}

// --- Retries of a lock that cannot move --------------------------------------

TEST_F(AgentAcquiresTest, AnIdempotencyKeyHasOneOwner) {
  Start({}, /*is_portable=*/false);
  Send(kOwn, Acquire());
  Grant();
  EXPECT_EQ(OutcomeOf(Send(kOwn, Acquire("key", "you"))), Outcome::kRefused);
}

TEST_F(AgentAcquiresTest, AnIdempotencyKeyConcernsOnlyItsOwnLock) {
  Start({}, /*is_portable=*/false);
  Send(kOwn, Acquire("a"));
  Send(kOwn, Acquire("b"));
  EXPECT_EQ(CountWithdrawals(), 0);
  Grant();
  EXPECT_FALSE(replies_.contains(Send(kOwn, Acquire("c"))));
  EXPECT_FALSE(replies_.contains(Cancel("d")));
  EXPECT_EQ(custodian_.grant_count(), 1);
}

TEST_F(AgentAcquiresTest, ARetryTakesOverItsGrantUntilThatIsRevoked) {
  Start({}, /*is_portable=*/false);
  Hold();
  EXPECT_EQ(OutcomeOf(Ask(kOther, "key")), Outcome::kOk);
  EXPECT_EQ(custodian_.FindGrant(token_)->named_by, kOther);
  Notify(Belief::kSuspect, LossReason::kRevoked);
  EXPECT_EQ(OutcomeOf(Ask(kOther, "key")), Outcome::kUnavailable);
}

TEST_F(AgentAcquiresTest, ACancellationWithoutAGrantGoesToTheNode) {
  custodian_ = DrivenCustodian();
  custodian_.Step(now_, ClientConnected{kOwn, {}});
  Cancel("key");
  EXPECT_TRUE(HasReleased());
}

// --- In the background -------------------------------------------------------

TEST_F(AgentAcquiresTest, ABackgroundGrantIsAnnouncedAndUndoneUnlessFetched) {
  EXPECT_TRUE(replies_.at(AskInBackground()).is_queued);
  Close(kOwn);
  Grant();
  const LeaseReport notice = replies_.at(Listen(kOther)).leases.at(0);
  EXPECT_EQ(notice.outcome, Outcome::kOk);
  EXPECT_EQ(notice.idempotency_key, "once");
  PassSeconds(4);
  EXPECT_FALSE(HasReleased());
  PassSeconds(1);
  EXPECT_TRUE(HasReleased());
}

TEST_F(AgentAcquiresTest, OnlyAFailureInTheBackgroundIsANotice) {
  const uint64_t listener = Listen(kOther);
  Ask(kOwn, "key");
  Complete(Outcome::kHeld);
  AskInBackground();
  Complete(Outcome::kTimedOut);
  EXPECT_EQ(replies_.at(listener).leases.at(0).outcome, Outcome::kTimedOut);
}

TEST_F(AgentAcquiresTest, TheEndOfAReplacedCopyIsNoNotice) {
  AskInBackground();
  AskInBackground();
  ReplyAt(0, {.outcome = Outcome::kUnavailable});
  EXPECT_FALSE(replies_.contains(Listen(kOwn)));
}

TEST_F(AgentAcquiresTest, ABackgroundWaitEndsWithItsLifeline) {
  custodian_.Step(now_, LifelineReceived{kOwn});
  AskInBackground();
  Kill(kOwn);
  EXPECT_EQ(CountWithdrawals(), 1);
  Complete(Outcome::kWithdrawn);
  EXPECT_FALSE(custodian_.FindClient(kOwn));
}

TEST_F(AgentAcquiresTest, ABackgroundGrantEndsWithItsLifeline) {
  custodian_.Step(now_, LifelineReceived{kOwn});
  AskInBackground();
  Grant();
  Kill(kOwn);
  EXPECT_TRUE(HasReleased());
}

// --- Silence -----------------------------------------------------------------

TEST_F(AgentAcquiresTest, AWaitEndsOneLeaseAfterTheLastRequest) {
  for (const bool in_background : {false, true}) {
    Start({});
    Greet(kOwn, /*is_concurrent=*/!in_background);
    in_background ? AskInBackground() : Ask(kOwn, "key");
    EXPECT_EQ(custodian_.NextDeadline().fast, now_.fast + absl::Seconds(1));
    PassSeconds(10);
    Name(kOwn, kGet, 7);
    PassSeconds(29);
    EXPECT_EQ(CountWithdrawals(), 0);
    PassSeconds(1);
    EXPECT_EQ(CountWithdrawals(), 1);
    replies_.clear();
    ReplyAt(0, {.outcome = Outcome::kWithdrawn});
    EXPECT_TRUE(replies_.empty()) << "the client has had its reply";
  }
}

TEST_F(AgentAcquiresTest, AClientThatNeverGreetsMayWaitInSilence) {
  Greet(kOwn, /*is_concurrent=*/true);
  Watch(kOwn);
  Ask(kOther, "key");
  PassSeconds(40);
  EXPECT_EQ(CountWithdrawals(), 0);
}

TEST_F(AgentAcquiresTest, SilenceDoesNotShortenTheTimeToReconnect) {
  Greet(kOwn, /*is_concurrent=*/true);
  Ask(kOwn, "key");
  PassSeconds(29);
  Close(kOwn);
  PassSeconds(1);
  EXPECT_EQ(CountWithdrawals(), 0);
}

}  // namespace
}  // namespace cachalot
