// Claims whose callers have locks already: the same lock in another way, and
// deadlocks.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/locks/lock_table.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "engine/types/request.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Acquire As(LockMode mode, Acquire acquire) {
  acquire.demand = {.mode = mode};
  return acquire;
}

Acquire Shared(Acquire acquire) {
  return As(LockMode::kShared, std::move(acquire));
}

Acquire Holding(std::vector<FencingToken> tokens, Acquire acquire) {
  acquire.holding = std::move(tokens);
  return acquire;
}

auto IsDeadlock(SessionId session, uint64_t sequence, std::string text) {
  return testing::AllOf(Answers(session, sequence, Outcome::kDeadlock),
                        testing::Field("text", &Reply::text, text));
}

class HoldingTest : public LockTableTest {
 protected:
  // A lock that the session is granted in an entry of its own.
  FencingToken Take(Acquire acquire) {
    Apply({std::move(acquire)});
    return Token();
  }
};

// --- The same lock in another way --------------------------------------------

TEST_F(HoldingTest, ALockCanBeTakenAgainAndIsFreeWhenAllIsReleased) {
  const FencingToken outer = Take(Try(kAlice, 1, "key"));
  EXPECT_THAT(Apply({Try(kAlice, 2, "key")}),
              ElementsAre(Answers(kAlice, 2, Outcome::kHeld)));
  Apply({Wait(kBob, 1, "key")});
  const FencingToken inner = Take(Holding({outer}, Try(kAlice, 3, "key")));
  EXPECT_GT(inner, outer);
  EXPECT_THAT(Apply({Free(kAlice, 4, "key", outer)}),
              ElementsAre(Answers(kAlice, 4, Outcome::kOk)));
  EXPECT_THAT(
      Apply({Free(kAlice, 5, "key", inner)}),
      ElementsAre(Answers(kAlice, 5, Outcome::kOk), GrantsNow(kBob, 1)));
}

// If it waited behind Carol, she would wait for it, and it for her.
TEST_F(HoldingTest, AReaderBecomesAWriterBeforeThoseThatWait) {
  const FencingToken alices = Take(Shared(Try(kAlice, 1, "key")));
  const FencingToken bobs = Take(Shared(Try(kBob, 1, "key")));
  Apply({Wait(kCarol, 1, "key")});
  const std::vector<Reply> replies =
      Apply({Holding({alices}, Wait(kAlice, 2, "key"))});
  EXPECT_THAT(replies, ElementsAre(Queues(kAlice, 2)));
  // It does not wait for itself.
  EXPECT_EQ(replies.at(0).holder, kBob);
  EXPECT_THAT(
      Apply({Free(kBob, 2, "key", bobs)}),
      ElementsAre(Answers(kBob, 2, Outcome::kOk), GrantsNow(kAlice, 2)));
  // Back to reading, or on to nothing.
  const FencingToken writes = Token();
  EXPECT_THAT(Apply({Free(kAlice, 3, "key", writes)}),
              ElementsAre(Answers(kAlice, 3, Outcome::kOk)));
  EXPECT_EQ(Find("key").token, alices);
  EXPECT_THAT(
      Apply({Free(kAlice, 4, "key", alices)}),
      ElementsAre(Answers(kAlice, 4, Outcome::kOk), GrantsNow(kCarol, 1)));
}

TEST_F(HoldingTest, AWriterBecomesAReaderAtOnce) {
  const FencingToken writes = Take(Try(kAlice, 1, "key"));
  Apply({Shared(Wait(kBob, 1, "key"))});
  EXPECT_THAT(Apply({Holding({writes}, Shared(Try(kAlice, 2, "key")))}),
              ElementsAre(GrantsNow(kAlice, 2)));
  EXPECT_THAT(
      Apply({Free(kAlice, 3, "key", writes)}),
      ElementsAre(Answers(kAlice, 3, Outcome::kOk), GrantsNow(kBob, 1)));
}

// Bob waits for Alice's lock. If she waited behind him, neither would go on.
TEST_F(HoldingTest, WhoAsksForNoMoreThanHeHasNeverWaits) {
  const FencingToken bobs = Take(As(LockMode::kNull, Try(kBob, 1, "key")));
  const FencingToken alices = Take(Try(kAlice, 1, "key"));
  EXPECT_THAT(Apply({Holding({bobs}, Wait(kBob, 2, "key"))}),
              ElementsAre(Queues(kBob, 2)));
  EXPECT_THAT(Apply({Holding({alices}, Shared(Try(kAlice, 2, "key")))}),
              ElementsAre(GrantsNow(kAlice, 2)));
}

// Readers are yet to be served, and are no longer next: so nothing is due.
TEST_F(HoldingTest, WhoeverComesFirstIsServedFirstByALaterEntryToo) {
  Apply({BeginTerm{.frees_per_entry = 1}, Try(kAlice, 1, "key")});
  const FencingToken alices = Token();
  for (uint64_t i = 1; i <= 3; ++i) Apply({Shared(Wait(kBob, i, "key"))});
  EXPECT_THAT(Apply({Free(kAlice, 2, "key", alices)}),
              ElementsAre(Answers(kAlice, 2, Outcome::kOk), GrantsNow(kBob, 1),
                          GrantsNow(kBob, 2)));
  const FencingToken first = Token(0);
  const FencingToken second = Token(1);
  EXPECT_EQ(table_.NextDeadline(), time_);
  EXPECT_THAT(Apply({Holding({first}, Wait(kBob, 4, "key"))}),
              ElementsAre(Queues(kBob, 4)));
  table_.CheckInvariants();
  EXPECT_GT(table_.NextDeadline(), time_);
  // And due again, if that one is refused.
  EXPECT_THAT(Apply({TakeBack(kBob, 5, "key", 4)}),
              ElementsAre(Answers(kBob, 4, Outcome::kWithdrawn),
                          Answers(kBob, 5, Outcome::kOk), GrantsNow(kBob, 3)));
  Apply({Free(kBob, 6, "key", second)});
}

TEST_F(HoldingTest, ARefusedConversionLeavesTheReadersDue) {
  Apply({BeginTerm{.frees_per_entry = 1}, Try(kAlice, 1, "key")});
  const FencingToken alices = Token();
  for (uint64_t i = 1; i <= 3; ++i) Apply({Shared(Wait(kBob, i, "key"))});
  Apply({Free(kAlice, 2, "key", alices)});
  const FencingToken first = Token(0);
  const FencingToken second = Token(1);
  const FencingToken other = Take(Try(kBob, 4, "other"));
  Apply({Holding({second}, Wait(kBob, 5, "other"))});
  EXPECT_THAT(Apply({Holding({first, other}, Wait(kBob, 6, "key"))}),
              ElementsAre(Answers(kBob, 6, Outcome::kDeadlock)));
  EXPECT_EQ(table_.NextDeadline(), time_);
}

TEST_F(HoldingTest, AnothersLockIsInTheWayWhateverIsSaid) {
  const FencingToken bobs = Take(Try(kBob, 1, "key"));
  EXPECT_THAT(Apply({Holding({bobs}, Try(kAlice, 1, "key"))}),
              ElementsAre(Answers(kAlice, 1, Outcome::kNotHeld)));
  const FencingToken alices = Take(Try(kAlice, 2, "other"));
  EXPECT_THAT(Apply({Holding({alices}, Try(kAlice, 3, "key"))}),
              ElementsAre(Answers(kAlice, 3, Outcome::kHeld)));
}

TEST_F(HoldingTest, ARevokedLockIsNotHadInAnotherWay) {
  const FencingToken alices = Take(Shared(Try(kAlice, 1, "key")));
  const FencingToken bobs = Take(Shared(Try(kBob, 1, "key")));
  Apply({Holding({alices}, Wait(kAlice, 2, "key")),
         TakeAway(kCarol, 1, "key", "upgrade", alices)});
  EXPECT_THAT(Apply({Free(kBob, 2, "key", bobs)}),
              ElementsAre(Answers(kBob, 2, Outcome::kOk)));
  EXPECT_THAT(Apply({Holding({alices}, Try(kAlice, 3, "key"))}),
              ElementsAre(Answers(kAlice, 3, Outcome::kNotHeld)));
  EXPECT_THAT(Apply({Free(kAlice, 4, "key", alices)}),
              ElementsAre(Answers(kAlice, 4, Outcome::kOk),
                          Answers(kAlice, 2, Outcome::kNotHeld)));
}

// Somebody else may have changed meanwhile what the caller has read.
TEST_F(HoldingTest, AWaitEndsWithWhatItsCallerHolds) {
  const FencingToken first = Take(Try(kAlice, 1, "a"));
  const FencingToken second = Take(Shared(Try(kAlice, 2, "b")));
  Apply({Shared(Try(kBob, 1, "b")),
         Holding({first, second}, Wait(kAlice, 3, "b")),
         Shared(Wait(kCarol, 1, "b"))});
  // Carol waited for nobody else.
  EXPECT_THAT(
      Apply({Free(kAlice, 4, "a", first)}),
      ElementsAre(Answers(kAlice, 4, Outcome::kOk),
                  Answers(kAlice, 3, Outcome::kNotHeld), GrantsNow(kCarol, 1)));
}

// --- Deadlocks ---------------------------------------------------------------

TEST_F(HoldingTest, TwoReadersThatWantToWriteDoNotWaitForEachOther) {
  const FencingToken alices = Take(Shared(Try(kAlice, 1, "key")));
  const FencingToken bobs = Take(Shared(Try(kBob, 1, "key")));
  Apply({Holding({alices}, Wait(kAlice, 2, "key"))});
  EXPECT_THAT(Apply({Holding({bobs}, Wait(kBob, 2, "key"))}),
              ElementsAre(IsDeadlock(kBob, 2,
                                     "key is held by alice, who waits for key; "
                                     "key is held by this caller")));
  // He has what he had, and gives it up.
  EXPECT_THAT(
      Apply({Free(kBob, 3, "key", bobs)}),
      ElementsAre(Answers(kBob, 3, Outcome::kOk), GrantsNow(kAlice, 2)));
}

TEST_F(HoldingTest, ARingOfThreeIsToldInWords) {
  Acquire labelled = Try(kCarol, 1, "c");
  labelled.owner = "job 7";
  const FencingToken a = Take(Try(kAlice, 1, "a"));
  const FencingToken b = Take(Try(kBob, 1, "b"));
  const FencingToken c = Take(labelled);
  EXPECT_THAT(Apply({Holding({a}, Wait(kAlice, 2, "b")),
                     Holding({b}, Wait(kBob, 2, "c"))}),
              ElementsAre(Queues(kAlice, 2), Queues(kBob, 2)));
  const auto is_deadlock = IsDeadlock(
      kCarol, 2,
      "a is held by alice, who waits for b; b is held by bob, who waits for c; "
      "c is held by this caller");
  EXPECT_THAT(Apply({Holding({c}, Wait(kCarol, 2, "a"))}),
              ElementsAre(is_deadlock));
  // A retry is told the same, also by a successor that has the snapshot.
  absl::StatusOr<LockTable> decoded = LockTable::Decode(table_.Encode());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_THAT(decoded->Apply(index_.Next(), time_,
                             {{Holding({c}, Wait(kCarol, 2, "a"))}}),
              ElementsAre(is_deadlock));
}

// She may release it any time.
TEST_F(HoldingTest, WhoDoesNotSayThatHeKeepsItIsNotBlamed) {
  Apply({Try(kAlice, 1, "a")});
  const FencingToken b = Take(Try(kBob, 1, "b"));
  EXPECT_THAT(Apply({Wait(kAlice, 2, "b"), Holding({b}, Wait(kBob, 2, "a"))}),
              ElementsAre(Queues(kAlice, 2), Queues(kBob, 2)));
}

// Nobody keeps what Carol waits for. But Alice would come before her, and would
// wait for Bob, who waits for what Carol keeps.
TEST_F(HoldingTest, WhoStandsBeforeSomebodyIsInHisWay) {
  const FencingToken c = Take(Try(kCarol, 1, "c"));
  Take(As(LockMode::kConcurrentWrite, Try(kAlice, 1, "a")));
  const FencingToken sees = Take(As(LockMode::kNull, Try(kAlice, 2, "a")));
  const FencingToken reads =
      Take(As(LockMode::kConcurrentRead, Try(kBob, 1, "a")));
  EXPECT_THAT(Apply({Holding({c}, Shared(Wait(kCarol, 2, "a"))),
                     Holding({reads}, Wait(kBob, 2, "c"))}),
              ElementsAre(Queues(kCarol, 2), Queues(kBob, 2)));
  EXPECT_THAT(Apply({Holding({sees}, Wait(kAlice, 3, "a"))}),
              ElementsAre(IsDeadlock(
                  kAlice, 3,
                  "a is held by bob, who waits for c; c is held by carol, who "
                  "waits for a behind this caller")));
}

// Bob reads what Carol wants to read, and waits for what she keeps. But she
// waits for Alice alone, who writes.
TEST_F(HoldingTest, WhoHasTheLockBesideOneIsNotInHisWay) {
  const FencingToken c = Take(Try(kCarol, 1, "c"));
  Take(As(LockMode::kConcurrentWrite, Try(kAlice, 1, "a")));
  const FencingToken reads =
      Take(As(LockMode::kConcurrentRead, Try(kBob, 1, "a")));
  EXPECT_THAT(Apply({Holding({reads}, Wait(kBob, 2, "c")),
                     Holding({c}, Shared(Wait(kCarol, 2, "a")))}),
              ElementsAre(Queues(kBob, 2), Queues(kCarol, 2)));
}

TEST_F(HoldingTest, ASnapshotHasWhatThoseHoldWhoWait) {
  const FencingToken a = Take(Try(kAlice, 1, "a"));
  const FencingToken b = Take(Try(kBob, 1, "b"));
  Apply({Holding({a}, Wait(kAlice, 2, "b"))});
  absl::StatusOr<LockTable> decoded = LockTable::Decode(table_.Encode());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_THAT(decoded->Apply(index_.Next(), time_,
                             {{Holding({b}, Wait(kBob, 2, "a"))}}),
              ElementsAre(Answers(kBob, 2, Outcome::kDeadlock)));
}

TEST_F(HoldingTest, PermitsOfTheCallerAreInItsWayLikeOthers) {
  const auto taking = [](uint16_t takes, Acquire acquire) {
    acquire.demand = {.permits = 3, .takes = takes};
    return acquire;
  };
  const FencingToken two = Take(taking(2, Try(kAlice, 1, "pool")));
  EXPECT_THAT(Apply({Holding({two}, taking(1, Try(kAlice, 2, "pool")))}),
              ElementsAre(GrantsNow(kAlice, 2)));
  EXPECT_THAT(
      Apply({Holding({two}, taking(2, Wait(kAlice, 3, "pool")))}),
      ElementsAre(IsDeadlock(kAlice, 3, "pool is held by this caller")));
}

// Of thousands who have a lock few wait for another one.
TEST_F(HoldingTest, ADeadlockIsFoundAmongThousandsOfReaders) {
  for (uint64_t i = 1; i <= 5000; ++i) {
    Apply({Shared(Try(kCarol, i, "key"))});
  }
  const FencingToken alices = Take(Shared(Try(kAlice, 1, "key")));
  const FencingToken bobs = Take(Shared(Try(kBob, 1, "key")));
  EXPECT_THAT(Apply({Holding({alices}, Wait(kAlice, 2, "key"))}),
              ElementsAre(Queues(kAlice, 2)));
  EXPECT_THAT(Apply({Holding({bobs}, Wait(kBob, 2, "key"))}),
              ElementsAre(Answers(kBob, 2, Outcome::kDeadlock)));
}

// Nobody can make the leader search for long.
TEST_F(HoldingTest, ALongRingIsNotLookedForToItsEnd) {
  constexpr uint64_t kLocks = 3000;
  std::vector<FencingToken> tokens;
  for (uint64_t i = 0; i < kLocks; ++i) {
    tokens.push_back(Take(Try(kAlice, i + 1, absl::StrCat(i))));
  }
  for (uint64_t i = 0; i + 1 < kLocks; ++i) {
    EXPECT_THAT(Apply({Holding({tokens[i]}, Wait(kAlice, kLocks + i + 1,
                                                 absl::StrCat(i + 1)))}),
                ElementsAre(Queues(kAlice, kLocks + i + 1)));
  }
  EXPECT_THAT(
      Apply({Holding({tokens[kLocks - 1]}, Wait(kAlice, 2 * kLocks, "0"))}),
      ElementsAre(Queues(kAlice, 2 * kLocks)));
}

// Nor with many requests at once. Those for which nothing is looked up wait, as
// they would if nobody had said what he holds.
TEST_F(HoldingTest, OneEntryLooksForDeadlocksOnlySoFar) {
  constexpr uint64_t kLocks = 300;
  std::vector<FencingToken> tokens;
  for (uint64_t i = 0; i < kLocks; ++i) {
    tokens.push_back(Take(Try(kAlice, i + 1, absl::StrCat(i))));
  }
  for (uint64_t i = 0; i + 1 < kLocks; ++i) {
    Apply({Holding({tokens[i]},
                   Wait(kAlice, kLocks + i + 1, absl::StrCat(i + 1)))});
  }
  std::vector<LockCommand> commands;
  for (uint64_t i = 0; i < 100; ++i) {
    commands.push_back(
        Holding({tokens[kLocks - 1]}, Wait(kAlice, 2 * kLocks + i, "0")));
  }
  uint64_t refused = 0;
  for (const Reply& reply : Apply(commands)) {
    refused += reply.outcome == Outcome::kDeadlock;
  }
  EXPECT_GT(refused, 0u);
  EXPECT_LE(refused, limits::kDeadlockStepsMax / kLocks);
}

TEST_F(HoldingTest, WhatMakesNoSenseIsRefused) {
  const FencingToken a = Take(Try(kAlice, 1, "a"));
  const FencingToken b = Take(Try(kAlice, 2, "b"));
  std::vector<FencingToken> many;
  for (uint64_t i = 0; i <= limits::kHoldingMax; ++i) {
    many.push_back(Take(Try(kAlice, 3 + i, absl::StrCat("many", i))));
  }
  uint64_t sequence = 100;
  for (const auto& holding :
       std::vector<std::vector<FencingToken>>{{b, a}, {a, a}, many}) {
    ++sequence;
    EXPECT_THAT(Apply({Holding(holding, Try(kAlice, sequence, "c"))}),
                ElementsAre(Answers(kAlice, sequence, Outcome::kInvalid)));
  }
  EXPECT_THAT(Apply({Holding({FencingToken()}, Try(kAlice, 200, "c"))}),
              ElementsAre(Answers(kAlice, 200, Outcome::kNotHeld)));
  EXPECT_THAT(table_.Due(time_, 1).locks, IsEmpty());
}

}  // namespace
}  // namespace cachalot
