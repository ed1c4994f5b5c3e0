#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

// What may end a cluster with stored values, and what may not.
class ContinuityTest : public DurableClusterTest {
 protected:
  using Disks = std::map<int, SavedState>;

  ClusterId ClusterOf(int node) {
    return cluster_.node(node).identity().cluster;
  }
  Disks CopyDisks(const std::vector<int>& nodes) {
    Disks disks;
    for (const int node : nodes) disks[node] = cluster_.DiskOf(node);
    return disks;
  }
  void Lose(const std::vector<int>& nodes) {
    cluster_.Run(absl::Seconds(1));
    for (const int node : nodes) cluster_.Kill(node);
    cluster_.Run(absl::Seconds(12));
  }
  // These nodes reach only each other. An empty side heals the network.
  void Isolate(const std::set<int>& side) {
    cluster_.filter = [side](int from, const Address& to, const std::string&) {
      return side.contains(from) == side.contains(to.ip[15]);
    };
  }
  // Node 4 bootstraps a second cluster of `count` members behind a firewall.
  void StartSecondCluster(int count) {
    Isolate({4, 5, 6});
    for (int node = 4; node < 4 + count; ++node) {
      edits_[node] = [node](NodeOptions& options) {
        options.bootstrap = node == 4;
        if (node != 4) options.seeds = {TestCluster::AddressOf(4)};
      };
      StartEmpty(node);
    }
    cluster_.Run(absl::Seconds(15));
  }
  void Recover(int node) {
    ASSERT_TRUE(cluster_.RunUntil([&] {
      return cluster_.node(node).FindRecovery() == Recovery::kPossible;
    }));
    cluster_.Deliver(node, RecoveryOrdered());
    cluster_.Run(absl::Seconds(5));
  }
};

TEST_F(ContinuityTest, TokensRiseAfterAStartWithoutTheDirectories) {
  StartMembers(3);
  Lose({1, 2, 3});
  const Disks disks = CopyDisks({1, 2, 3});
  StartMembers(3);
  const FencingToken before = Take(1, "k").token;
  Lose({1, 2, 3});
  for (const auto& [node, disk] : disks) StartWith(node, disk);
  EXPECT_GT(Take(1, "k").token, before);
}

TEST_F(ContinuityTest, TokensRiseAfterOneMemberHasRunAlone) {
  StartMembers(3);
  Lose({1});
  const SavedState disk = cluster_.DiskOf(1);
  Isolate({1});
  StartEmpty(1);
  const FencingToken before = Take(1, "k").token;
  Lose({1});
  Isolate({});
  StartWith(1, disk);
  EXPECT_GT(Take(1, "k").token, before);
}

TEST_F(ContinuityTest, AQuorumOfClonesEndsNoOriginal) {
  StartMembers(3);
  const Disks disks = CopyDisks({1, 2, 3});
  Store(1, "k", "new");
  Isolate({4, 5, 6});
  for (const auto& [node, disk] : disks) {
    edits_[node + 3] = [](NodeOptions& options) {
      for (const int seed : {4, 5, 6})
        options.seeds.push_back(TestCluster::AddressOf(seed));
      std::erase(options.seeds, options.address);
    };
    StartWith(node + 3, disk);
  }
  Store(4, "k", "of the clones");
  cluster_.Run(absl::Seconds(5));
  Isolate({});
  cluster_.Run(absl::Minutes(1));
  for (const auto& [node, disk] : disks) {
    EXPECT_EQ(cluster_.node(node).id(), disk.identity.node);
    EXPECT_EQ(ValueOf(node, "k"), "new");
    EXPECT_FALSE(cluster_.node(node).Diagnose().duplicates.empty());
    EXPECT_FALSE(cluster_.node(node + 3).Diagnose().duplicates.empty());
  }
  Lose({4, 5, 6});
  cluster_.Run(absl::Seconds(20));
  EXPECT_TRUE(cluster_.node(1).Diagnose().duplicates.empty());
}

TEST_F(ContinuityTest, ClonesOfDifferentMomentsEndNoOriginal) {
  for (const int early : {1, 2, 3}) {
    cluster_ = TestCluster();
    StartMembers(3);
    Disks disks = CopyDisks({early});
    Store(1, "k", "old");
    cluster_.Run(absl::Seconds(5));
    disks.merge(CopyDisks({1, 2, 3}));
    Isolate({4, 5, 6});
    for (const auto& [node, disk] : disks) {
      edits_[node + 3] = [](NodeOptions& options) {
        for (const int seed : {4, 5, 6})
          options.seeds.push_back(TestCluster::AddressOf(seed));
        std::erase(options.seeds, options.address);
      };
      StartWith(node + 3, disk);
    }
    for (const int node : {4, 5, 6}) {
      cluster_.Run(absl::Seconds(4));
      cluster_.Kill(node);
      Restart(node);
    }
    Store(1, "k", "new");
    for (int i = 0; i < 6; ++i) Store(4, "k", "of the clones");
    Isolate({});
    cluster_.Run(absl::Minutes(1));
    for (const auto& [node, disk] : disks) {
      EXPECT_EQ(cluster_.node(node).id(), disk.identity.node) << early;
      EXPECT_EQ(ValueOf(node, "k"), "new") << early;
    }
  }
}

TEST_F(ContinuityTest, ARevertedSoleVoterStopsWhenItsMemberReturns) {
  StartMembers(2);
  cluster_.Run(absl::Seconds(10));
  const SavedState disk = cluster_.DiskOf(1);
  Lose({1});
  Restart(1);
  Store(1, "k", "new");
  Lose({1, 2});
  StartWith(1, disk);
  Take(1, "other");
  Restart(2);
  EXPECT_TRUE(cluster_.RunUntil(
      [&] { return cluster_.node(1).id() != disk.identity.node; }));
}

TEST_F(ContinuityTest, ACloneThatLacksNothingDoesNotReplaceItsOriginal) {
  StartMembers(3);
  const NodeId id = cluster_.node(3).id();
  StartWith(4, cluster_.DiskOf(3));
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(cluster_.node(3).id(), id);
  EXPECT_NE(cluster_.node(4).id(), id);
}

TEST_F(ContinuityTest, ADirectoryMovesToAnotherAddressWithItsId) {
  StartMembers(3);
  const NodeId id = cluster_.node(3).id();
  cluster_.Kill(3);
  StartWith(4, cluster_.DiskOf(3));
  EXPECT_TRUE(cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 4}); },
                                absl::Seconds(5)));
  EXPECT_EQ(cluster_.node(4).id(), id);
  EXPECT_TRUE(cluster_.node(1).Diagnose().duplicates.empty());
}

TEST_F(ContinuityTest, ASoleVoterAndItsCloneReportEachOther) {
  StartMembers(1);
  StartWith(4, cluster_.DiskOf(1));
  cluster_.Run(absl::Seconds(20));
  EXPECT_EQ(cluster_.node(1).Diagnose().duplicates,
            std::vector{TestCluster::AddressOf(4)});
  EXPECT_EQ(cluster_.node(4).Diagnose().duplicates,
            std::vector{TestCluster::AddressOf(1)});
}

TEST_F(ContinuityTest, ASoleVoterKeepsItsLogWhenItsMemberHasMetItsClone) {
  StartMembers(2);
  Store(1, "k", "v");
  Lose({1});
  Restart(1);
  cluster_.Run(absl::Seconds(10));
  const NodeId id = cluster_.node(1).id();
  Isolate({1});
  StartWith(4, cluster_.DiskOf(1));
  cluster_.Run(absl::Seconds(20));
  Isolate({});
  cluster_.Run(absl::Minutes(1));
  EXPECT_EQ(cluster_.node(1).id(), id);
  EXPECT_FALSE(cluster_.node(1).Diagnose().duplicates.empty());
}

TEST_F(ContinuityTest, OfTwoClustersWithValuesTheAdministratorEndsEither) {
  for (const int chosen : {1, 6}) {
    cluster_ = TestCluster();
    StartMembers(1);
    Store(1, "k", "1");
    StartSecondCluster(3);
    Store(4, "k", "6");
    Isolate({});
    cluster_.Run(absl::Minutes(2));
    for (const int node : {1, 4, 5, 6}) {
      ASSERT_EQ(cluster_.node(node).other_clusters().size(), 1U) << node;
      EXPECT_FALSE(cluster_.node(node).other_clusters().begin()->second.merges);
    }
    cluster_.Deliver(7 - chosen, DissolutionOrdered{ClusterOf(chosen)});
    cluster_.Run(absl::Seconds(15));
    for (const int node : {1, 4, 5, 6})
      EXPECT_EQ(ValueOf(node, "k"), std::to_string(chosen));
    EXPECT_TRUE(cluster_.node(chosen).other_clusters().empty());
  }
}

TEST_F(ContinuityTest, BothReportASplitThatTheRankingCannotEnd) {
  StartMembers(1);
  Store(1, "k", "v");
  on_split_ = OnSplit::kMerge;
  StartSecondCluster(3);
  Store(4, "k", "v");
  Isolate({});
  cluster_.Run(absl::Seconds(40));
  for (const int node : {1, 4, 5, 6}) {
    ASSERT_EQ(cluster_.node(node).other_clusters().size(), 1U) << node;
    EXPECT_FALSE(cluster_.node(node).other_clusters().begin()->second.merges);
  }
}

TEST_F(ContinuityTest, OrdersAtBothClustersLeaveOne) {
  StartMembers(3);
  Store(1, "k", "v");
  StartSecondCluster(3);
  Store(4, "k", "v");
  Isolate({});
  cluster_.Run(absl::Seconds(10));
  cluster_.Deliver(1, DissolutionOrdered{ClusterOf(4)});
  cluster_.Deliver(4, DissolutionOrdered{ClusterOf(1)});
  cluster_.Run(absl::Seconds(20));
  EXPECT_EQ(ClusterOf(1), ClusterOf(4));
  EXPECT_EQ(ValueOf(1, "k"), "v");
}

TEST_F(ContinuityTest, OnlyAClusterWithNothingToLoseMergesByItself) {
  for (const auto& [voters, has_lock] :
       {std::pair(1, false), std::pair(1, true), std::pair(3, false)}) {
    cluster_ = TestCluster();
    StartSecondCluster(voters);
    if (has_lock) Take(4, "held", absl::Hours(1));
    cluster_.Run(absl::Minutes(2));
    StartMembers(1);
    Store(1, "k", "v");
    Isolate({});
    cluster_.Run(absl::Minutes(1));
    EXPECT_EQ(ClusterOf(4) == ClusterOf(1), voters == 1 && !has_lock);
    EXPECT_EQ(ValueOf(1, "k"), "v");
  }
}

TEST_F(ContinuityTest, AVoterWithValuesWaitsForItsQuorumBesideAWorkingCluster) {
  StartMembers(3);
  Store(1, "k", "v");
  const ClusterId own = ClusterOf(1);
  StartSecondCluster(3);
  Lose({1, 2, 3});
  Isolate({});
  Restart(1);
  cluster_.Run(absl::Minutes(1));
  ASSERT_EQ(ClusterOf(1), own);
  cluster_.Deliver(1, DissolutionOrdered{ClusterOf(4)});
  cluster_.Run(absl::Seconds(20));
  EXPECT_EQ(ClusterOf(1), ClusterOf(4));
  EXPECT_EQ(cluster_.OrphansOf(1).size(), 1U);
}

TEST_F(ContinuityTest, AQuorumThatWasDeclaredLostJoinsItsSuccessor) {
  for (const OnSplit policy :
       {OnSplit::kProtect, OnSplit::kMerge, OnSplit::kAlarm}) {
    cluster_ = TestCluster();
    on_split_ = policy;
    StartMembers(3);
    Isolate({1});
    Recover(1);
    Store(1, "k", "new");
    Store(2, "k", "old");
    Isolate({});
    cluster_.Run(absl::Seconds(10));
    for (const int node : {1, 2, 3}) EXPECT_EQ(ValueOf(node, "k"), "new");
  }
}

TEST_F(ContinuityTest, AMemberThatNeverSawTheFirstClusterReplacesItToo) {
  StartMembers(3);
  Store(1, "k", "old");
  Lose({2, 3});
  Recover(1);
  for (const int node : {4, 5}) StartEmpty(node);
  Store(4, "k", "new");
  Lose({1, 4, 5});
  edits_[4] = [](NodeOptions& options) {
    options.seeds = {TestCluster::AddressOf(2)};
  };
  Restart(4);
  Recover(4);
  for (const int node : {2, 3}) Restart(node);
  cluster_.Run(absl::Seconds(30));
  for (const int node : {2, 3, 4}) EXPECT_EQ(ValueOf(node, "k"), "new");
}

TEST_F(ContinuityTest, ARecoveryAtACloneEndsNoOriginal) {
  StartMembers(3);
  Store(1, "k", "old");
  const ClusterId original = ClusterOf(1);
  Isolate({4});
  StartWith(4, cluster_.DiskOf(3));
  Recover(4);
  Store(1, "k", "new");
  Isolate({});
  cluster_.Run(absl::Minutes(2));
  // The cloned member is the last to return from a restart.
  Lose({1, 2, 3});
  for (const int node : {1, 2}) Restart(node);
  cluster_.Run(absl::Seconds(30));
  Restart(3);
  cluster_.Run(absl::Seconds(30));
  for (const int node : {1, 2, 3}) EXPECT_EQ(ClusterOf(node), original);
  cluster_.Deliver(4, DissolutionOrdered{original});
  cluster_.Run(absl::Seconds(15));
  EXPECT_EQ(ValueOf(4, "k"), "new");
}

TEST_F(ContinuityTest, ARestoreEndsTheOldClusterOnlyIfItDeclaresItLost) {
  for (const bool declares : {false, true}) {
    cluster_ = TestCluster();
    StartMembers(3);
    Store(1, "k", "saved");
    Memory memory = cluster_.node(1).MemoryForBackup();
    cluster_.PendingValuesOf(4).Make() = {memory,
                                          cluster_.node(1).CollectValues()};
    Store(1, "k", "later");
    if (declares) memory.DeclareLost();
    Isolate({4});
    edits_[4] = [](NodeOptions& options) { options.founders = {"n4"}; };
    StartWith(4, {.memory = memory});
    EXPECT_EQ(ValueOf(4, "k"), "saved");
    Isolate({});
    cluster_.Run(absl::Seconds(30));
    EXPECT_EQ(ValueOf(4, "k"), "saved");
    EXPECT_EQ(ValueOf(2, "k"), declares ? "saved" : "later");
  }
}

TEST_F(ContinuityTest, AMachineThatMovesTakesNoDeclarationAlong) {
  StartMembers(3);
  Store(1, "k", "first");
  StartSecondCluster(3);
  Store(4, "k", "second");
  Isolate({1, 4, 5, 6});
  cluster_.Run(absl::Seconds(25));
  Recover(1);
  ASSERT_EQ(ClusterOf(1), ClusterOf(4));
  Isolate({});
  cluster_.Run(absl::Minutes(1));
  EXPECT_EQ(ValueOf(2, "k"), "first");
  EXPECT_EQ(ValueOf(4, "k"), "second");
}

TEST_F(ContinuityTest, MembersThatReturnAskTheOthersBeforeTheyGrant) {
  for (const int members : {2, 3}) {
    cluster_ = TestCluster();
    StartMembers(members);
    Store(1, "k", "old");
    const std::vector<int> lost =
        members == 2 ? std::vector{1} : std::vector{1, 2};
    Lose(lost);
    Recover(members);
    Store(members, "k", "new");
    Isolate({members});
    for (const int node : lost) Restart(node);
    const RequestId request = cluster_.Submit(1, Wait("k", absl::Minutes(1)));
    cluster_.Run(absl::Milliseconds(1500));
    EXPECT_FALSE(cluster_.AnswerTo(request).has_value());
    Isolate({});
    cluster_.Run(absl::Seconds(5));
    EXPECT_EQ(cluster_.AnswerTo(request).value_or(Answer()).values,
              std::vector<std::string>{"new"});
  }
}

TEST_F(ContinuityTest, ASilentMemberDelaysAReturnOnlyBriefly) {
  StartMembers(3);
  Lose({1, 2, 3});
  for (const int node : {1, 2}) Restart(node);
  const absl::Duration start = cluster_.now();
  Take(1, "k");
  EXPECT_LT(cluster_.now() - start, absl::Seconds(4));
}

}  // namespace
}  // namespace cachalot
