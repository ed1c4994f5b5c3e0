// Portable grants in the table: P1 to P4 of engine/client/README.md.

#include "engine/types/portable.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/locks/lock_table.h"
#include "engine/types/command.h"
#include "engine/types/limits.h"
#include "engine/types/request.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

using testing::Contains;
using testing::ElementsAre;

constexpr uint64_t kHolder = 7;

Acquire AsAttempt(Acquire acquire, uint64_t attempt = 1) {
  acquire.portable = {.holder = kHolder, .attempt = attempt};
  return acquire;
}

Acquire Resume(SessionId session, uint64_t sequence, FencingToken token,
               uint64_t holder = kHolder) {
  Acquire acquire = Try(session, sequence, "a");
  acquire.portable = {.holder = holder, .resumes = token};
  return acquire;
}

Release ByHolder(Release release, uint64_t holder = kHolder) {
  release.holder = holder;
  return release;
}

// Alice has custody of a portable grant of "a", for 60 s.
class PortableTest : public LockTableTest {
 protected:
  PortableTest() {
    Apply({AsAttempt(Try(kAlice, 1, "a"))});
    token_ = Token();
  }

  SetValue Write(SessionId session, uint64_t sequence, const char* value) {
    return {session, Sequence(sequence), {}, "a", token_, SharedBytes(value)};
  }
  std::vector<std::string> Values() { return table_.Get({"a"}, time_).values; }

  void Reload() {
    absl::StatusOr<LockTable> decoded = LockTable::Decode(table_.Encode());
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    EXPECT_EQ(decoded->Fingerprint(), table_.Fingerprint());
    table_ = *std::move(decoded);
  }

  FencingToken token_;
};

TEST_F(PortableTest, OutlivesItsSessionUntilItsOwnLeaseEnds) {
  Apply({Try(kAlice, 2, "plain"), Try(kBob, 1, "b"),
         AsAttempt(Wait(kAlice, 3, "b"), 2)});
  Apply({CloseSession{kAlice}});
  EXPECT_EQ(Find("a").token, token_);
  EXPECT_EQ(Find("a").remaining, absl::Seconds(60));
  EXPECT_TRUE(HolderOf("plain").IsNone());
  EXPECT_EQ(Find("b").waiters, 0);
  Advance(absl::Seconds(59));
  Apply({table_.Due(time_, 10)});
  EXPECT_TRUE(table_.Due(time_, 10).empty()) << "a parked session is not due";
  EXPECT_TRUE(table_.has_portable_grants());
  Advance(absl::Seconds(1));
  Apply({table_.Due(time_, 10)});
  EXPECT_FALSE(table_.has_portable_grants());
  EXPECT_EQ(table_.NextDeadline(), std::nullopt);
}

TEST_F(PortableTest, AParkedSessionIsOverForItsNode) {
  Apply({CloseSession{kAlice}});
  EXPECT_THAT(Apply({opening_[0]}),
              ElementsAre(Says(Kind::kSessionGone, kAlice)));
  EXPECT_EQ(table_.SessionEndOf(kAlice.node), std::nullopt);
}

TEST_F(PortableTest, ParkedSessionsDoNotCountForTheirNode) {
  Apply({CloseSession{kAlice}});
  for (uint64_t i = 2; i < 3 * limits::kSessionsPerNodeMax; ++i) {
    const SessionId next = {kAlice.node, i};
    ASSERT_THAT(
        Apply({OpenSession{.session = next, .ttl = absl::Seconds(10)},
               AsAttempt(Try(next, 1, absl::StrCat(i))), CloseSession{next}}),
        Contains(GrantsNow(next, 1)));
  }
  ASSERT_NO_FATAL_FAILURE(Reload());
  EXPECT_EQ(table_.session_count(), 2);
  EXPECT_THAT(Apply({Resume(kBob, 1, token_)}),
              Contains(Grants(kBob, 1, token_)));
}

TEST_F(PortableTest, ItsHolderMovesItAndTheLeaseNeverShortens) {
  EXPECT_THAT(
      Apply({WithTtl(Resume(kBob, 1, token_), absl::Seconds(1))}),
      ElementsAre(Grants(kBob, 1, token_), Says(Kind::kRevoked, kAlice)));
  EXPECT_EQ(HolderOf("a"), kBob);
  EXPECT_EQ(Find("a").lease_remaining, absl::Seconds(60));
  Apply({WithTtl(Resume(kCarol, 1, token_), absl::Seconds(90))});
  EXPECT_EQ(Find("a").lease_remaining, absl::Seconds(90));
  EXPECT_THAT(Apply({Extend(kBob, 2, "a", token_, absl::Seconds(5))}),
              ElementsAre(Answers(kBob, 2, Outcome::kNotHeld)));
}

TEST_F(PortableTest, AMoveNeedsTheHolderAndAGrantThatIsNotRevoked) {
  EXPECT_THAT(Apply({Resume(kBob, 1, token_, kHolder + 1)}),
              ElementsAre(Answers(kBob, 1, Outcome::kNotHeld)));
  Apply({TakeAway(kCarol, 1, "a", "maintenance")});
  EXPECT_THAT(Apply({Resume(kBob, 2, token_)}),
              ElementsAre(Answers(kBob, 2, Outcome::kNotHeld)));
  Apply({ByHolder(Free(kBob, 3, "a", token_))});
  EXPECT_THAT(Apply({Resume(kBob, 4, token_)}),
              ElementsAre(Answers(kBob, 4, Outcome::kNotHeld)));
  EXPECT_EQ(table_.lock_count(), 0);
}

TEST_F(PortableTest, AMoveRefusesThoseWhoWereToHoldIt) {
  Acquire more = Wait(kAlice, 2, "b");
  more.holding = {token_};
  Apply({Try(kCarol, 1, "b"), more});
  EXPECT_THAT(Apply({Resume(kBob, 1, token_)}),
              Contains(Answers(kAlice, 2, Outcome::kNotHeld)));
  EXPECT_EQ(Find("b").waiters, 0);
}

TEST_F(PortableTest, AllItsKeysMoveTogether) {
  Acquire both = AsAttempt(Try(kAlice, 2, "b"), 2);
  both.also = {{"c", {}}};
  Apply({both});
  const FencingToken token = Token();
  Apply({AsAttempt(Try(kBob, 1, "b"), 2), CloseSession{kAlice}});
  ASSERT_NO_FATAL_FAILURE(Reload());
  EXPECT_EQ(HolderOf("c"), kBob);
  Apply({ByHolder(Free(kCarol, 1, "b", token))});
  EXPECT_TRUE(HolderOf("c").IsNone());
}

TEST_F(PortableTest, NestedGrantsMayMoveToDifferentSessions) {
  Acquire inner = AsAttempt(Try(kAlice, 2, "a"), 2);
  inner.holding = {token_};
  Apply({inner});
  const FencingToken second = Token();
  Apply({Resume(kBob, 1, second), CloseSession{kAlice}});
  ASSERT_NO_FATAL_FAILURE(Reload());
  EXPECT_THAT(Apply({AsAttempt(Try(kCarol, 1, "a"), 2)}),
              Contains(Grants(kCarol, 1, second)));
  EXPECT_THAT(Apply({TakeBack(kCarol, 2, "a", 1), Resume(kBob, 2, second)}),
              Contains(Grants(kBob, 2, second)));
}

TEST_F(PortableTest, WritesAreOrderedByTheNewSession) {
  Apply({Write(kAlice, 9, "old"), Resume(kBob, 1, token_),
         Write(kBob, 2, "new")});
  EXPECT_THAT(Apply({Write(kAlice, 10, "late")}),
              ElementsAre(Answers(kAlice, 10, Outcome::kNotHeld)));
  EXPECT_THAT(Values(), ElementsAre("new"));
}

TEST_F(PortableTest, AWriteThatAMoveOvertakesIsNotAcknowledged) {
  Apply({Write(kAlice, 2, "first"), Resume(kAlice, 4, token_)});
  EXPECT_THAT(Apply({Write(kAlice, 3, "second")}),
              ElementsAre(Answers(kAlice, 3, Outcome::kNotHeld)));
  EXPECT_THAT(Values(), ElementsAre("first"));
}

TEST_F(PortableTest, ALateMoveWithinItsSessionKeepsTheOrderOfWrites) {
  Apply({Write(kAlice, 4, "last"), Resume(kAlice, 2, token_),
         Write(kAlice, 3, "earlier")});
  EXPECT_THAT(Values(), ElementsAre("last"));
}

TEST_F(PortableTest, AWriteBetweenTwoMovesThatArriveInReverseTakesEffect) {
  Apply({Write(kAlice, 2, "old"), Resume(kBob, 3, token_)});
  ASSERT_NO_FATAL_FAILURE(Reload());
  Apply({Resume(kBob, 1, token_), Write(kBob, 2, "new")});
  EXPECT_THAT(Values(), ElementsAre("new"));
}

// The answer would come without the value.
TEST_F(PortableTest, TheAnswerToItsFormerRequestIsNotRepeated) {
  Apply({Write(kAlice, 2, "v"), Resume(kBob, 1, token_),
         Resume(kCarol, 1, token_)});
  ASSERT_NO_FATAL_FAILURE(Reload());
  EXPECT_THAT(Apply({Resume(kBob, 1, token_)}),
              ElementsAre(Answers(kBob, 1, Outcome::kUnavailable)));
  EXPECT_EQ(Apply({Resume(kCarol, 1, token_)}).at(0).values.size(), 1);
}

TEST_F(PortableTest, ARetryMovesTheGrantOfItsAttemptOnly) {
  EXPECT_THAT(Apply({AsAttempt(Try(kBob, 1, "a"), 2)}),
              ElementsAre(Answers(kBob, 1, Outcome::kHeld)));
  EXPECT_THAT(Apply({AsAttempt(Try(kBob, 2, "a"), 0)}),
              ElementsAre(Answers(kBob, 2, Outcome::kHeld)));
  EXPECT_THAT(Apply({AsAttempt(Try(kBob, 3, "a"))}),
              Contains(Grants(kBob, 3, token_)));
}

TEST_F(PortableTest, ARetryReplacesItsWaiterAndStandsLast) {
  Apply({AsAttempt(Wait(kAlice, 2, "a"), 2), Wait(kCarol, 1, "a")});
  ASSERT_NO_FATAL_FAILURE(Reload());
  EXPECT_THAT(
      Apply({AsAttempt(Wait(kBob, 1, "a"), 2)}),
      ElementsAre(Answers(kAlice, 2, Outcome::kNotHeld), Queues(kBob, 1)));
  EXPECT_THAT(Apply({ByHolder(Free(kAlice, 3, "a", token_))}),
              Contains(GrantsNow(kCarol, 1)));
  EXPECT_EQ(Find("a").waiters, 1);
}

TEST_F(PortableTest, ARetryKeepsThePlaceOfItsWaiter) {
  Apply({AsAttempt(Wait(kAlice, 2, "a"), 2), Wait(kCarol, 1, "a")});
  Acquire retry = AsAttempt(Wait(kBob, 1, "a"), 2);
  retry.keeps_place = true;
  EXPECT_THAT(Apply({retry}), Contains(Answers(kAlice, 2, Outcome::kNotHeld)));
  ASSERT_NO_FATAL_FAILURE(Reload());
  EXPECT_THAT(Apply({ByHolder(Free(kAlice, 3, "a", token_))}),
              Contains(GrantsNow(kBob, 1)));
}

TEST_F(PortableTest, ARetryForAnotherOwnerIsRefused) {
  Acquire retry = AsAttempt(Try(kBob, 1, "a"));
  retry.keeps_place = true;
  retry.owner = "another";
  EXPECT_THAT(Apply({retry}), ElementsAre(Answers(kBob, 1, Outcome::kRefused)));
}

TEST_F(PortableTest, AnAgentWithoutCustodyReleasesNothing) {
  Apply({Resume(kBob, 1, token_)});
  Release late = ByHolder(Free(kAlice, 2, "a", token_));
  late.needs_custody = true;
  Apply({late});
  EXPECT_EQ(Find("a").token, token_);
}

TEST_F(PortableTest, ItsHolderCancelsAnAttemptInAnySession) {
  Release cancel = ByHolder(Free(kBob, 1, "a", FencingToken()));
  cancel.attempt = 1;
  EXPECT_THAT(Apply({cancel}), Contains(Answers(kBob, 1, Outcome::kOk)));
  EXPECT_EQ(table_.lock_count(), 0);
}

TEST_F(PortableTest, AWriteNeverReplacesOneWithAHigherNumber) {
  SetValue second = Write(kAlice, 2, "second");
  second.number = 2;
  SetValue first = Write(kBob, 2, "first");
  first.number = 1;
  Apply({second, Resume(kBob, 1, token_)});
  ASSERT_NO_FATAL_FAILURE(Reload());
  Apply({first});
  EXPECT_THAT(Values(), ElementsAre("second"));
}

TEST_F(PortableTest, WritesUnderNestedGrantsHaveOneOrder) {
  Acquire nested = AsAttempt(Try(kAlice, 2, "a"), 2);
  nested.holding = {token_};
  Apply({nested});
  SetValue first = Write(kAlice, 5, "first");
  first.token = Token();
  first.number = 1;
  SetValue second = Write(kAlice, 3, "second");
  second.number = 2;
  Apply({second, ByHolder(Free(kAlice, 4, "a", token_)), first});
  EXPECT_THAT(Values(), ElementsAre("second"));
}

TEST_F(PortableTest, PassesToAnotherHolderOnce) {
  const auto pass = [&](SessionId session, uint64_t sequence, uint64_t to) {
    Acquire acquire = Resume(session, sequence, token_, to);
    acquire.portable.former_holder = kHolder;
    return Apply({acquire}).at(0).outcome;
  };
  EXPECT_EQ(pass(kBob, 1, 8), Outcome::kOk);
  ASSERT_NO_FATAL_FAILURE(Reload());
  EXPECT_EQ(pass(kAlice, 2, 9), Outcome::kNotHeld);
  EXPECT_EQ(pass(kAlice, 3, 8), Outcome::kOk) << "a retry";
  Apply({ByHolder(Free(kAlice, 4, "a", token_))});
  EXPECT_EQ(Find("a").token, token_);
}

TEST_F(PortableTest, EachHolderOfALockNumbersItsOwnWrites) {
  Acquire nested = AsAttempt(Try(kAlice, 2, "a"), 2);
  nested.portable.holder = kHolder + 1;
  nested.holding = {token_};
  Apply({nested});
  const FencingToken helper = Token();
  uint64_t sequence = 2;
  const auto write = [&](FencingToken token, uint64_t number,
                         const char* value) {
    SetValue set = Write(kAlice, ++sequence, value);
    set.token = token;
    set.number = number;
    set.is_per_holder = true;
    Apply({set});
    Reload();
    return Values().at(0);
  };
  EXPECT_EQ(write(helper, 5, "page"), "page");
  EXPECT_EQ(write(token_, 1, "done"), "done");
  EXPECT_EQ(write(helper, 5, "page"), "done") << "a late retry";
  EXPECT_EQ(write(helper, 6, "more"), "more");
  EXPECT_EQ(write(token_, 1, "done"), "more") << "a late retry";
}

TEST_F(PortableTest, ARevocationEndsItWithTheLastPromise) {
  Revoke revoke = TakeAway(kBob, 1, "a", "why");
  revoke.ends_within = absl::Seconds(10);
  EXPECT_EQ(Apply({revoke}).at(0).lease_remaining, absl::Seconds(10));
  EXPECT_EQ(Find("a").remaining, absl::Seconds(10));
}

TEST_F(PortableTest, TheNextSessionOfItsNodeTakesItBack) {
  const SessionId next = {kAlice.node, 2};
  auto opening = std::get<OpenSession>(opening_[0]);
  opening.session = next;
  Apply({CloseSession{kAlice}, opening});
  Withdraw withdrawal = TakeBack(next, 1, "a", 1);
  withdrawal.former_session = kAlice.number;
  Apply({withdrawal});
  EXPECT_EQ(table_.lock_count(), 0);
}

// The node may have promised its other locks to clients.
TEST_F(PortableTest, AWithdrawalLeavesTheFormerSessionItsOtherLocks) {
  const SessionId next = {kAlice.node, 2};
  auto opening = std::get<OpenSession>(opening_[0]);
  opening.session = next;
  Apply({Try(kAlice, 2, "lent"), opening});
  Withdraw granted = TakeBack(next, 4, "a", 1);
  Withdraw unseen = TakeBack(next, 5, "late", 3);
  granted.former_session = unseen.former_session = kAlice.number;
  Apply({granted, unseen, AsAttempt(Try(kAlice, 3, "late"), 2)});
  EXPECT_EQ(table_.lock_count(), 1);
  EXPECT_EQ(Find("lent").holder, kAlice);
}

TEST_F(PortableTest, OnlyItsHolderReleasesItInAnySession) {
  Release lost = Free(kAlice, 2, "a", token_);
  lost.is_lost = true;
  Apply({lost, ByHolder(Free(kAlice, 3, "a", token_), kHolder + 1),
         Free(kBob, 1, "a", token_)});
  EXPECT_EQ(Find("a").token, token_);
  EXPECT_THAT(Apply({ByHolder(Free(kBob, 2, "a", token_))}),
              ElementsAre(Says(Kind::kRevoked, kAlice),
                          Answers(kBob, 2, Outcome::kOk)));
  EXPECT_EQ(table_.lock_count(), 0);
}

TEST_F(PortableTest, ItsNodeTakesItBackOnlyIfItHasNeverMoved) {
  Apply({AsAttempt(Try(kAlice, 2, "b"), 2), AsAttempt(Try(kAlice, 3, "c"), 3)});
  Apply({Free(kAlice, 4, "b", Token(0)), TakeBack(kAlice, 5, "c", 3),
         Resume(kBob, 1, token_)});
  EXPECT_EQ(table_.lock_count(), 1);
  Apply({Free(kBob, 2, "a", token_), TakeBack(kBob, 3, "a", 1)});
  EXPECT_EQ(Find("a").token, token_);
}

TEST_F(PortableTest, NeedsAHolderAndIsNotCached) {
  Acquire cached = AsAttempt(Try(kBob, 1, "b"));
  cached.is_cached = true;
  EXPECT_THAT(Apply({cached, Resume(kBob, 2, token_, 0)}),
              ElementsAre(Answers(kBob, 1, Outcome::kInvalid),
                          Answers(kBob, 2, Outcome::kInvalid)));
}

// A second attempt, which waits for "a" and "b".
Acquire WaitForBoth(SessionId session) {
  Acquire acquire = AsAttempt(Wait(session, 1, "a"), 2);
  acquire.also = {{"b"}};
  acquire.keeps_place = true;
  return acquire;
}

TEST_F(PortableTest, ARetryKeepsItsPlaceInEveryQueue) {
  Apply({WaitForBoth(kBob), Wait(kAlice, 2, "b")});
  EXPECT_THAT(Apply({WaitForBoth(kCarol)}), Contains(Queues(kCarol, 1)));
  EXPECT_EQ(table_.last_work(), 2U);
  table_.CheckInvariants();
  Apply({ByHolder(Free(kAlice, 3, "a", token_))});
  EXPECT_EQ(HolderOf("b"), kCarol);
}

TEST_F(PortableTest, ARetryWithOtherTermsLosesItsPlace) {
  Apply({WaitForBoth(kBob), Wait(kAlice, 2, "b"), Try(kCarol, 2, "z")});
  std::vector<Acquire> retries(5, WaitForBoth(kCarol));
  retries[0].waits = false;
  retries[1].holding = {Token()};
  retries[2].also.push_back({"c"});
  retries[3].demand.mode = LockMode::kShared;
  retries[4].ttl /= 2;
  const LockTable before = table_;
  for (const Acquire& retry : retries) {
    table_ = before;
    Apply({retry});
    EXPECT_EQ(HolderOf("b"), kAlice) << "retry " << &retry - retries.data();
  }
}

TEST_F(PortableTest, ARetryDoesNotInheritThePlaceOfANestedWaiter) {
  Apply({Try(kBob, 2, "z")});
  Acquire nested = WaitForBoth(kBob);
  nested.holding = {Token()};
  Apply({nested, Wait(kAlice, 2, "b"), WaitForBoth(kCarol)});
  EXPECT_EQ(HolderOf("b"), kAlice);
}

TEST_F(PortableTest, OnlyItsFirstKeyNamesIt) {
  Acquire both = AsAttempt(Try(kBob, 1, "b"));
  both.also = {{"c"}};
  Apply({both});
  const FencingToken token = Token();
  Acquire resume = Resume(kCarol, 1, token);
  resume.key = "c";
  EXPECT_EQ(Apply({resume}).at(0).outcome, Outcome::kNotHeld);
  Apply({ByHolder(Free(kCarol, 2, "c", token))});
  Advance(both.ttl);
  Apply({Expire{.locks = {{"c", token}}}});
  EXPECT_EQ(HolderOf("c"), kBob);
}

TEST_F(PortableTest, ARevocationShortensTheLeaseOfEveryKey) {
  Acquire both = AsAttempt(Try(kBob, 1, "b"));
  both.also = {{"c"}};
  Revoke revoke = TakeAway(kCarol, 1, "c", "stuck");
  revoke.ends_within = absl::Seconds(2);
  Apply({both, revoke});
  EXPECT_EQ(Find("b").lease_remaining, revoke.ends_within);
}

TEST_F(PortableTest, AClosedSessionIsRemovedWithItsLastGrant) {
  const auto sessions = [this] { return table_.ListLimits({}).at(0).used; };
  Apply({CloseSession{kAlice}});
  EXPECT_EQ(sessions(), 3U);
  Apply({Resume(kBob, 1, token_), CloseSession{kBob}});
  EXPECT_EQ(sessions(), 2U);
  Apply({ByHolder(Free(kCarol, 1, "a", token_))});
  EXPECT_EQ(sessions(), 1U);
}

TEST_F(PortableTest, AWithdrawalForAClosedSessionEndsOnlyAnUnmovedGrant) {
  const SessionId next = {kAlice.node, 3};
  Acquire both = AsAttempt(Try(kAlice, 3, "b"));
  both.also = {{"c"}};
  Apply({Resume(kAlice, 2, token_), both, CloseSession{kAlice},
         OpenSession{next, absl::Seconds(10)}});
  uint64_t sequence = 0;
  const auto withdraw = [&](uint64_t former, const char* key,
                            uint64_t acquire) {
    Withdraw command = TakeBack(next, ++sequence, key, acquire);
    command.former_session = former;
    return Apply({command});
  };
  EXPECT_THAT(withdraw(1, "a", 2), ElementsAre(Answers(next, 1, Outcome::kOk)));
  withdraw(1, "c", 3);
  withdraw(1, "unknown", 3);
  withdraw(2, "b", 3);
  EXPECT_EQ(table_.lock_count(), 3U);
  EXPECT_THAT(withdraw(1, "b", 3), Contains(Says(Kind::kRevoked, kAlice)));
  EXPECT_EQ(table_.lock_count(), 1U);
}

}  // namespace
}  // namespace cachalot
