#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/lifecycle/token_clock.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

constexpr uint64_t kHourOfTokens = 3'600'000'000'000;

class SuccessorTest : public DurableClusterTest {
 protected:
  void KillAll() {
    for (const int node : {1, 2, 3}) cluster_.Kill(node);
    cluster_.Run(absl::Seconds(2));
  }
  Backup SaveBackup(int node) {
    return {cluster_.node(node).MemoryForBackup(),
            cluster_.node(node).CollectValues()};
  }
  void Restore(const Backup& backup) {
    KillAll();
    cluster_.PendingValuesOf(1).Make() = backup;
    StartWith(1, {.memory = backup.memory});
  }
  void Recover(int node) {
    ASSERT_TRUE(cluster_.RunUntil([&] {
      return cluster_.node(node).FindRecovery() == Recovery::kPossible;
    }));
    cluster_.Deliver(node, RecoveryOrdered());
  }
  // The node has a state directory, so it needs no order to bootstrap.
  void KeepNoLog(int node) {
    edits_[node] = [](NodeOptions& options) { options.keeps_log = false; };
  }
  // Only node 3 is left, with its disk.
  void LoseTheQuorum() {
    KillAll();
    Restart(3);
  }
  // Returns the end of its validity.
  FastInstant TakePortable(int node) {
    AcquireRequest request = Try("k", absl::Hours(1));
    request.portable = {.holder = 7, .attempt = 1};
    const Answer grant = cluster_.Ask(node, request);
    EXPECT_TRUE(grant.is_portable);
    const Client& client = cluster_.node(node).client();
    return PromiseEnd(grant.lease_end, client.session_belief_end(),
                      LimitValidity(cluster_.node(node).options().lease,
                                    client.validity_max()));
  }
  void ExpectNoGrantBefore(int node, FastInstant valid_until) {
    Take(node, "k");
    EXPECT_GE(cluster_.NowAt().fast, valid_until);
  }
  void ExpectHigherToken(int node) {
    const FencingToken token = Take(node, "k").token;
    EXPECT_GT(token, last_);
    last_ = token;
  }
  // Node 1 has written the first of 50 values, and then stops.
  void RestoreHalf() {
    StartMembers(1);
    for (int i = 10; i < 60; ++i) Store(1, absl::StrCat(i), "value");
    edits_[1] = [](NodeOptions& options) {
      options.consensus.portions.entry_bytes = 1;
    };
    Restore(SaveBackup(1));
    ASSERT_TRUE(cluster_.RunUntil(
        [&] { return cluster_.node(1).table().restore().taken > 3; }));
    ASSERT_LT(cluster_.node(1).table().restore().taken, 50u);
  }

  FencingToken last_;
};

TEST_F(SuccessorTest, TokensRiseThroughRecoveryRestoresAndAnEmptyStart) {
  StartMembers(3);
  const Backup backup = SaveBackup(1);
  ExpectHigherToken(1);
  LoseTheQuorum();
  Recover(3);
  ExpectHigherToken(3);
  for (int round = 0; round < 2; ++round) {
    Restore(backup);
    ExpectHigherToken(1);
  }
  KillAll();
  StartEmpty(1);
  const absl::Duration began = cluster_.now();
  ExpectHigherToken(1);
  EXPECT_LT(cluster_.now() - began, absl::Seconds(3)) << "no quarantine";
}

TEST_F(SuccessorTest, AGrantUsesAMicrosecondOfTheClock) {
  StartMembers(1);
  const FencingToken first = Take(1, "a").token;
  EXPECT_EQ(Take(1, "b").token.number() - first.number(), 1024u);
}

TEST_F(SuccessorTest, ABackupCoversAClockThatWasSetBack) {
  StartMembers(1);
  const Backup backup = SaveBackup(1);
  ExpectHigherToken(1);
  wall_error_ = -absl::Hours(24);
  for (int round = 0; round < 2; ++round) {
    Restore(backup);
    ExpectHigherToken(1);
  }
}

TEST_F(SuccessorTest, AClockThatIsCorrectedAfterTheStartCounts) {
  StartMembers(1);
  ExpectHigherToken(1);
  wall_error_ = -absl::Hours(24);
  StartEmpty(1);
  const int64_t wall = absl::ToUnixNanos(WallTime());
  ASSERT_FALSE(cluster_.node(1).KnowsWallClock(cluster_.NowAt(), wall));
  cluster_.Deliver(1, WallClockRead{wall});
  ExpectHigherToken(1);
}

TEST_F(SuccessorTest, RaisedTokensRiseThroughRecoveryAndRestores) {
  StartMembers(3);
  last_ = FencingToken(Take(1, "k").token.number() + 5 * kHourOfTokens);
  ASSERT_EQ(cluster_.Ask(2, RaiseTokensRequest{last_}).outcome, Outcome::kOk);
  const Backup backup = SaveBackup(2);
  ExpectHigherToken(1);
  LoseTheQuorum();
  Recover(3);
  ExpectHigherToken(3);
  for (int round = 0; round < 2; ++round) {
    Restore(backup);
    ExpectHigherToken(1);
  }
  EXPECT_LE(cluster_.node(1).memory().token_lead, 5 * kHourOfTokens);
}

TEST_F(SuccessorTest, ABackupOfAMemberThatJoinedAfterARaiseCoversARecovery) {
  StartMembers(1);
  last_ = FencingToken(Take(1, "k").token.number() + 5 * kHourOfTokens);
  ASSERT_EQ(cluster_.Ask(1, RaiseTokensRequest{last_}).outcome, Outcome::kOk);
  cluster_.Run(absl::Minutes(5));
  for (const int node : {2, 3}) StartEmpty(node);
  ASSERT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  const Backup backup = SaveBackup(2);
  for (const int node : {2, 3}) cluster_.Kill(node);
  Recover(1);
  ExpectHigherToken(1);
  Restore(backup);
  ExpectHigherToken(1);
}

TEST_F(SuccessorTest, MembersDoNotKeepEachOthersLeadAlive) {
  StartMembers(3);
  const FencingToken floor(Take(1, "k").token.number() + kHourOfTokens / 60);
  ASSERT_EQ(cluster_.Ask(1, RaiseTokensRequest{floor}).outcome, Outcome::kOk);
  cluster_.Run(absl::Seconds(5));
  ASSERT_GT(cluster_.node(3).memory().token_lead, 0u);
  cluster_.Kill(3);
  cluster_.Run(absl::Minutes(2));
  Restart(3);
  // Its session takes the tokens to the clock, which must pass them again.
  cluster_.Run(limits::ValidityMax() + absl::Seconds(5));
  EXPECT_FALSE(cluster_.RunUntil(
      [&] { return cluster_.node(1).memory().token_lead > 0; }));
  EXPECT_EQ(cluster_.node(3).memory().token_lead, 0u);
}

TEST_F(SuccessorTest, TokensCanBeRaisedAtAnyMemberUpToALimit) {
  StartMembers(2);
  last_ = FencingToken(Take(1, "k").token.number() + kHourOfTokens);
  EXPECT_EQ(cluster_.Ask(2, RaiseTokensRequest{last_}).outcome, Outcome::kOk);
  ExpectHigherToken(1);
  EXPECT_EQ(
      cluster_.Ask(2, RaiseTokensRequest{FencingToken(FencingToken::kMax)})
          .outcome,
      Outcome::kInvalid);
}

TEST(TokenClockTest, ALeadEndsWhenTheClockHasPassedTheCurrentToken) {
  const TokenClock clock = {.wall = 9 * kHourOfTokens, .lead = kHourOfTokens};
  const FencingToken passed(8 * kHourOfTokens);
  EXPECT_EQ(clock.LeadAfterHearing(passed, /*is_current=*/false), clock.lead);
  EXPECT_EQ(clock.LeadAfterHearing(passed, /*is_current=*/true), 0u);
}

TEST_F(SuccessorTest, ALaggingSurvivorCoversPromisesThatItNeverSaw) {
  StartMembers(3);
  cluster_.Kill(3);
  edits_[2] = [](NodeOptions& options) {
    options.lease.session_ttl = options.lease.promise_max = absl::Hours(1);
  };
  Restart(2);
  Take(2, "other");
  const FastInstant valid_until = TakePortable(2);
  ASSERT_GT(valid_until, cluster_.NowAt().fast + absl::Seconds(50));
  LoseTheQuorum();
  Recover(3);
  ExpectNoGrantBefore(3, valid_until);
}

TEST_F(SuccessorTest, ABackupOfAnOldReleaseCoversLaterPromises) {
  StartMembers(1);
  Backup backup = SaveBackup(1);
  backup.memory.session_ttl_max = absl::Seconds(10);
  const FastInstant valid_until = TakePortable(1);
  Restore(backup);
  ExpectNoGrantBefore(1, valid_until);
}

TEST_F(SuccessorTest, AProofOfTheLossCarriesTheQuarantine) {
  for (const int node : {1, 2, 3}) KeepNoLog(node);
  StartMembers(3);
  cluster_.Kill(1);
  Take(2, "other");
  const FastInstant valid_until = TakePortable(2);
  KillAll();
  for (const int node : {1, 2})
    StartWith(node, {.memory = cluster_.DiskOf(node).memory});
  ExpectNoGrantBefore(1, valid_until);
}

TEST_F(SuccessorTest, AFounderWithoutAMemoryLimitsWhatOthersPromise) {
  edits_[1] = [](NodeOptions& options) {
    options.memory.reset();
    options.keeps_log = false;
  };
  StartMembers(2);
  const FastInstant valid_until = TakePortable(2);
  KillAll();
  StartEmpty(1);
  ExpectNoGrantBefore(1, valid_until);
}

TEST_F(SuccessorTest, FoundersWithEmptyDirectoriesWaitIfOneHearsASurvivor) {
  for (const int node : {1, 2, 3}) {
    edits_[node] = [](NodeOptions& options) {
      options.is_own_seed = false;
      options.founders = {"n1", "n2", "n3"};
      options.keeps_log = false;
      options.consensus.voters_max = 3;
      options.seeds = {TestCluster::AddressOf(1), TestCluster::AddressOf(2),
                       TestCluster::AddressOf(3)};
      std::erase(options.seeds, options.address);
    };
  }
  KeepNoLog(4);
  StartMembers(4);
  const FastInstant valid_until = TakePortable(4);
  KillAll();
  cluster_.Run(absl::Seconds(10));
  StartEmpty(2);
  cluster_.Run(absl::Seconds(2));
  cluster_.CutOff(4);
  StartEmpty(1);
  StartEmpty(3);
  ExpectNoGrantBefore(1, valid_until);
}

TEST_F(SuccessorTest, AFounderWithAnEmptyDirectoryWaitsForARestartedSurvivor) {
  StartMembers(3);
  const FastInstant valid_until = TakePortable(3);
  LoseTheQuorum();
  KeepNoLog(1);
  StartEmpty(1);
  ExpectNoGrantBefore(1, valid_until);
}

TEST_F(SuccessorTest, AnAdministratorEndsTheQuarantineAfterTheValuesAreBack) {
  StartMembers(1);
  Store(1, "kept", "stored");
  Restore(SaveBackup(1));
  const absl::Duration began = cluster_.now();
  const RequestId read = cluster_.Submit(1, GetRequest{"kept"});
  EXPECT_EQ(cluster_.Ask(1, EndQuarantineRequest()).outcome, Outcome::kOk);
  EXPECT_EQ(ValueOf(1, "kept"), "stored");
  EXPECT_LT(cluster_.now() - began, absl::Seconds(5));
  cluster_.Run(absl::Seconds(2));
  EXPECT_EQ(cluster_.AnswerTo(read).value_or(Answer()).values.size(), 1u);
}

TEST_F(SuccessorTest, RecoveryKeepsTheValuesOfTheWholeLogThroughACrash) {
  StartMembers(3);
  Store(1, "kept", "stored");
  Store(1, "erased", "stored");
  Store(1, "erased", "");
  cluster_.Run(absl::Seconds(1));
  LoseTheQuorum();
  Recover(3);
  Restart(3);
  Recover(3);
  EXPECT_EQ(ValueOf(3, "kept"), "stored");
  EXPECT_EQ(ValueOf(3, "erased"), "");
  EXPECT_EQ(cluster_.PendingValuesOf(3), nullptr);
}

TEST_F(SuccessorTest, RecoveryKeepsTheValuesThroughACrashAfterItsFirstSave) {
  StartMembers(3);
  Store(1, "kept", "stored");
  cluster_.Run(absl::Seconds(1));
  LoseTheQuorum();
  Recover(3);
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return cluster_.PendingValuesOf(3) != nullptr; }));
  Restart(3);
  Recover(3);
  EXPECT_EQ(ValueOf(3, "kept"), "stored");
}

TEST_F(SuccessorTest, ALateMemberBringsNoErasedValueBack) {
  StartMembers(1);
  Store(1, "item", "work");
  const Backup backup = SaveBackup(1);
  Restore(backup);
  Store(1, "item", "");
  cluster_.PendingValuesOf(2).Make() = backup;
  StartEmpty(2);
  cluster_.Run(absl::Seconds(10));
  EXPECT_FALSE(cluster_.node(2).is_restoring());
  EXPECT_EQ(ValueOf(2, "item"), "");
}

TEST_F(SuccessorTest, ARestoreGoesOnAfterARestart) {
  RestoreHalf();
  Restart(1);
  EXPECT_EQ(SaveBackup(1).values.size(), 50u);
  EXPECT_EQ(ValueOf(1, "59"), "value");
  EXPECT_EQ(cluster_.node(1).table().restore().skipped, 0u);
}

TEST_F(SuccessorTest, ACronRecordMovesToTheTimeOfTheRestore) {
  const std::string record = "2027-01-15T08:00:00.000123456+00:00";
  StartMembers(1);
  Store(1, "cron/job", record);
  Store(1, "other", record);
  Store(1, "cron/text", "no time");
  Restore(SaveBackup(1));
  const absl::Time restored = WallTime();
  absl::Time tick;
  ASSERT_TRUE(absl::ParseTime(absl::RFC3339_full, ValueOf(1, "cron/job"), &tick,
                              nullptr));
  EXPECT_GE(tick, restored);
  EXPECT_LT(tick, restored + absl::Seconds(5));
  EXPECT_EQ(absl::ToUnixNanos(tick) % 1'000'000, 123456) << "the schedule";
  EXPECT_EQ(ValueOf(1, "other"), record);
  EXPECT_EQ(ValueOf(1, "cron/text"), "no time");
}

TEST_F(SuccessorTest, AFounderRefusesToRecoverAClusterThatIsJustStarting) {
  for (const int node : {1, 2, 3}) {
    edits_[node] = [](NodeOptions& options) {
      options.founders = {"n1", "n2", "n3"};
    };
    StartEmpty(node);
  }
  EXPECT_FALSE(cluster_.RunUntil(
      [&] { return cluster_.node(3).FindRecovery() == Recovery::kPossible; }));
}

TEST_F(SuccessorTest, TheTableStaysClosedWhileValuesAreMissing) {
  RestoreHalf();
  LockTable table = cluster_.node(1).table();
  const OpenSession open = {.session = {.node = {1, 1}, .number = 1},
                            .ttl = absl::Seconds(10),
                            .ends_quarantine = true};
  table.Apply(table.applied().Next(), table.time(), {open});
  EXPECT_EQ(table.session_count(), 0u);
  table.Apply(table.applied().Next(), table.time() + absl::Minutes(1), {open});
  EXPECT_EQ(table.session_count(), 1u) << "their source may be gone";
}

}  // namespace
}  // namespace cachalot
