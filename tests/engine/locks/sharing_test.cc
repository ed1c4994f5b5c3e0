// Locks that several hold: modes and permits.

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "engine/locks/lock_table.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr LockMode kShared = LockMode::kShared;

Acquire As(LockMode mode, Acquire acquire) {
  acquire.demand = {.mode = mode};
  return acquire;
}

Acquire Taking(uint16_t takes, uint16_t permits, Acquire acquire) {
  acquire.demand = {.permits = permits, .takes = takes};
  return acquire;
}

using SharingTest = LockTableTest;

// The table of the Linux lock manager (Documentation of DLM; "VMS Distributed
// Lock Manager", lock mode compatibility).
TEST_F(SharingTest, ModesAreCompatibleAsInOtherLockManagers) {
  constexpr LockMode kModes[] = {
      LockMode::kNull,   LockMode::kConcurrentRead, LockMode::kConcurrentWrite,
      LockMode::kShared, LockMode::kProtectedWrite, LockMode::kExclusive};
  const char* const kGranted[] = {
      // NL CR CW PR PW EX
      "yes yes yes yes yes yes",  // NL
      "yes yes yes yes yes no",   // CR
      "yes yes yes no no no",     // CW
      "yes yes no yes no no",     // PR
      "yes yes no no no no",      // PW
      "yes no no no no no",       // EX
  };
  uint64_t sequence = 0;
  for (size_t held = 0; held < kLockModes; ++held) {
    std::vector<std::string> row;
    for (size_t asked = 0; asked < kLockModes; ++asked) {
      const std::string key = absl::StrCat(held, " ", asked);
      ++sequence;
      Apply({As(kModes[held], Try(kAlice, sequence, key))});
      const std::vector<Reply> replies =
          Apply({As(kModes[asked], Try(kBob, sequence, key))});
      row.push_back(replies.at(0).outcome == Outcome::kOk ? "yes" : "no");
      EXPECT_EQ(Find(key).demand.mode, kModes[held]);
    }
    EXPECT_EQ(absl::StrJoin(row, " "), kGranted[held]) << kModes[held];
  }
}

TEST_F(SharingTest, ReadersHaveItTogetherEachUnderItsOwnToken) {
  EXPECT_THAT(Apply({As(kShared, Try(kAlice, 1, "key")),
                     As(kShared, Try(kBob, 1, "key"))}),
              ElementsAre(GrantsNow(kAlice, 1), GrantsNow(kBob, 1)));
  const FencingToken alices = Token(0);
  const FencingToken bobs = Token(1);
  EXPECT_LT(alices, bobs);
  EXPECT_THAT(Apply({Try(kCarol, 1, "key")}),
              ElementsAre(Answers(kCarol, 1, Outcome::kHeld)));
  // The release of one is not that of the other.
  Apply({Free(kAlice, 2, "key", alices)});
  EXPECT_EQ(Find("key").token, bobs);
  EXPECT_THAT(Apply({Free(kAlice, 3, "key", bobs)}),
              ElementsAre(Answers(kAlice, 3, Outcome::kNotHeld)));
  Apply({Free(kBob, 2, "key", bobs)});
  EXPECT_EQ(table_.lock_count(), 0);
}

// Otherwise readers that come again and again would keep a writer out for ever.
TEST_F(SharingTest, NobodyPassesAWriterThatWaits) {
  Apply({As(kShared, Try(kAlice, 1, "key"))});
  const FencingToken alices = Token();
  EXPECT_THAT(Apply({Wait(kBob, 1, "key")}), ElementsAre(Queues(kBob, 1)));
  EXPECT_THAT(Apply({As(kShared, Wait(kCarol, 1, "key"))}),
              ElementsAre(Queues(kCarol, 1)));
  EXPECT_THAT(Apply({As(kShared, Try(kCarol, 2, "key"))}),
              ElementsAre(Answers(kCarol, 2, Outcome::kHeld)));
  EXPECT_THAT(
      Apply({Free(kAlice, 2, "key", alices)}),
      ElementsAre(Answers(kAlice, 2, Outcome::kOk), GrantsNow(kBob, 1)));
  EXPECT_THAT(
      Apply({Free(kBob, 2, "key", Token())}),
      ElementsAre(Answers(kBob, 2, Outcome::kOk), GrantsNow(kCarol, 1)));
}

TEST_F(SharingTest, ReadersThatWaitTogetherAreServedTogether) {
  Apply({Try(kAlice, 1, "key")});
  const FencingToken alices = Token();
  Apply({As(kShared, Wait(kBob, 1, "key")), As(kShared, Wait(kCarol, 1, "key")),
         Wait(kBob, 2, "key"), As(kShared, Wait(kCarol, 2, "key"))});
  EXPECT_THAT(Apply({Free(kAlice, 2, "key", alices)}),
              ElementsAre(Answers(kAlice, 2, Outcome::kOk), GrantsNow(kBob, 1),
                          GrantsNow(kCarol, 1)));
  bool more = false;
  EXPECT_EQ(table_.ListWaiters({.key = "key"}, &more).size(), 2);
}

// Who waits in front of others may go, and they need not wait for a release.
TEST_F(SharingTest, AWriterThatGivesUpIsNoLongerInTheWay) {
  Apply({As(kShared, Try(kAlice, 1, "key")), Wait(kBob, 1, "key"),
         As(kShared, Wait(kCarol, 1, "key"))});
  EXPECT_THAT(
      Apply({TakeBack(kBob, 2, "key", 1)}),
      ElementsAre(Answers(kBob, 1, Outcome::kWithdrawn),
                  Answers(kBob, 2, Outcome::kOk), GrantsNow(kCarol, 1)));
}

TEST_F(SharingTest, AWriterWhoseSessionEndsIsNoLongerInTheWay) {
  Apply({As(kShared, Try(kAlice, 1, "key")), Wait(kBob, 1, "key"),
         As(kShared, Wait(kCarol, 1, "key"))});
  EXPECT_THAT(Apply({CloseSession{kBob}}),
              ElementsAre(Says(Kind::kClosed, kBob), GrantsNow(kCarol, 1)));
}

TEST_F(SharingTest, PermitsAreNeverExceeded) {
  EXPECT_THAT(
      Apply({Taking(2, 3, Try(kAlice, 1, "pool")),
             Taking(2, 3, Try(kBob, 1, "pool")),
             Taking(1, 3, Try(kBob, 2, "pool")),
             Taking(1, 3, Try(kCarol, 1, "pool"))}),
      ElementsAre(GrantsNow(kAlice, 1), Answers(kBob, 1, Outcome::kHeld),
                  GrantsNow(kBob, 2), Answers(kCarol, 1, Outcome::kHeld)));
}

// He would wait for ever if others went on taking one.
TEST_F(SharingTest, NobodyPassesOneWhoWaitsForManyPermits) {
  Apply({Taking(1, 3, Try(kAlice, 1, "pool")),
         Taking(1, 3, Try(kAlice, 2, "pool"))});
  const FencingToken first = Token(0);
  EXPECT_THAT(Apply({Taking(2, 3, Wait(kBob, 1, "pool")),
                     Taking(1, 3, Wait(kCarol, 1, "pool"))}),
              ElementsAre(Queues(kBob, 1), Queues(kCarol, 1)));
  EXPECT_THAT(
      Apply({Free(kAlice, 3, "pool", first)}),
      ElementsAre(Answers(kAlice, 3, Outcome::kOk), GrantsNow(kBob, 1)));
}

TEST_F(SharingTest, AllMustSayTheSameNumberOfPermits) {
  Apply({Taking(1, 3, Try(kAlice, 1, "pool"))});
  for (const Acquire& other :
       {Taking(1, 4, Wait(kBob, 1, "pool")), Wait(kBob, 2, "pool"),
        As(kShared, Try(kBob, 3, "pool"))}) {
    const std::vector<Reply> replies = Apply({other});
    EXPECT_THAT(replies, ElementsAre(Answers(kBob, other.sequence.value(),
                                             Outcome::kInvalid)));
    // So that the caller can be told what the others say.
    EXPECT_EQ(replies.at(0).holder, kAlice);
    EXPECT_EQ(Describe(replies.at(0).demand), "1 of 3 permits");
  }
  EXPECT_THAT(Apply({Taking(3, 3, Wait(kBob, 4, "pool"))}),
              ElementsAre(Queues(kBob, 4)));
}

TEST_F(SharingTest, DemandsThatMakeNoSenseAreRefused) {
  for (const Demand& demand : {Demand{.takes = 1},
                               Demand{.permits = 3},
                               {.permits = 3, .takes = 4},
                               {.mode = kShared, .permits = 3, .takes = 1},
                               {.mode = static_cast<LockMode>(kLockModes)}}) {
    Acquire acquire = Try(kAlice, 1, "key");
    acquire.demand = demand;
    LockTable table = table_;
    EXPECT_THAT(table.Apply(index_.Next(), time_, {{acquire}}),
                ElementsAre(Answers(kAlice, 1, Outcome::kInvalid)));
  }
}

// A lock that thousands wait to read does not stop the cluster when it is free.
TEST_F(SharingTest, NoEntryServesMoreThanItHasTimeFor) {
  Apply({BeginTerm{.frees_per_entry = 2}, Try(kAlice, 1, "key")});
  const FencingToken alices = Token();
  for (uint64_t i = 1; i <= 6; ++i) {
    Apply({As(kShared, Wait(kBob, i, "key"))});
  }
  EXPECT_THAT(Apply({Free(kAlice, 2, "key", alices)}),
              ElementsAre(Answers(kAlice, 2, Outcome::kOk), GrantsNow(kBob, 1),
                          GrantsNow(kBob, 2), GrantsNow(kBob, 3)));
  // The leader goes on at once.
  EXPECT_EQ(table_.NextDeadline(), time_);
  const Expire due = table_.Due(time_, 10);
  ASSERT_EQ(due, (Expire{.locks = {{.key = "key"}}}));
  EXPECT_THAT(Apply({due}),
              ElementsAre(GrantsNow(kBob, 4), GrantsNow(kBob, 5)));
  EXPECT_THAT(Apply({due}), ElementsAre(GrantsNow(kBob, 6)));
  EXPECT_GT(table_.NextDeadline(), time_);
  EXPECT_THAT(Apply({due}), IsEmpty());
}

TEST_F(SharingTest, WhatOneGivesBackIsFreeForAnother) {
  Apply({Taking(1, 3, Try(kAlice, 1, "pool")),
         Taking(1, 3, Try(kAlice, 2, "pool")),
         Taking(1, 3, Try(kAlice, 3, "pool"))});
  const FencingToken second = Token(1);
  EXPECT_THAT(
      Apply({Free(kAlice, 4, "pool", second),
             Taking(2, 3, Try(kBob, 1, "pool")),
             Taking(1, 3, Try(kBob, 2, "pool"))}),
      ElementsAre(Answers(kAlice, 4, Outcome::kOk),
                  Answers(kBob, 1, Outcome::kHeld), GrantsNow(kBob, 2)));
}

TEST_F(SharingTest, AllWhoHoldARevokedLockAreTold) {
  Apply({As(kShared, Try(kAlice, 1, "key")), As(kShared, Try(kBob, 1, "key"))});
  const FencingToken alices = Token(0);
  const FencingToken bobs = Token(1);
  EXPECT_THAT(Apply({TakeAway(kCarol, 1, "key", "upgrade")}),
              ElementsAre(Answers(kCarol, 1, Outcome::kOk),
                          MustRelease(kAlice, "key", alices, "upgrade"),
                          MustRelease(kBob, "key", bobs, "upgrade")));
}

TEST_F(SharingTest, WithATokenOnlyThatHolderIsTold) {
  Apply({As(kShared, Try(kAlice, 1, "key")), As(kShared, Try(kBob, 1, "key"))});
  const FencingToken alices = Token(0);
  const FencingToken bobs = Token(1);
  EXPECT_THAT(Apply({TakeAway(kCarol, 1, "key", "upgrade", bobs)}),
              ElementsAre(Answers(kCarol, 1, Outcome::kOk),
                          MustRelease(kBob, "key", bobs, "upgrade")));
  EXPECT_THAT(Apply({TakeAway(kCarol, 2, "key", "again")}),
              ElementsAre(Answers(kCarol, 2, Outcome::kOk),
                          MustRelease(kAlice, "key", alices, "again")));
  EXPECT_THAT(Apply({Extend(kBob, 2, "key", bobs, absl::Seconds(60))}),
              ElementsAre(MustRelease(kBob, "key", bobs, "upgrade"),
                          Answers(kBob, 2, Outcome::kNotHeld)));
}

TEST_F(SharingTest, EachHolderIsListedAlsoOverPages) {
  Apply({As(kShared, Try(kAlice, 1, "a")), As(kShared, Try(kBob, 1, "a")),
         As(kShared, Try(kCarol, 1, "a")), Try(kCarol, 2, "b")});
  std::vector<std::string> seen;
  ListLocksRequest page = {.limit = 2};
  for (bool more = true; more;) {
    for (const LockInfo& lock : table_.List(page, time_, &more)) {
      seen.push_back(absl::StrCat(lock.key, " ", lock.holder_name));
      page.after = lock.key;
      page.after_token = lock.token;
    }
  }
  EXPECT_THAT(seen, ElementsAre("a alice", "a bob", "a carol", "b carol"));
}

TEST_F(SharingTest, ASnapshotHasAllHoldersAndWhatTheyHave) {
  Apply({As(kShared, Try(kAlice, 1, "file")), As(kShared, Try(kBob, 1, "file")),
         Wait(kCarol, 1, "file"), Taking(2, 3, Try(kAlice, 2, "pool")),
         Taking(2, 3, Wait(kBob, 2, "pool")), Try(kCarol, 2, "plain")});
  absl::StatusOr<LockTable> decoded = LockTable::Decode(table_.Encode());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  bool more = false;
  const std::vector<LockInfo> before = table_.List({}, time_, &more);
  EXPECT_EQ(before.size(), 4);
  EXPECT_EQ(decoded->List({}, time_, &more), before);
  for (const char* key : {"file", "pool"}) {
    EXPECT_EQ(decoded->ListWaiters({.key = key}, &more),
              table_.ListWaiters({.key = key}, &more));
  }
  // And it is served by them.
  EXPECT_THAT(decoded->Apply(index_.Next(), time_, {{CloseSession{kAlice}}}),
              ElementsAre(Says(Kind::kClosed, kAlice), GrantsNow(kBob, 2)));
}

// Each holder has its own lease.
TEST_F(SharingTest, OneHoldersLeaseEndsAlone) {
  Apply({WithTtl(As(kShared, Try(kAlice, 1, "key")), absl::Seconds(1)),
         As(kShared, Try(kBob, 1, "key")), Wait(kCarol, 1, "key")});
  const FencingToken bobs = Token(1);
  Advance(absl::Seconds(1));
  EXPECT_THAT(Apply({table_.Due(time_, 10)}),
              ElementsAre(Says(Kind::kRevoked, kAlice)));
  EXPECT_EQ(Find("key").token, bobs);
  EXPECT_THAT(
      Apply({Free(kBob, 2, "key", bobs)}),
      ElementsAre(Answers(kBob, 2, Outcome::kOk), GrantsNow(kCarol, 1)));
}

}  // namespace
}  // namespace cachalot
