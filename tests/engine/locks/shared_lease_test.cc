// Shared leases in the lock table.

#include "engine/types/shared_lease.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/locks/lock_table.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/locks/lock_table_fixture.h"

namespace cachalot {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;
using Missing = SharedReport::Missing;

// Alice has custody of an anchor, and of "k/a" and "k/b", which are attached.
class SharedLeaseTest : public LockTableTest {
 protected:
  static constexpr uint64_t kOwner = 7;
  static constexpr absl::Duration kTtl = absl::Seconds(4);
  static constexpr char kAnchor[] = "cachalot lease 1 k/";

  SharedLeaseTest() {
    EXPECT_THAT(Share({.attach = {a_, b_}}).missing, IsEmpty());
  }

  FencingToken Take(std::string key, Portable portable = {.holder = kOwner},
                    SessionId session = kAlice, absl::Duration ttl = kTtl) {
    Acquire acquire = WithTtl(Try(session, ++sequence_, std::move(key)), ttl);
    acquire.portable = portable;
    return Apply({acquire}).front().token;
  }
  Renew Renewal(SharedRenewal renewal) {
    if (renewal.number == 0) renewal.number = ++number_;
    Renew renew = Extend(keeper_, ++sequence_, kAnchor, anchor_, kTtl);
    renew.shared.Make() = std::move(renewal);
    return renew;
  }
  SharedReport Share(SharedRenewal renewal = {}) {
    const Reply reply = Apply({Renewal(std::move(renewal))}).at(0);
    EXPECT_EQ(reply.outcome, Outcome::kOk);
    return reply.shared == nullptr ? SharedReport() : *reply.shared;
  }
  void End(std::string key, FencingToken token, bool needs_custody = false) {
    Release release = Free(kAlice, ++sequence_, std::move(key), token);
    release.holder = kOwner;
    release.needs_custody = needs_custody;
    Apply({release});
  }
  void Pass(int seconds) {
    Advance(absl::Seconds(seconds));
    Apply({table_.Due(time_, 100)});
  }

  uint64_t sequence_ = 0;
  uint64_t number_ = 0;
  SessionId keeper_ = kAlice;
  const FencingToken anchor_ = Take(kAnchor);
  const FencingToken a_ = Take("k/a");
  const FencingToken b_ = Take("k/b");
};

TEST_F(SharedLeaseTest, OneRenewalExtendsAllAndTheyEndTogether) {
  Pass(3);
  EXPECT_TRUE(Share().is_renewed);
  Pass(3);
  EXPECT_EQ(Find("k/a").token, a_);
  EXPECT_EQ(Find("k/b").remaining, absl::Seconds(1));
  Apply({Wait(kBob, 1, "k/b")});
  Pass(1);
  EXPECT_EQ(HolderOf("k/b"), kBob);
  EXPECT_EQ(table_.lock_count(), 1);
  EXPECT_EQ(table_.ListLimits(kAlice).front().used, 3) << "the lease is kept";
}

TEST_F(SharedLeaseTest, ARenewalCostsTheSameForAnyNumberOfLocks) {
  Share();
  const size_t for_two = table_.last_work();
  SharedRenewal renewal;
  for (int i = 0; i < 500; ++i)
    renewal.attach.push_back(Take(absl::StrCat("k/", i)));
  EXPECT_EQ(Share(renewal).size, 502);
  Share();
  EXPECT_EQ(table_.last_work(), for_two);
}

TEST_F(SharedLeaseTest, TheAnchorMovesThemAll) {
  Apply({CloseSession{kAlice}});
  Pass(3);
  keeper_ = kBob;
  Take(kAnchor, {.holder = kOwner, .resumes = anchor_}, kBob);
  EXPECT_EQ(Find("k/a").remaining, absl::Seconds(1)) << "a move renews none";
  EXPECT_THAT(Share().missing, IsEmpty());
  EXPECT_EQ(Find("k/a").remaining, kTtl);
  EXPECT_EQ(Find("k/b").holder_name, "bob");
  EXPECT_EQ(HolderOf("k/b"), kBob);
}

TEST_F(SharedLeaseTest, ARevokedLockIsReportedAndNotExtended) {
  EXPECT_THAT(Apply({TakeAway(kBob, 1, "k/a", "it hangs")}),
              Contains(Says(Kind::kWanted, kAlice)));
  Pass(3);
  EXPECT_THAT(Share({.attach = {a_}}).missing,
              ElementsAre(Missing{a_, "it hangs"}));
  Pass(1);
  EXPECT_TRUE(Find("k/a").token.IsNone());
  EXPECT_THAT(Share().missing, ElementsAre(Missing{a_}));
  EXPECT_THAT(Share({.detach = {a_}}).missing, IsEmpty());
}

TEST_F(SharedLeaseTest, WhatIsReleasedOrMovedIsMissing) {
  End("k/a", a_);
  Take("k/b", {.holder = kOwner, .resumes = b_}, kBob, absl::Seconds(1));
  EXPECT_EQ(Find("k/b").remaining, kTtl) << "a move has shortened it";
  Pass(1);
  EXPECT_THAT(Share().missing, ElementsAre(Missing{a_}, Missing{b_}));
  EXPECT_EQ(Find("k/b").remaining, absl::Seconds(3));
}

TEST_F(SharedLeaseTest, ADetachedLockKeepsItsTimeAndGetsNoMore) {
  Pass(1);
  EXPECT_FALSE(Share({.detach = {a_}, .is_partial = true}).is_renewed);
  EXPECT_EQ(Find("k/b").remaining, absl::Seconds(3));
  EXPECT_THAT(Share().missing, IsEmpty());
  EXPECT_EQ(Find("k/a").remaining, absl::Seconds(3));
  EXPECT_EQ(Find("k/b").remaining, kTtl);
}

TEST_F(SharedLeaseTest, AnOvertakenRenewalDetachesNothing) {
  Share();
  EXPECT_FALSE(Share({.number = 1, .detach = {a_}}).is_renewed);
  Pass(1);
  Share();
  EXPECT_EQ(Find("k/a").remaining, kTtl);
}

TEST_F(SharedLeaseTest, ARepeatedAnswerPromisesNothing) {
  const Renew renew = Renewal({});
  Apply({renew});
  EXPECT_EQ(Apply({renew}).at(0).shared, nullptr);
}

TEST_F(SharedLeaseTest, OnlyWhatItMayEndIsAttached) {
  const FencingToken kept = Take("k/kept");
  Apply({Try(kBob, 1, "k/busy")});
  Acquire waiter = Wait(kAlice, ++sequence_, "k/busy");
  waiter.holding = {kept};
  Apply({waiter});
  const std::vector<FencingToken> refused = {
      kept,
      Take("k/another's", {.holder = kOwner + 1}),
      Take("k/not portable", {}),
      Take("k/elsewhere", {.holder = kOwner}, kCarol),
      Take("k/longer", {.holder = kOwner}, kAlice, 2 * kTtl),
      Take("out of scope"),
      anchor_,
      FencingToken(5)};
  EXPECT_EQ(Share({.attach = refused}).missing.size(), refused.size());

  const FencingToken moved = Take("k/moved");
  const Renew late = Renewal({.attach = {moved}});
  Take("k/moved", {.holder = kOwner, .resumes = moved});
  EXPECT_THAT(Apply({late}).at(0).shared->missing, Contains(Missing{moved}));
}

TEST_F(SharedLeaseTest, NothingIsRenewedUnlessAllThatIsMissingCanBeTold) {
  SharedRenewal unknown;
  for (uint64_t i = 1; i <= 2 * SharedRenewal::kAttachMax; ++i) {
    unknown.attach.emplace_back(i);
    if (i % SharedRenewal::kAttachMax == 0) {
      EXPECT_TRUE(Share(std::exchange(unknown, {})).is_renewed);
    }
  }
  End("k/a", a_);
  Pass(1);
  const SharedReport report = Share();
  EXPECT_FALSE(report.is_renewed);
  EXPECT_EQ(report.missing.size(), SharedReport::kMissingMax);
  EXPECT_EQ(Find("k/b").remaining, absl::Seconds(3));
}

TEST_F(SharedLeaseTest, TheHoldersReleaseOfTheAnchorEndsNoLock) {
  End(kAnchor, anchor_);
  Pass(3);
  EXPECT_EQ(Find("k/a").token, a_);
}

TEST_F(SharedLeaseTest, TheAgentsReleaseOfTheAnchorEndsWhatIsAttached) {
  Share({.detach = {b_}});
  End(kAnchor, anchor_, /*needs_custody=*/true);
  EXPECT_TRUE(Find("k/a").token.IsNone());
  EXPECT_EQ(Find("k/b").token, b_);
}

TEST_F(SharedLeaseTest, AnAnchorIsListedOnlyOnRequest) {
  bool more = false;
  EXPECT_THAT(Keys({}, &more), ElementsAre("k/a", "k/b"));
  EXPECT_THAT(Keys({.prefix = absl::StrCat(kAnchorPrefix)}, &more),
              ElementsAre(kAnchor));
}

TEST_F(SharedLeaseTest, AnAnchorIsWatchedOnlyOnRequest) {
  LockHistory history(/*capacity=*/16);
  const LockCommand first = Try(kBob, 1, "first");
  table_.Apply(index_.Next(), time_, {&first, 1}, &history);
  WatchRequest watch = {.is_prefix = true, .from = {{}, history.end()}};
  const LockCommand anchor = Try(kBob, 2, "cachalot lease 2 ");
  table_.Apply(index_.Next().Next(), time_, {&anchor, 1}, &history);
  EXPECT_THAT(history.Read(watch, {}, time_).events, IsEmpty());
  watch.key = absl::StrCat(kAnchorPrefix);
  EXPECT_EQ(history.Read(watch, {}, time_).events.size(), 1);
}

TEST_F(SharedLeaseTest, ASnapshotHasAllOfIt) {
  Apply({TakeAway(kBob, 1, "k/a", "why")});
  const uint64_t fingerprint = table_.Fingerprint();
  table_ = LockTable::Decode(table_.Encode()).value();
  EXPECT_EQ(table_.Fingerprint(), fingerprint);
  Pass(1);
  EXPECT_THAT(Share().missing, ElementsAre(Missing{a_, "why"}));
  EXPECT_EQ(Find("k/b").remaining, kTtl);
}

TEST_F(SharedLeaseTest, ListsWhatIsAttachedPageByPage) {
  Share({.attach = {Take("k/c")}, .detach = {b_}});
  bool more = false;
  EXPECT_THAT(Keys({.limit = 1, .anchor = anchor_}, &more), ElementsAre("k/a"));
  EXPECT_TRUE(more);
  EXPECT_THAT(Keys({.after_token = a_, .anchor = anchor_}, &more),
              ElementsAre("k/c"));
  EXPECT_FALSE(more);
  EXPECT_THAT(Keys({.anchor = a_}, &more), IsEmpty());
}

TEST_F(SharedLeaseTest, OnlyAPortableAnchorHasOne) {
  const char* const other = "cachalot lease 2 k/";
  Take(other, {});
  for (const char* key : {"k/c", "cachalot lease unscoped"}) Take(key);
  for (const char* key : {other, "k/c", "cachalot lease unscoped"}) {
    Renew renew = Renewal({});
    renew.key = key;
    renew.token = Find(key).token;
    EXPECT_EQ(Apply({renew}).at(0).outcome, Outcome::kInvalid) << key;
  }
  EXPECT_EQ(table_.CountAnchors(), 2U);
}

TEST_F(SharedLeaseTest, ADetachedLockIsAttachedAgainOnlyAfterAMove) {
  Share({.detach = {a_}});
  EXPECT_EQ(table_.last_work(), 2U);
  EXPECT_THAT(Share({.attach = {a_}}).missing, ElementsAre(Missing{a_}));
  Take("k/a", {.holder = kOwner, .resumes = a_});
  EXPECT_THAT(Share({.attach = {a_}}).missing, IsEmpty());
}

TEST_F(SharedLeaseTest, ARevocationShortensTheLeaseAndNamesTheAnchor) {
  Revoke revoke = TakeAway(kBob, 1, "k/a", "stuck");
  revoke.ends_within = absl::Seconds(1);
  const std::vector<Reply> replies = Apply({revoke});
  EXPECT_EQ(replies.at(0).lease_remaining, revoke.ends_within);
  EXPECT_EQ(replies.back().kind, Kind::kWanted);
  EXPECT_EQ(replies.back().key, kAnchor);
  EXPECT_EQ(replies.back().token, anchor_);
}

TEST_F(SharedLeaseTest, WhatOneEntryCannotEndWithTheAnchorIsDueAtOnce) {
  Advance(absl::Seconds(1));
  Apply({BeginTerm{.frees_per_entry = 1}});
  End(kAnchor, anchor_, /*needs_custody=*/true);
  EXPECT_EQ(table_.lock_count(), 1U);
  EXPECT_THAT(Apply({table_.Due(time_, 100)}),
              Contains(Says(Kind::kRevoked, kAlice)));
  EXPECT_EQ(table_.lock_count(), 0U);
}

TEST_F(SharedLeaseTest, ARevocationOfAllHoldersDetachesEachOnAFollower) {
  Acquire first = WithTtl(Try(kAlice, ++sequence_, "k/c"), kTtl);
  first.demand.mode = LockMode::kShared;
  first.portable.holder = kOwner;
  Acquire second = first;
  second.sequence = Sequence(++sequence_);
  Apply({first, second});
  EXPECT_THAT(Share({.attach = granted_}).missing, IsEmpty());
  index_ = index_.Next();
  table_.ApplyWithoutReplies(index_, time_,
                             {TakeAway(kBob, 1, "k/c", "stuck")});
  EXPECT_EQ(Share().missing.size(), 2U);
}

TEST_F(SharedLeaseTest, ALeaseThatIsRenewedAfterItsEndExpiresAgain) {
  Share({.detach = {a_}});
  Apply({Extend(kAlice, ++sequence_, kAnchor, anchor_, 10 * kTtl)});
  Advance(kTtl);
  // The detached grant keeps the lease in the table.
  Apply({Expire{.sessions = table_.Due(time_, 100).sessions}});
  EXPECT_TRUE(Share({.attach = {Take("k/c")}}).is_renewed);
  Pass(4);
  EXPECT_TRUE(Find("k/c").token.IsNone());
}

}  // namespace
}  // namespace cachalot
