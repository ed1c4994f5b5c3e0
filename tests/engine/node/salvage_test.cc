#include "engine/lifecycle/salvage.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class SalvageTest : public DurableClusterTest {
 protected:
  // The node bootstraps a cluster, and does not know of any other.
  void StartAlone(int node) {
    edits_[node] = [](NodeOptions& options) {
      options.is_own_seed = true;
      options.seeds.clear();
    };
    StartEmpty(node);
    edits_.erase(node);
    cluster_.Run(absl::Seconds(3));
  }
  void Leave(int node) {
    cluster_.Deliver(node, LeaveRequested());
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(node); }));
  }
  // The other members have the last write, and have seen the loss.
  void Lose(const std::vector<int>& nodes) {
    cluster_.Run(absl::Seconds(1));
    for (const int node : nodes) cluster_.Kill(node);
    cluster_.Run(absl::Seconds(12));
  }
  ClusterId ClusterOf(int node) {
    return cluster_.node(node).identity().cluster;
  }
  // "key=value", once the node has settled its values.
  std::vector<std::string> OrphansOf(int node) {
    cluster_.Run(absl::Seconds(20));
    EXPECT_EQ(cluster_.PendingValuesOf(node), nullptr);
    std::vector<std::string> orphans;
    for (const Backup& file : cluster_.OrphansOf(node)) {
      for (const KeptValue& kept : file.values)
        orphans.push_back(kept.first + "=" + kept.second);
    }
    return orphans;
  }
};

TEST_F(SalvageTest, ANewcomerJoinsWhateverItsIdAndKeepsItsValuesInAFile) {
  on_split_ = OnSplit::kMerge;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    cluster_ = TestCluster(seed);
    StartMembers(seed <= 4 ? 1 : 2);
    Store(1, "k", "ours");
    const ClusterId working = ClusterOf(1);
    StartAlone(4);
    Store(4, "foreign", "theirs");
    Restart(4);
    EXPECT_THAT(OrphansOf(4), ElementsAre("foreign=theirs"));
    EXPECT_EQ(ClusterOf(4), working);
    EXPECT_EQ(ValueOf(4, "k"), "ours");
    EXPECT_EQ(ValueOf(4, "foreign"), "");
  }
}

TEST_F(SalvageTest, TwoMembersOutrankANewcomerThatHasRunLonger) {
  on_split_ = OnSplit::kMerge;
  StartAlone(4);
  Store(4, "foreign", "theirs");
  cluster_.Run(absl::Minutes(5));
  StartMembers(2);
  Store(1, "k", "ours");
  Lose({1, 2});
  Restart(1);
  Restart(4);
  EXPECT_THAT(OrphansOf(4), ElementsAre("foreign=theirs"));
}

TEST_F(SalvageTest, AVoterWaitsForItsQuorumBesideANewcomerUntilItIsRecovered) {
  StartMembers(3);
  Store(1, "k", "ours");
  const ClusterId own = ClusterOf(1);
  Lose({2, 3});
  StartAlone(4);
  Restart(4);
  cluster_.Run(absl::Minutes(1));
  ASSERT_EQ(ClusterOf(1), own);
  EXPECT_EQ(cluster_.node(1).Diagnose().newcomer, TestCluster::AddressOf(4));
  cluster_.Deliver(1, RecoveryOrdered());
  EXPECT_THAT(OrphansOf(1), IsEmpty());
  EXPECT_EQ(ValueOf(4, "k"), "ours");
}

TEST_F(SalvageTest, ABackupOnOneMachineDoesNotEndAClusterThatCanResume) {
  for (const int node : {1, 2, 3}) {
    edits_[node] = [](NodeOptions& options) {
      options.founders = {"n1", "n2", "n3"};
    };
  }
  for (const bool is_declared : {false, true}) {
    cluster_ = TestCluster();
    StartMembers(3);
    Store(1, "k", "new");
    const ClusterId own = ClusterOf(1);
    Lose({1, 2, 3});
    Memory restored = {.cluster = own, .is_lost = true};
    if (is_declared) restored.DeclareLost();
    StartWith(3, {.memory = restored});
    Restart(1);
    cluster_.Run(absl::Minutes(1));
    Restart(2);
    EXPECT_EQ(ValueOf(1, "k"), "new");
    EXPECT_EQ(ClusterOf(1) != own, is_declared);
  }
}

class StaleSurvivorTest : public SalvageTest {
 protected:
  // Of five founders, 1 and 2 survive. `stale` has missed the last write.
  void LoseMostAfter(const std::string& last_write, int stale) {
    cluster_ = TestCluster();
    for (int node = 1; node <= 5; ++node) {
      edits_[node] = [](NodeOptions& options) {
        options.is_own_seed = false;
        options.founders = {"n1", "n2", "n3", "n4", "n5"};
        options.on_majority_loss = OnMajorityLoss::kRecover;
      };
    }
    StartMembers(5);
    Store(3, "k", "old");
    Lose({stale});
    Store(3, "k", last_write);
    Lose({3, 4, 5});
    Restart(stale);
  }
};

TEST_F(StaleSurvivorTest, FoundersThatRecoverTakeTheValuesOfTheLatestLog) {
  for (const std::string last_write : {"new", ""}) {
    for (const int stale : {1, 2}) {
      LoseMostAfter(last_write, stale);
      StartEmpty(3);
      cluster_.Run(absl::Minutes(3));
      EXPECT_EQ(ValueOf(1, "k"), last_write) << stale;
      EXPECT_THAT(OrphansOf(stale), ElementsAre("k=old"));
    }
  }
}

TEST_F(StaleSurvivorTest, AForcedBootstrapWithoutValuesKeepsOthersOut) {
  LoseMostAfter("", /*stale=*/2);
  cluster_.Run(absl::Seconds(6));
  edits_[1] = [](NodeOptions& options) { options.force_bootstrap = true; };
  Restart(1);
  EXPECT_EQ(ValueOf(1, "k"), "");
  EXPECT_THAT(OrphansOf(2), ElementsAre("k=old"));
  EXPECT_THAT(OrphansOf(1), IsEmpty());
}

TEST_F(SalvageTest, FoundersThatRecoverPreferTheValuesOfALaterCluster) {
  for (const std::string last_write : {"new", ""}) {
    for (const int stale : {2, 3}) {
      const int current = 5 - stale;
      cluster_ = TestCluster();
      for (const int node : {1, 2, 3}) {
        edits_[node] = [](NodeOptions& options) {
          options.is_own_seed = false;
          options.founders = {"n1", "n2", "n3"};
          options.on_majority_loss = OnMajorityLoss::kRecover;
          options.seeds = {TestCluster::AddressOf(1), TestCluster::AddressOf(2),
                           TestCluster::AddressOf(3)};
          std::erase(options.seeds, options.address);
        };
      }
      StartMembers(3);
      Store(1, "k", "old");
      Lose({2, 3});
      cluster_.Deliver(1, RecoveryOrdered());
      Restart(current);
      Store(1, "k", last_write);
      Lose({1});
      // The stale founder gives up its log before it hears of the successor.
      cluster_.CutOff(current);
      StartEmpty(1);
      // Its tokens were ahead of the clock, so they do not show its age.
      SavedState disk = cluster_.DiskOf(stale);
      disk.memory->tokens_seen = FencingToken(uint64_t{1} << 61);
      StartWith(stale, disk);
      ASSERT_TRUE(cluster_.RunUntil([&] { return ClusterOf(stale).IsNone(); },
                                    absl::Minutes(2)));
      cluster_.Kill(1);
      cluster_.Reconnect(current);
      cluster_.Run(absl::Minutes(4));
      EXPECT_EQ(ValueOf(current, "k"), last_write) << stale;
      EXPECT_THAT(OrphansOf(stale), ElementsAre("k=old"));
    }
  }
}

TEST_F(SalvageTest, OnlyASurvivorWithOtherValuesThanTheRecoveredOneKeepsAFile) {
  for (const bool is_ahead : {false, true}) {
    cluster_ = TestCluster();
    StartMembers(5);
    Store(1, "cron/job", "2027-01-15T08:00:00+00:00");
    cluster_.Run(absl::Seconds(1));
    cluster_.Kill(4);
    if (is_ahead) Store(1, "later", "write");
    Lose({1, 2, 3});
    cluster_.CutOff(4);
    Restart(4);
    cluster_.Run(absl::Seconds(12));
    cluster_.Deliver(4, RecoveryOrdered());
    cluster_.Reconnect(4);
    EXPECT_EQ(ValueOf(4, "later"), "");
    EXPECT_EQ(OrphansOf(5).size(), is_ahead ? 2U : 0U);
  }
}

TEST_F(SalvageTest, AForcedBootstrapKeepsTheValues) {
  StartMembers(1);
  Store(1, "k", "ours");
  edits_[1] = [](NodeOptions& options) { options.force_bootstrap = true; };
  Restart(1);
  EXPECT_EQ(ValueOf(1, "k"), "ours");
}

TEST_F(SalvageTest, TheLastMemberToLeaveKeepsTheValuesInAFile) {
  StartMembers(1);
  Store(1, "k", "ours");
  Leave(1);
  Restart(1);
  EXPECT_THAT(OrphansOf(1), ElementsAre("k=ours"));
}

TEST_F(SalvageTest, AMemberThatRejoinsItsClusterKeepsNoFile) {
  StartMembers(3);
  Store(1, "k", "old");
  cluster_.Run(absl::Seconds(1));
  const SavedState copy = cluster_.DiskOf(2);
  Store(1, "k", "newer");
  cluster_.Run(absl::Seconds(1));
  StartWith(2, copy);
  EXPECT_THAT(OrphansOf(2), IsEmpty());
  Leave(3);
  Store(1, "k", "newest");
  Restart(3);
  EXPECT_THAT(OrphansOf(3), IsEmpty());
}

TEST_F(SalvageTest, AnOldCopyThatHasTakenWritesKeepsThemInAFile) {
  StartMembers(1);
  const SavedState copy = cluster_.DiskOf(1);
  for (const int node : {2, 3}) StartEmpty(node);
  cluster_.Run(absl::Seconds(15));
  cluster_.CutOff(1);
  StartWith(1, copy);
  Store(1, "k", "diverged");
  cluster_.Reconnect(1);
  EXPECT_THAT(OrphansOf(1), ElementsAre("k=diverged"));
}

TEST_F(SalvageTest, AMemberThatLeftLongAgoIsNoSourceForASuccessor) {
  StartMembers(3);
  Store(1, "item", "work");
  Leave(3);
  Store(1, "item", "");
  Lose({1, 2});
  edits_[1] = [](NodeOptions& options) { options.force_bootstrap = true; };
  Restart(1);
  Restart(3);
  EXPECT_EQ(ValueOf(1, "item"), "");
  EXPECT_THAT(OrphansOf(3), ElementsAre("item=work"));
}

TEST_F(SalvageTest, APartThatArrivesAfterTheQuarantineHasNoEffect) {
  StartMembers(1);
  LockTable table = cluster_.node(1).table();
  RestoreValues part = {.source = 1,
                        .total = 1,
                        .values = {{"k", "erased"}},
                        .needs_quarantine = true};
  table.Apply(table.applied().Next(), table.time(), {part});
  EXPECT_THAT(ValuesOf(table), IsEmpty());
  part.needs_quarantine = false;
  table.Apply(table.applied().Next(), table.time(), {part});
  EXPECT_EQ(ValuesOf(table).size(), 1U);
}

TEST_F(SalvageTest, ASecondLogReplacesNoPendingValue) {
  StartMembers(1);
  Store(1, "second", "value");
  for (const ClusterId origin : {ClusterOf(1), ClusterId{7, 7}}) {
    Salvage salvage;
    salvage.pending.Make() = {{.cluster = origin}, {{"first", "value"}}};
    salvage.TakeLog(cluster_.node(1).table(), Term(1),
                    {.cluster = ClusterOf(1)}, Backup::Use::kSalvaged);
    ASSERT_EQ(salvage.orphans.size(), 1U);
    EXPECT_THAT((std::vector{salvage.pending->values.at(0).first,
                             salvage.orphans[0].values.at(0).first}),
                testing::UnorderedElementsAre("first", "second"));
  }
}

TEST_F(SalvageTest, OfTwoLogsOfOneClusterTheLaterOneStaysPending) {
  StartMembers(1);
  Store(1, "k", "earlier");
  const LockTable earlier = cluster_.node(1).table();
  Store(1, "k", "later");
  const LockTable later = cluster_.node(1).table();
  const auto choose = [&](const LockTable& first, Term first_term,
                          const LockTable& second, Term second_term) {
    const Memory memory = {.cluster = ClusterOf(1)};
    Salvage salvage;
    salvage.TakeLog(first, first_term, memory, Backup::Use::kSalvaged);
    salvage.TakeLog(second, second_term, memory, Backup::Use::kOrdered);
    EXPECT_EQ(salvage.orphans.size(), 1U);
    return salvage.pending->values.at(0).second;
  };
  EXPECT_EQ(choose(earlier, Term(1), later, Term(1)), "later");
  EXPECT_EQ(choose(later, Term(1), earlier, Term(1)), "later");
  // A later leader has overwritten the end of the longer log.
  EXPECT_EQ(choose(later, Term(1), earlier, Term(2)), "earlier");
}

}  // namespace
}  // namespace cachalot
