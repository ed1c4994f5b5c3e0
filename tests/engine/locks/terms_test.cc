// What a claim may ask for besides a lock: several keys, a delay, the cache;
// and what a holder may do: write a value, name an heir.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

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

using testing::_;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr Demand kToRead = {.mode = LockMode::kShared};

Acquire Also(Acquire acquire, std::string key, Demand demand = {}) {
  acquire.also.push_back({std::move(key), demand});
  return acquire;
}

template <typename Command, typename Field, typename Value = Field>
Command With(Command command, Field Command::*field, Value value) {
  command.*field = std::move(value);
  return command;
}

Acquire Reading(Acquire acquire) {
  return With(acquire, &Acquire::demand, kToRead);
}
Acquire Cached(Acquire acquire) {
  return With(acquire, &Acquire::is_cached, true);
}
// A lease of one second, and a delay of two.
Acquire Delayed(Acquire acquire) {
  acquire.owner = "job";
  return With(WithTtl(acquire, absl::Seconds(1)), &Acquire::delay_ms,
              uint16_t{2000});
}

SetValue Write(SessionId session, uint64_t sequence, std::string key,
               FencingToken token, std::string value, bool stays = false) {
  return {session,    Sequence(sequence),
          Sequence(), std::move(key),
          token,      SharedBytes(std::move(value)),
          stays};
}

std::vector<std::string> ValuesIn(const Reply& reply) {
  std::vector<std::string> values;
  for (const SharedBytes& value : reply.values) {
    values.emplace_back(value.view());
  }
  return values;
}

// Goes through a snapshot after each entry: nothing may be lost there.
class TermsTest : public LockTableTest {
 protected:
  std::vector<Reply> Do(LockCommand command) {
    std::vector<Reply> replies = Apply({std::move(command)});
    table_.CheckInvariants();
    const uint64_t before = table_.Fingerprint();
    table_ = LockTable::Decode(table_.Encode()).value();
    EXPECT_EQ(table_.Fingerprint(), before);
    return replies;
  }
  FencingToken Take(Acquire acquire) {
    Do(std::move(acquire));
    return Token();
  }
  // Lets time pass, and expires what is due then.
  std::vector<Reply> Pass(absl::Duration time) {
    Advance(time);
    return Do(table_.Due(time_, 100));
  }
  Answer Get(std::string key, FencingToken token = {}) const {
    return table_.Get({std::move(key), token}, time_);
  }
};

using SeveralKeysTest = TermsTest;

TEST_F(SeveralKeysTest, ATryTakesAllOrNothing) {
  Take(Try(kAlice, 1, "b"));
  const std::vector<Reply> replies = Do(Also(Try(kBob, 1, "a"), "b"));
  ASSERT_THAT(replies, ElementsAre(Answers(kBob, 1, Outcome::kHeld)));
  EXPECT_EQ(replies[0].part, 1);
  EXPECT_EQ(replies[0].holder, kAlice);
  EXPECT_EQ(table_.lock_count(), 1u);
}

TEST_F(SeveralKeysTest, AWaiterHoldsNothingAndIsNotPassed) {
  const FencingToken a = Take(Try(kAlice, 1, "a"));
  const FencingToken b = Take(Try(kAlice, 2, "b"));
  Do(Also(Wait(kBob, 1, "a"), "b"));
  EXPECT_THAT(Do(Free(kAlice, 3, "a", a)), ElementsAre(_));
  EXPECT_TRUE(HolderOf("a").IsNone());
  EXPECT_EQ(Get("a").waiters.at(0).waits_for, "b");
  EXPECT_THAT(Do(Try(kCarol, 1, "a")),
              ElementsAre(Answers(kCarol, 1, Outcome::kHeld)));
  EXPECT_THAT(Do(Free(kAlice, 4, "b", b)), ElementsAre(_, GrantsNow(kBob, 1)));
  EXPECT_EQ(Find("a").token, Token());
  EXPECT_EQ(Find("b").token, Token());
}

TEST_F(SeveralKeysTest, OppositeOrdersAreNoDeadlock) {
  const FencingToken a = Take(Try(kAlice, 1, "a"));
  Do(Also(Wait(kBob, 1, "a"), "b"));
  Do(Also(Wait(kCarol, 1, "b"), "a"));
  EXPECT_THAT(Do(Free(kAlice, 2, "a", a)), ElementsAre(_, GrantsNow(kBob, 1)));
  EXPECT_THAT(Do(Free(kBob, 2, "a", Token())),
              ElementsAre(_, GrantsNow(kCarol, 1)));
}

TEST_F(SeveralKeysTest, WhoLeavesOrIsGrantedMakesRoomInAllQueues) {
  const FencingToken a = Take(Try(kAlice, 1, "a"));
  Do(Also(Wait(kBob, 1, "a"), "b"));
  Do(Also(Wait(kBob, 2, "a"), "c", kToRead));
  Do(Wait(kCarol, 1, "b"));
  Do(Reading(Wait(kCarol, 2, "c")));
  EXPECT_THAT(Do(TakeBack(kBob, 3, "a", 1)),
              ElementsAre(_, _, GrantsNow(kCarol, 1)));
  EXPECT_THAT(Do(Free(kAlice, 2, "a", a)),
              ElementsAre(_, GrantsNow(kBob, 2), GrantsNow(kCarol, 2)));
}

TEST_F(SeveralKeysTest, AreRenewedRevokedAndExpiredAsOne) {
  const FencingToken token =
      Take(WithTtl(Also(Try(kAlice, 1, "z"), "b"), absl::Seconds(1)));
  Do(Extend(kAlice, 2, "z", token, absl::Seconds(3)));
  EXPECT_THAT(Pass(absl::Seconds(2)), IsEmpty());
  EXPECT_EQ(Find("b").lease_remaining, absl::Seconds(1));
  EXPECT_THAT(Do(TakeAway(kBob, 1, "b", "why")),
              ElementsAre(_, MustRelease(kAlice, "z", token, "why")));
  EXPECT_THAT(Pass(absl::Seconds(1)),
              ElementsAre(Says(Kind::kRevoked, kAlice)));
  EXPECT_EQ(table_.lock_count(), 0u);
}

TEST_F(SeveralKeysTest, ADeadlockThroughALockWithoutHolderIsFound) {
  const FencingToken a = Take(Try(kAlice, 1, "a"));
  Do(Also(Wait(kBob, 1, "b"), "a"));
  const std::vector<Reply> replies =
      Do(With(Wait(kAlice, 2, "b"), &Acquire::holding, {a}));
  ASSERT_THAT(replies, ElementsAre(Answers(kAlice, 2, Outcome::kDeadlock)));
  EXPECT_EQ(replies[0].text,
            "b is kept for an earlier caller, who waits for a; a is held by "
            "this caller");
}

TEST_F(SeveralKeysTest, ALongQueueDoesNotHideADeadlock) {
  Take(Try(kCarol, 1, "x"));
  for (uint64_t i = 2; i < 200; ++i) Apply({Also(Wait(kCarol, i, "x"), "y")});
  const FencingToken a = Take(Try(kAlice, 1, "a"));
  Do(With(Wait(kBob, 2, "a"), &Acquire::holding, {Take(Try(kBob, 1, "b"))}));
  EXPECT_THAT(Do(With(Also(Wait(kAlice, 2, "x"), "b"), &Acquire::holding, {a})),
              ElementsAre(Answers(kAlice, 2, Outcome::kDeadlock)));
}

TEST_F(SeveralKeysTest, EachKeyCountsInLimitsAndInWhatAnEntryDoes) {
  Do(BeginTerm{.frees_per_entry = 1});
  Take(Try(kAlice, 1, "held"));
  Acquire wide = Wait(kBob, 0, "held");
  for (int i = 1; i < 16; ++i) wide = Also(wide, absl::StrCat(i));
  for (uint64_t i = 1; i <= limits::kWaitersPerSessionMax / 16; ++i) {
    Apply({With(wide, &Acquire::sequence, Sequence(i))});
  }
  Do(Wait(kCarol, 1, "1"));
  EXPECT_THAT(Apply({Wait(kBob, 2000, "held")}),
              ElementsAre(Hits(kBob, 2000, Limit::kWaitersPerSession)));
  EXPECT_THAT(Do(CloseSession{kBob}), ElementsAre(_));
  EXPECT_THAT(Pass(absl::ZeroDuration()), ElementsAre(GrantsNow(kCarol, 1)));
}

TEST_F(TermsTest, WhatCannotBeMeantIsRefused) {
  const Acquire one = Try(kAlice, 0, "a");
  Acquire many = one;
  for (size_t i = 0; i < limits::kKeysPerClaimMax; ++i) {
    many = Also(many, absl::StrCat(i));
  }
  uint64_t sequence = 0;
  for (Acquire wrong :
       {many, Also(one, "a"), Also(Also(one, "b"), "b"), Also(one, ""),
        Also(one, "b", {.permits = 1, .takes = 2}), Cached(Reading(one)),
        Cached(Also(one, "b")),
        With(one, &Acquire::delay_ms, uint16_t{60001})}) {
    wrong.sequence = Sequence(++sequence);
    EXPECT_THAT(Do(wrong),
                ElementsAre(Answers(kAlice, sequence, Outcome::kInvalid)));
  }
  EXPECT_EQ(table_.lock_count(), 0u);
}

using DelayTest = TermsTest;

TEST_F(DelayTest, NobodyIsGrantedALostLockBeforeItsDelayHasEnded) {
  Take(Delayed(Try(kAlice, 1, "k")));
  Do(Wait(kBob, 1, "k"));
  EXPECT_THAT(Pass(absl::Seconds(1)),
              ElementsAre(Says(Kind::kRevoked, kAlice)));
  EXPECT_EQ(table_.NextDeadline(), time_ + absl::Seconds(2));
  Advance(absl::Milliseconds(1999));
  EXPECT_THAT(Do(Expire{.locks = {{"k"}}}), IsEmpty());
  EXPECT_THAT(Pass(absl::Milliseconds(1)), ElementsAre(GrantsNow(kBob, 1)));
}

TEST_F(DelayTest, BeginsWithEveryEndButARelease) {
  Do(Free(kAlice, 2, "a", Take(Delayed(Try(kAlice, 1, "a")))));
  Do(With(Free(kAlice, 4, "b", Take(Delayed(Try(kAlice, 3, "b")))),
          &Release::is_lost, true));
  Take(Delayed(Also(Try(kAlice, 5, "c"), "d")));
  Do(CloseSession{kAlice});
  bool more = false;
  EXPECT_THAT(Keys({}, &more), ElementsAre("b", "c", "d"));
  Pass(absl::Seconds(2));
  EXPECT_EQ(table_.lock_count(), 0u);
}

TEST_F(DelayTest, OnlyWhoLostItTakesItAgainAtOnce) {
  Take(Delayed(Try(kAlice, 1, "k")));
  Pass(absl::Seconds(1));
  EXPECT_THAT(Do(Delayed(Wait(kBob, 1, "k"))), ElementsAre(Queues(kBob, 1)));
  EXPECT_THAT(Do(With(Try(kAlice, 2, "k"), &Acquire::owner, "another")),
              ElementsAre(Answers(kAlice, 2, Outcome::kHeld)));
  ASSERT_THAT(Do(Delayed(Try(kAlice, 3, "k"))),
              ElementsAre(GrantsNow(kAlice, 3)));
  EXPECT_THAT(Do(Free(kAlice, 4, "k", Token())), ElementsAre(_));
}

TEST_F(DelayTest, NotIfItWasRevokedOrLostTwiceOrHasNoOwner) {
  Take(Delayed(Try(kAlice, 1, "a")));
  Do(TakeAway(kCarol, 1, "a", "why"));
  Take(Delayed(Reading(Try(kBob, 1, "b"))));
  Take(Delayed(Reading(Try(kAlice, 2, "b"))));
  Take(With(Delayed(Try(kCarol, 2, "c")), &Acquire::owner, ""));
  Pass(absl::Seconds(1));
  EXPECT_EQ(Do(Delayed(Try(kAlice, 3, "a")))[0].outcome, Outcome::kHeld);
  EXPECT_EQ(Do(Delayed(Try(kAlice, 4, "b")))[0].outcome, Outcome::kHeld);
  EXPECT_EQ(Do(Delayed(Try(kBob, 2, "b")))[0].outcome, Outcome::kHeld);
  EXPECT_EQ(Do(Try(kCarol, 3, "c"))[0].outcome, Outcome::kHeld);
}

using HandOverTest = TermsTest;

TEST_F(HandOverTest, TheHeirComesFirstAndGetsTheValue) {
  const FencingToken token = Take(Try(kAlice, 1, "k"));
  Do(Write(kAlice, 2, "k", token, "state"));
  Do(Wait(kBob, 1, "k"));
  Do(Wait(kCarol, 1, "k"));
  const std::vector<Reply> replies =
      Do(With(Free(kAlice, 3, "k", token), &Release::heir, "carol"));
  ASSERT_THAT(replies,
              ElementsAre(Grants(kAlice, 3, Token()), GrantsNow(kCarol, 1)));
  EXPECT_THAT(ValuesIn(replies[1]), ElementsAre("state"));
  EXPECT_THAT(Do(With(Free(kCarol, 2, "k", Token()), &Release::heir, "dave")),
              ElementsAre(Grants(kCarol, 2, {}), GrantsNow(kBob, 1)));
}

TEST_F(HandOverTest, NoHeirGetsWhatOthersHold) {
  const FencingToken token = Take(Reading(Try(kAlice, 1, "k")));
  Take(Also(Reading(Try(kBob, 1, "k")), "other"));
  Do(Wait(kCarol, 1, "k"));
  Do(Also(Reading(Wait(kCarol, 2, "k")), "other"));
  EXPECT_THAT(Do(With(Free(kAlice, 2, "k", token), &Release::heir, "carol")),
              ElementsAre(Grants(kAlice, 2, {})));
}

using ValueTest = TermsTest;

TEST_F(ValueTest, EndsWithTheLastUseUnlessItStays) {
  FencingToken token = Take(Also(Try(kAlice, 1, "a"), "b"));
  Do(Write(kAlice, 2, "a", token, "goes"));
  Do(Write(kAlice, 3, "b", token, "stays", /*stays=*/true));
  Do(CloseSession{kAlice});
  const Acquire both = Also(Try(kBob, 1, "a"), "b");
  EXPECT_THAT(ValuesIn(Do(both)[0]), ElementsAre("", "stays"));
  token = Token();
  // The answer is lost: it is never repeated without the values.
  EXPECT_THAT(Do(KeepAlive{kBob, 1}), ElementsAre(Keeps(kBob, 1)));
  EXPECT_THAT(ValuesIn(Do(both)[0]), ElementsAre("", "stays"));
  Do(Write(kBob, 2, "b", token, "", /*stays=*/true));
  Do(Free(kBob, 3, "a", token));
  EXPECT_EQ(table_.lock_count(), 0u);
}

TEST_F(ValueTest, KeepsStayingUntilItIsErased) {
  uint64_t number = 0;
  // Returns whether the key is still in the table after the release.
  const auto write = [&](const std::vector<std::string>& values,
                         bool keeps_staying, bool stays = false) {
    const FencingToken token = Take(Try(kAlice, ++number, "k"));
    for (const std::string& value : values) {
      Do(With(Write(kAlice, ++number, "k", token, value, stays),
              &SetValue::keeps_staying, keeps_staying));
    }
    Do(Free(kAlice, ++number, "k", token));
    return table_.lock_count() == 1;
  };
  EXPECT_FALSE(write({"never stayed"}, true));
  EXPECT_TRUE(write({"100"}, true, /*stays=*/true));
  EXPECT_TRUE(write({"200"}, true));
  EXPECT_THAT(table_.Get({.key = "k"}, table_.time()).values,
              ElementsAre("200"));
  EXPECT_FALSE(write({"", "after the erasure"}, true));
  EXPECT_TRUE(write({"100"}, true, /*stays=*/true));
  EXPECT_FALSE(write({"from a stored log"}, false));
}

TEST_F(ValueTest, IsWrittenOnlyByAWriterUnderItsToken) {
  const FencingToken old = Take(Try(kAlice, 1, "k"));
  EXPECT_EQ(Do(Write(kBob, 1, "k", old, "x"))[0].outcome, Outcome::kNotHeld);
  const std::string too_long(limits::kValueBytesMax + 1, 'x');
  EXPECT_EQ(Do(Write(kAlice, 2, "k", old, too_long))[0].outcome,
            Outcome::kInvalid);
  Do(Free(kAlice, 3, "k", old));
  const FencingToken reader = Take(Reading(Try(kAlice, 4, "k")));
  EXPECT_EQ(Do(Write(kAlice, 5, "k", old, "x"))[0].outcome, Outcome::kNotHeld);
  EXPECT_EQ(Do(Write(kAlice, 6, "k", reader, "x"))[0].outcome,
            Outcome::kInvalid);
  EXPECT_THAT(Get("k").values, IsEmpty());
}

TEST_F(ValueTest, ALateWriteDoesNotUndoALaterOne) {
  const FencingToken token = Take(Try(kAlice, 1, "k"));
  Do(Write(kAlice, 3, "k", token, "second"));
  EXPECT_EQ(Do(Write(kAlice, 2, "k", token, "first"))[0].outcome, Outcome::kOk);
  EXPECT_THAT(Get("k").values, ElementsAre("second"));
}

TEST_F(ValueTest, TheirBytesAndTheirNumberAreLimited) {
  uint64_t sequence = 0;
  const auto fill = [&](size_t bytes, Limit limit) {
    const LockTable before = table_;
    const SharedBytes value(std::string(bytes, 'v'));
    size_t count = 0;
    for (; count <= limits::kValuesMax; ++count) {
      const std::string key = absl::StrCat(count);
      Apply({Try(kAlice, ++sequence, key)});
      const Sequence next(++sequence);
      if (Apply({SetValue{kAlice, next, next, key, Token(), value}})[0].limit ==
          limit)
        break;
    }
    table_ = before;
    sequence = 0;
    return count;
  };
  EXPECT_EQ(fill(4096, Limit::kValueBytes), limits::kAllValueBytesMax / 4096);
  EXPECT_EQ(fill(1, Limit::kValues), limits::kValuesMax);
}

using CachedTest = TermsTest;

TEST_F(CachedTest, IsRecalledByEachRequestAndEachRetry) {
  const FencingToken token = Take(Cached(Try(kAlice, 1, "k")));
  const auto recalls = ElementsAre(_, Says(Kind::kWanted, kAlice));
  EXPECT_THAT(Do(Try(kBob, 1, "k")), recalls);
  EXPECT_THAT(Do(Cached(Wait(kBob, 2, "k"))), recalls);
  EXPECT_THAT(Do(Cached(Wait(kBob, 2, "k"))), recalls);
  EXPECT_THAT(Do(Also(Wait(kCarol, 1, "a"), "k")), recalls);
  EXPECT_THAT(Do(Extend(kAlice, 2, "k", token, absl::Seconds(1))), recalls);
  EXPECT_THAT(Do(Free(kAlice, 3, "k", token)),
              ElementsAre(_, GrantsNow(kBob, 2), Says(Kind::kWanted, kBob)));
}

TEST_F(CachedTest, ItsTokensAreVerifiedAndBelowAllLaterOnes) {
  const uint64_t first = Take(Cached(Try(kAlice, 1, "k"))).number();
  const FencingToken last(first + limits::kCachedTokensMax);
  EXPECT_GT(table_.last_token(), last);
  EXPECT_EQ(Get("k", last).locks.size(), 1u);
  EXPECT_THAT(Get("k", FencingToken(last.number() + 1)).locks, IsEmpty());
  EXPECT_EQ(Do(TakeAway(kBob, 1, "k", "why", last))[0].outcome, Outcome::kOk);
  const uint64_t plain = Take(Try(kAlice, 2, "plain")).number();
  EXPECT_THAT(Get("plain", FencingToken(plain + 1)).locks, IsEmpty());
}

}  // namespace
}  // namespace cachalot
