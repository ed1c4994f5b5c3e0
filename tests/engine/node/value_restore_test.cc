#include "engine/lifecycle/value_restore.h"

#include <string>
#include <utility>

#include "engine/jobs/job_status.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class ValueRestoreTest : public PartTest {
 protected:
  using enum Backup::Use;
  ValueRestoreTest() {
    core_.options.memory.emplace();
    core_.options.keeps_log = true;
    core_.identity.quarantine = absl::Minutes(1);
  }
  void Keep(Backup::Use use, KeptValues values = {{"a", "1"}, {"b", "2"}},
            ClusterId from = kForeign) {
    Boxed<Backup> backup;
    backup.Make() = {{.cluster = from}, std::move(values), use};
    restore_ = ValueRestore(std::move(backup));
  }
  void KeepAnEarlyLog(KeptValues values = {{"a", "1"}, {"b", "2"}}) {
    Boxed<Backup> backup;
    backup.Make() = {
        {.cluster = kForeign, .votes = {.configured_at = LogIndex(1)}},
        std::move(values),
        kSalvaged};
    restore_ = ValueRestore(std::move(backup));
  }
  // Whether a step proposes a part.
  bool Sends() {
    const LogIndex before = core_.consensus.last_index();
    restore_.Fire(core_, metadata_, router_);
    router_.FlushRequests(core_);
    return core_.consensus.last_index() > before;
  }
  StateChange NextSave() {
    StateChange change;
    metadata_.AddTo(core_, change);
    restore_.AddTo(change);
    return change;
  }

  Metadata metadata_{core_};
  RequestRouter router_{now()};
  ValueRestore restore_;
};

TEST_F(ValueRestoreTest, SavesTheValuesOfALogThatIsGivenUp) {
  Lead({}, {.features = kAllFeatures});
  Apply({RestoreValues{.source = 1, .total = 1, .values = {{"a", "1"}}}});
  restore_.KeepOwnValues(core_, metadata_, kSalvaged);
  const StateChange change = NextSave();
  ASSERT_TRUE(change.restore != nullptr);
  EXPECT_EQ(change.restore->values, (KeptValues{{"a", "1"}}));
}

TEST_F(ValueRestoreTest, SendsEachPartOnceUnlessItSeemsLost) {
  core_.options.consensus.portions.entry_bytes = 1;
  Lead({}, {.features = kAllFeatures});
  Keep(kOrdered);
  for (int part = 0; part < 3; ++part) {
    EXPECT_TRUE(Sends());
    EXPECT_FALSE(Sends());
    EXPECT_EQ(restore_.NextDeadline(), now() + absl::Milliseconds(500));
    Pass(absl::Milliseconds(500));
    EXPECT_TRUE(Sends());
    Commit();
  }
  EXPECT_FALSE(Sends());
  const ValuesRestored report = Observed<ValuesRestored>().at(0);
  EXPECT_TRUE(report.written == 2 && report.skipped == 0);
  StateChange without_metadata;
  restore_.AddTo(without_metadata);
  EXPECT_TRUE(NextSave().restore != nullptr) << "an empty one deletes the file";
  metadata_.Save(core_);
  EXPECT_TRUE(NextSave().restore == nullptr);
}

TEST_F(ValueRestoreTest, OnlyOrderedValuesAreSent) {
  Lead({}, {.features = kAllFeatures});
  for (const Backup::Use use : {kSalvaged, kOutdated}) {
    Keep(use);
    Pass(absl::Seconds(10));
    EXPECT_FALSE(Sends());
  }
  Keep(kOrdered);
  core_.phase = Phase::kLeaving;
  EXPECT_FALSE(Sends());
  core_.phase = Phase::kMember;
  EXPECT_TRUE(Sends());
  Commit();
  KeepAnEarlyLog({{"a", "other"}, {"b", "2"}});
  EXPECT_FALSE(Sends());
  EXPECT_EQ(NextSave().orphans.size(), 1);
}

TEST_F(ValueRestoreTest, ANamedLogSendsAllItsPartsWithoutAPause) {
  core_.options.consensus.portions.entry_bytes = 1;
  KeepAnEarlyLog();
  restore_.Offer(core_, {.cluster = kForeign, .is_lost = true});
  restore_.NameSource(core_, metadata_, core_.offered.source);
  EXPECT_EQ(NextSave().restore->use, kOrdered);
  Lead({}, {.features = kAllFeatures});
  for (int part = 0; part < 3; ++part) {
    ASSERT_TRUE(Sends()) << "part " << part;
    Commit();
  }
  EXPECT_EQ(ValuesOf(core_.table()), (KeptValues{{"a", "1"}, {"b", "2"}}));
}

TEST_F(ValueRestoreTest, OnlyPastTicksOfJobsMoveToThePresent) {
  Lead({}, {.features = kAllFeatures});
  Pass(absl::Seconds(9));
  KeptValues values = {{"cron/ancient", "1960-01-01T00:00:00+00:00"},
                       {"cron/future", "2030-01-01T00:00:00+00:00"},
                       {"cron/past", "1970-01-01T00:00:01+00:00"},
                       {"cron/text", "yesterday"},
                       {"other", "1970-01-01T00:00:01+00:00"}};
  Keep(kOrdered, values);
  Sends();
  Commit();
  values[2].second = "1970-01-01T00:00:09.001+00:00";
  EXPECT_EQ(ValuesOf(core_.table()), values);
}

TEST_F(ValueRestoreTest, CancelsATriggerThatMayHaveRun) {
  Lead({}, {.features = kAllFeatures});
  JobStatus status = {.runs = 3, .triggered_at = absl::FromUnixSeconds(1)};
  const KeptValues saved = {{"cron/a#status", status.ToString()},
                            {"other#status", status.ToString()}};
  Keep(kOrdered, saved);
  Sends();
  Commit();
  status.triggered_at.reset();
  EXPECT_EQ(ValuesOf(core_.table()),
            (KeptValues{{"cron/a#status", status.ToString()}, saved[1]}));
  Keep(kSalvaged, saved);
  Sends();
  EXPECT_FALSE(restore_.has_values());
  EXPECT_TRUE(NextSave().orphans.empty()) << "another survivor has no more";
}

TEST_F(ValueRestoreTest, ALeaderClosesTheTableForTheSourceOfAnotherFounder) {
  restore_.NameSource(core_, metadata_, /*source=*/7);
  Lead({}, {.features = kAllFeatures});
  EXPECT_TRUE(restore_.DelaysReads(core_));
  EXPECT_TRUE(Sends());
  Commit();
  Apply({RestoreValues{.source = 1, .total = 1, .values = {{"a", "other"}}}});
  Sends();
  EXPECT_TRUE(restore_.DelaysReads(core_));
  Apply({RestoreValues{.source = 7, .total = 1, .values = {{"a", "named"}}}});
  EXPECT_FALSE(restore_.DelaysReads(core_));
  EXPECT_EQ(ValuesOf(core_.table()), (KeptValues{{"a", "named"}}));
}

TEST_F(ValueRestoreTest, ValuesOfItsOwnClusterAreKeptUntilThatCommits) {
  Join();
  Keep(kSalvaged, {{"a", "1"}}, kCluster);
  OpenOwnSession();
  core_.served_by = kOther;
  Sends();
  EXPECT_TRUE(restore_.has_values());
  Pass(absl::Seconds(10));
  Sends();
  EXPECT_FALSE(restore_.has_values());
  EXPECT_TRUE(NextSave().orphans.empty());
}

TEST_F(ValueRestoreTest, AnOldCopyThatHasServedAloneIsLeftToTheOperator) {
  restore_.KeepOwnValues(core_, metadata_, kOrdered);
  Lead({}, {.features = kAllFeatures});
  restore_.KeepOwnValues(core_, metadata_, kSalvaged);
  EXPECT_TRUE(metadata_.is_saved()) << "there was nothing to keep";
  Apply({RestoreValues{.source = 1, .total = 1, .values = {{"a", "1"}}}});
  restore_.KeepOwnValues(core_, metadata_, kOutdated);
  EXPECT_EQ(NextSave().orphans.size(), 1);
  core_.options.keeps_log = false;
  restore_.KeepOwnValues(core_, metadata_, kSalvaged);
  EXPECT_FALSE(restore_.has_values());
  restore_.KeepOwnValues(core_, metadata_, kOrdered);
  EXPECT_TRUE(restore_.has_values());
}

TEST_F(ValueRestoreTest, SendsNothingWithoutALeader) {
  Follow({2}, {.features = kAllFeatures});
  LoseLeader();
  Keep(kOrdered);
  Sends();
  EXPECT_EQ(restore_.NextDeadline(), kNever);
}

TEST_F(ValueRestoreTest, AnOrderMakesOutdatedValuesASourceAgain) {
  Keep(kOutdated);
  restore_.KeepOwnValues(core_, metadata_, kOrdered);
  Join();
  EXPECT_TRUE(restore_.Offers(core_));
}

TEST_F(ValueRestoreTest, ALaterLogWithoutValuesMakesThePendingOnesOrphans) {
  Lead();
  Boxed<Backup> earlier;
  earlier.Make() = {
      {.cluster = kCluster, .votes = {.configured_at = LogIndex(1)}},
      {{"a", "1"}},
      kSalvaged};
  restore_ = ValueRestore(earlier);
  restore_.KeepOwnValues(core_, metadata_, kOutdated);
  EXPECT_FALSE(restore_.has_values());
  EXPECT_EQ(NextSave().orphans.size(), 1);
}

TEST_F(ValueRestoreTest, GivingUpTheLogCancelsTheRetryOfAPart) {
  Lead({}, {.features = kAllFeatures});
  Keep(kOrdered);
  ASSERT_TRUE(Sends());
  restore_.KeepOwnValues(core_, metadata_, kSalvaged);
  EXPECT_EQ(restore_.NextDeadline(), kNever);
}

// The cluster has opened, and has committed the values of a backup.
class RestoredValuesTest : public ValueRestoreTest {
 protected:
  RestoredValuesTest() {
    core_.identity.quarantine = absl::ZeroDuration();
    Lead({}, {.features = kAllFeatures});
    Keep(kOrdered);
    Sends();
    Commit();
  }

  void CatchUp() {
    OpenSessionOf(kSelf, absl::Seconds(10));
    Commit();
  }
  void ChangeAValue() {
    const SessionId session = {kOther, 1};
    OpenSessionOf(kOther, absl::Seconds(10));
    Apply({Acquire{.session = session,
                   .sequence = Sequence(1),
                   .key = "a",
                   .ttl = absl::Seconds(10)}});
    Apply({SetValue{.session = session,
                    .sequence = Sequence(2),
                    .key = "a",
                    .token = core_.table().last_token(),
                    .value = SharedBytes(std::string("new")),
                    .stays = true}});
    ASSERT_EQ(ValuesOf(core_.table()).at(0).second, "new");
  }
};

TEST_F(RestoredValuesTest, AChangeByAClientLeavesNoOrphan) {
  ChangeAValue();
  Sends();
  EXPECT_FALSE(restore_.has_values());
  EXPECT_TRUE(NextSave().orphans.empty());
}

TEST_F(RestoredValuesTest, ASecondRestoreSucceedsIfNothingHasChanged) {
  Keep(kOrdered);
  Sends();
  EXPECT_TRUE(restore_.has_values()) << "its table may lack a change";
  CatchUp();
  Sends();
  EXPECT_EQ(Observed<ValuesRestored>().at(0).written, 2);
}

TEST_F(RestoredValuesTest, ASecondRestoreAfterAChangeIsLeftToTheOperator) {
  ChangeAValue();
  CatchUp();
  Keep(kOrdered);
  Sends();
  EXPECT_TRUE(Observed<ValuesRestored>().empty());
  EXPECT_EQ(NextSave().orphans.size(), 1);
}

TEST_F(RestoredValuesTest, ABackupOfTheRunningClusterIsLeftToTheOperator) {
  CatchUp();
  Keep(kOrdered, {{"a", "earlier"}}, kCluster);
  Sends();
  EXPECT_EQ(NextSave().orphans.size(), 1);
}

}  // namespace
}  // namespace cachalot
