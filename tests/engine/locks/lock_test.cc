// The locks of a table, without its sessions.

#include "engine/locks/lock.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/locks/deadlock.h"
#include "engine/types/limits.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr Demand kShared = {.mode = LockMode::kShared};
constexpr Demand kNull = {.mode = LockMode::kNull};
constexpr Demand kPermit = {.permits = 2, .takes = 1};
constexpr FencingToken kFirst(1);
constexpr FencingToken kSecond(2);
constexpr FencingToken kThird(3);

Waiter WaiterFor(Demand demand, const std::vector<FencingToken>& holding = {}) {
  return {.claim = {.demand = demand}, .holding = holding};
}

class LockSetTest : public testing::Test {
 protected:
  // The request of each grant has the number of its token.
  void Hold(LockSlot slot, FencingToken token, Claim claim = {}) {
    claim.acquire = Sequence(token.number());
    locks_.Add(slot,
               {.token = token, .deadline = ClusterTime(100), .claim = claim});
  }
  Place Enqueue(LockSlot slot, const Waiter& waiter) {
    return {slot, locks_.Enqueue(slot, waiter)};
  }
  void EnqueueForBoth() {
    Enqueue(a_, {.claim = {.part = 0, .parts = 2}});
    Enqueue(b_, {.claim = {.part = 1, .parts = 2}});
  }
  // Each grant of the deadlock as its key and token.
  std::string RingAt(const Place& place) const {
    size_t steps = limits::kDeadlockStepsMax;
    std::string ring;
    for (const GrantOfLock& grant : FindDeadlock(locks_, place, steps))
      absl::StrAppend(&ring, locks_[grant.lock].key, grant.token.number());
    return ring;
  }
  const Lock& a() const { return locks_[a_]; }

  Locks locks_;
  const LockSlot a_ = locks_.FindOrAdd("a");
  const LockSlot b_ = locks_.FindOrAdd("b");
};

TEST_F(LockSetTest, AFreeLockHasNoHolder) {
  EXPECT_EQ(a().holders.size(), 0U);
  EXPECT_EQ(a().holders.Find(FencingToken()), nullptr);
  EXPECT_EQ(a().holders.FindGrantOf({}, {}), nullptr);
}

TEST_F(LockSetTest, AnEndedGrantNoLongerBlocksItsMode) {
  Hold(a_, kFirst, {.demand = kNull});
  Hold(a_, kSecond, {.demand = kNull});
  Hold(a_, kThird);
  EXPECT_FALSE(a().Admits(WaiterFor(kShared)));
  locks_.End(a_, kThird);
  EXPECT_TRUE(a().Admits(WaiterFor(kShared)));
}

TEST_F(LockSetTest, ACallersOwnPermitsCountAgainstIt) {
  Hold(a_, kFirst, {.demand = kPermit});
  EXPECT_TRUE(a().Admits(WaiterFor(kPermit, {kFirst})));
  EXPECT_FALSE(a().Admits(WaiterFor({.permits = 2, .takes = 2}, {kFirst})));
  EXPECT_FALSE(a().Admits(WaiterFor({}, {kFirst})));
}

TEST_F(LockSetTest, AMovedGrantIsFoundOnlyByItsNewRequest) {
  Hold(a_, kFirst, {.demand = kShared});
  Hold(a_, kSecond, {.demand = kShared});
  locks_.Move(a_, kSecond, SessionSlot{1}, Sequence(9), LogIndex(1));
  EXPECT_EQ(a().holders.FindGrantOf({}, Sequence(2)), nullptr);
  EXPECT_EQ(a().holders.FindGrantOf(SessionSlot{1}, Sequence(9)),
            a().holders.Find(kSecond));
}

TEST_F(LockSetTest, APassedGrantForgetsItsAttempt) {
  Hold(a_, kFirst, {.holder = 7, .attempt = 1});
  EXPECT_EQ(locks_.FindAttempt(a_, {7, 1}).token, kFirst);
  locks_.Pass(a_, kFirst, 8);
  EXPECT_TRUE(locks_.FindAttempt(a_, {7, 1}).token.IsNone());
  EXPECT_EQ(a().holders.first().claim.attempt, 0U);
}

TEST_F(LockSetTest, AWaiterIsShownAnotherHolderRatherThanItself) {
  Hold(a_, kFirst, {.demand = kShared});
  Hold(a_, kSecond, {.demand = kShared});
  EXPECT_EQ(a().FirstBeside(WaiterFor(kShared, {kFirst})).token, kSecond);
}

TEST_F(LockSetTest, AWaiterIsShownTheCachedGrantAmongManyHolders) {
  for (uint64_t token = 1; token <= limits::kComparedMax; ++token)
    Hold(a_, FencingToken(token), {.demand = kNull});
  const FencingToken cached(limits::kComparedMax + 1);
  Hold(a_, cached, {.is_cached = true});
  EXPECT_EQ(a().FirstBeside(WaiterFor({})).token, cached);
}

TEST_F(LockSetTest, AHolderKeepsItsTurnIfItProvablyBlocksNoWaiter) {
  Hold(a_, kFirst, {.demand = kNull});
  Hold(b_, kSecond, {.demand = kPermit});
  Enqueue(a_, WaiterFor({}));
  Enqueue(b_, WaiterFor(kPermit));
  EXPECT_TRUE(a().CanKeepTurn(WaiterFor({}, {kFirst, kSecond})));
  EXPECT_FALSE(a().CanKeepTurn(WaiterFor({}, {kSecond})));
  EXPECT_FALSE(locks_[b_].CanKeepTurn(WaiterFor(kPermit, {kSecond})));
  for (size_t i = 0; i < limits::kComparedMax; ++i) Enqueue(a_, WaiterFor({}));
  EXPECT_FALSE(a().CanKeepTurn(WaiterFor({}, {kFirst})));
}

TEST_F(LockSetTest, AnUpgradeQueuesDirectlyBehindAnEarlierUpgrade) {
  Hold(a_, kFirst, {.demand = kNull});
  Hold(a_, kSecond, {.demand = kNull});
  Hold(a_, kThird, {.demand = kShared});
  Enqueue(a_, WaiterFor({}, {kFirst}));
  EXPECT_FALSE(a().AdmitsAtOnce(WaiterFor(kShared, {kSecond})));
  EXPECT_FALSE(a().CanKeepTurn(WaiterFor(kShared, {kSecond})));
}

TEST_F(LockSetTest, AReadyClaimStaysDueUntilAnUpgradePassesIt) {
  Hold(a_, kFirst, {.demand = kNull});
  EnqueueForBoth();
  locks_.NoteServed(a_);
  Enqueue(a_, WaiterFor({}));
  EXPECT_EQ(locks_.unserved().size(), 2U);
  Enqueue(a_, WaiterFor({}, {kFirst}));
  EXPECT_FALSE(locks_.unserved().contains("b"));
}

TEST_F(LockSetTest, RemembersTheLastWriteOfTheLatestWriters) {
  Hold(a_, kFirst);
  locks_.NoteWrite(a_, {.holder = 1, .last_token = kFirst, .number = 5});
  locks_.NoteWrite(a_, {.holder = 1, .last_token = kFirst, .number = 6});
  EXPECT_EQ(a().LastWriteOf(1, kFirst), 6U);
  EXPECT_EQ(a().LastWriteOf(1, kSecond), 0U);
  for (uint64_t i = 0; i < HolderWrite::kKeptMax; ++i)
    locks_.NoteWrite(a_, {.holder = 2 + i, .last_token = kFirst, .number = 1});
  EXPECT_EQ(a().LastWriteOf(1, kFirst), 0U);
  EXPECT_EQ(a().LastWriteOf(2, kFirst), 1U);
}

TEST_F(LockSetTest, ANewLockInheritsNothingFromARemovedOne) {
  locks_.SetValue(a_, {.bytes = SharedBytes("v")});
  locks_.Remove(a_);
  EXPECT_TRUE(locks_[locks_.FindOrAdd("c")].extras == nullptr);
}

TEST_F(LockSetTest, ACopyFindsLocksThatWereListed) {
  EXPECT_EQ(locks_.by_key().size(), 2U);
  EXPECT_TRUE(Locks(locks_).Find("b") == b_);
}

// The fields that the next test changes.
std::string DescribeFrozen(Locks& locks) {
  std::string text;
  const auto describe = [&](const Lock& lock) {
    const Holder& first = lock.holders.first();
    absl::StrAppend(&text, lock.key, " ", lock.holders.size(), " ",
                    first.deadline.nanoseconds(), " ",
                    first.revoke_reason.view(), " ",
                    first.claim.acquire.value(), " ", first.claim.holder,
                    lock.extras == nullptr ? "" : " extras");
    for (const auto& [ticket, waiter] : lock.queue)
      absl::StrAppend(&text, " ", waiter.claim.acquire.value());
    text += "\n";
  };
  EXPECT_FALSE(locks.VisitFrozen(100, describe));
  return text;
}

TEST_F(LockSetTest, NoChangeShowsInFrozenLocks) {
  Hold(a_, kFirst, {.demand = kShared});
  const Place place = Enqueue(a_, WaiterFor({}));
  locks_.Freeze();
  const Locks frozen = locks_;
  const std::string before = DescribeFrozen(locks_);
  const std::function<void()> changes[] = {
      [&] { locks_.Remove(b_); },
      [&] { Hold(locks_.FindOrAdd("ab"), kSecond); },
      [&] { Hold(b_, kSecond); },
      [&] { locks_.End(a_, kFirst); },
      [&] { locks_.Extend(a_, kFirst, ClusterTime(200)); },
      [&] { locks_.Revoke(a_, kFirst, "stuck"); },
      [&] { locks_.Move(a_, kFirst, {}, Sequence(9), {}); },
      [&] { locks_.Pass(a_, kFirst, 8); },
      [&] { locks_.SetValue(a_, {.bytes = SharedBytes("v")}); },
      [&] { locks_.NoteWrite(a_, {}); },
      [&] { locks_.SetDelay(a_, LockDelay()); },
      [&] { Enqueue(a_, WaiterFor({})); },
      [&] { locks_.Dequeue(a_, place.ticket); },
      [&] { locks_.MoveWaiter(place, {}, Sequence(9)); },
  };
  for (const auto& change : changes) {
    locks_ = frozen;
    change();
    EXPECT_EQ(DescribeFrozen(locks_), before) << "change " << &change - changes;
  }
}

TEST_F(LockSetTest, EachFrozenLockIsVisitedOnceDespiteChangesBetweenPages) {
  const LockSlot c = locks_.FindOrAdd("c");
  const LockSlot d = locks_.FindOrAdd("d");
  std::string keys;
  const auto visit = [&](const Lock& lock) { keys += lock.key; };
  locks_.Freeze();
  ASSERT_TRUE(locks_.VisitFrozen(2, visit));
  Hold(a_, kFirst);
  locks_.FindOrAdd("ab");
  locks_.Remove(d);
  locks_.Remove(c);
  ASSERT_TRUE(locks_.VisitFrozen(1, visit));
  EXPECT_FALSE(locks_.VisitFrozen(1, visit));
  EXPECT_EQ(keys, "abcd");
}

TEST_F(LockSetTest, ADeadlockOmitsHoldersThatWaitElsewhere) {
  const LockSlot c = locks_.FindOrAdd("c");
  Hold(a_, kFirst, {.demand = kShared});
  Hold(a_, kSecond, {.demand = kShared});
  Hold(b_, kThird);
  Hold(c, FencingToken(4));
  Enqueue(c, WaiterFor({}, {kFirst}));
  Enqueue(b_, WaiterFor({}, {kSecond}));
  EXPECT_EQ(RingAt(Enqueue(a_, WaiterFor({}, {kThird}))), "a2b3");
}

TEST_F(LockSetTest, AReaderCanDeadlockBehindAWaitingWriter) {
  Hold(a_, kFirst, {.demand = kShared});
  Hold(b_, kSecond);
  Enqueue(a_, WaiterFor({}));
  Enqueue(b_, WaiterFor({}, {kFirst}));
  EXPECT_EQ(RingAt(Enqueue(a_, WaiterFor(kShared, {kSecond}))), "a1b2");
}

TEST_F(LockSetTest, AClaimForSeveralKeysDeadlocksOnlyWaitersBehindIt) {
  Hold(a_, kFirst);
  Hold(b_, kSecond);
  const Place ahead = Enqueue(a_, WaiterFor({}, {kSecond}));
  EnqueueForBoth();
  EXPECT_EQ(RingAt(ahead), "");
  EXPECT_EQ(RingAt(Enqueue(a_, locks_.Dequeue(a_, ahead.ticket))), "a0b2");
}

}  // namespace
}  // namespace cachalot
