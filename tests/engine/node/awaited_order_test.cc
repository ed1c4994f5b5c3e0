#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

// Nodes 1 to 3 are the founders, and all nodes have them as seeds.
class AwaitedOrderTest : public DurableClusterTest {
 protected:
  using Kind = AwaitedOrder::Kind;

  AwaitedOrderTest() {
    for (int node = 1; node <= 5; ++node) {
      edits_[node] = [this](NodeOptions& options) {
        options.is_own_seed = false;
        options.await_init = awaits_init_;
        options.on_majority_loss = on_majority_loss_;
        options.consensus.portions.entry_bytes = entry_bytes_;
        options.founders = {"n1", "n2", "n3"};
        options.seeds = {TestCluster::AddressOf(1), TestCluster::AddressOf(2),
                         TestCluster::AddressOf(3)};
        std::erase(options.seeds, options.address);
      };
    }
  }

  ClusterId ClusterOf(int node) {
    return cluster_.node(node).identity().cluster;
  }
  AwaitedOrder AwaitedAt(int node) {
    return cluster_.node(node).FindAwaitedOrder();
  }
  std::map<int, SavedState> StopFounders() {
    cluster_.Run(absl::Seconds(6));
    std::map<int, SavedState> volumes;
    for (const int node : {1, 2, 3}) {
      cluster_.Kill(node);
      volumes[node] = cluster_.DiskOf(node);
    }
    return volumes;
  }
  // No timer ends the wait.
  void ExpectFoundersToAwait(Kind kind) {
    cluster_.Run(absl::Minutes(4));
    for (const int node : {1, 2, 3}) {
      EXPECT_TRUE(ClusterOf(node).IsNone()) << node;
      EXPECT_EQ(AwaitedAt(node).kind, kind) << node;
    }
  }
  Backup SaveBackup() {
    cluster_.Run(absl::Seconds(1));
    return {cluster_.node(1).MemoryForBackup(),
            cluster_.node(1).CollectValues()};
  }
  void StartWithBackup(int node, const Backup& backup) {
    cluster_.Kill(node);
    cluster_.PendingValuesOf(node).Make() = backup;
    StartWith(node, {.memory = backup.memory});
  }
  // Node 1 begins to restore many values, and stops when the others have some.
  void InterruptARestore() {
    entry_bytes_ = 1;
    Backup backup = {.memory = {.cluster = {7, 7}, .is_lost = true}};
    for (int i = 100; i < 200; ++i)
      backup.values.emplace_back(std::to_string(i), "kept");
    StartWithBackup(1, backup);
    for (const int node : {2, 3}) StartEmpty(node);
    ASSERT_TRUE(cluster_.RunUntil(
        [&] { return cluster_.node(2).table().restore().source != 0; }));
    cluster_.Kill(1);
    cluster_.Run(absl::Minutes(5));
    ASSERT_FALSE(cluster_.node(2).client().has_session());
    ASSERT_EQ(AwaitedAt(2).kind, Kind::kEndOfRestore);
  }

  bool awaits_init_ = false;
  OnMajorityLoss on_majority_loss_ = OnMajorityLoss::kWait;
  uint32_t entry_bytes_ = Portions().entry_bytes;
};

TEST_F(AwaitedOrderTest, InitAtAnyFounderBootstrapsOnce) {
  awaits_init_ = true;
  for (const int told : {1, 3}) {
    cluster_ = TestCluster();
    StartMembers(4);
    cluster_.Deliver(4, InitOrdered());
    ExpectFoundersToAwait(Kind::kInit);
    EXPECT_EQ(AwaitedAt(4).kind, Kind::kNone) << "it is no founder";
    cluster_.Deliver(told, InitOrdered());
    Store(4, "k", "v");
    const ClusterId first = ClusterOf(1);
    for (const int node : {1, 2, 3}) cluster_.Deliver(node, InitOrdered());
    EXPECT_EQ(ValueOf(2, "k"), "v");
    EXPECT_EQ(ClusterOf(3), first);
  }
}

TEST_F(AwaitedOrderTest, GuardedFoundersWaitUntilTheirVolumesReturn) {
  StartMembers(3);
  Store(1, "k", "v");
  const std::map<int, SavedState> volumes = StopFounders();
  awaits_init_ = true;
  StartMembers(3);
  ExpectFoundersToAwait(Kind::kInit);
  for (const auto& [node, volume] : volumes) StartWith(node, volume);
  EXPECT_EQ(ValueOf(1, "k"), "v");
  StartEmpty(2);
  EXPECT_EQ(ValueOf(2, "k"), "v") << "a single wiped member needs no order";
}

TEST_F(AwaitedOrderTest, BlankFoundersThatHearASurvivorWaitForItsRecovery) {
  for (const auto policy : {OnMajorityLoss::kWait, OnMajorityLoss::kRecover}) {
    cluster_ = TestCluster();
    on_majority_loss_ = policy;
    StartMembers(5);
    Store(1, "k", "v");
    const ClusterId old = ClusterOf(1);
    StopFounders();
    StartMembers(3);
    for (const int node : {1, 2, 3}) cluster_.Deliver(node, InitOrdered());
    ExpectFoundersToAwait(Kind::kRecovery);
    EXPECT_EQ(AwaitedAt(1).cluster, old);
    EXPECT_EQ(AwaitedAt(1).evidence, AwaitedOrder::Evidence::kPeer);
    EXPECT_EQ(AwaitedAt(4).evidence, AwaitedOrder::Evidence::kLog);
    cluster_.Deliver(4, RecoveryOrdered());
    for (const int node : {1, 5}) EXPECT_EQ(ValueOf(node, "k"), "v");
  }
}

TEST_F(AwaitedOrderTest, AFounderThatHasOnlyHeardOfAClusterCanReplaceIt) {
  StartMembers(4);
  Store(1, "k", "v");
  StopFounders();
  StartMembers(3);
  cluster_.Deliver(2, RecoveryOrdered());
  EXPECT_EQ(ValueOf(4, "k"), "");
  cluster_.Run(absl::Seconds(20));
  EXPECT_EQ(cluster_.OrphansOf(4).size(), 1);
}

TEST_F(AwaitedOrderTest, FoundersRememberTheClusterThatTheyHaveHeardOf) {
  StartMembers(4);
  const ClusterId old = ClusterOf(1);
  StopFounders();
  StartMembers(3);
  cluster_.Kill(4);
  StopFounders();
  for (const int node : {1, 2, 3}) Restart(node);
  ExpectFoundersToAwait(Kind::kRecovery);
  EXPECT_EQ(AwaitedAt(1).cluster, old);
}

TEST_F(AwaitedOrderTest, AFounderThatRestartsBlankAtOnceSoonReportsItsWait) {
  StartMembers(5);
  const ClusterId old = ClusterOf(1);
  StopFounders();
  for (const int node : {1, 2, 3}) StartEmpty(node);
  cluster_.Run(absl::Seconds(12));
  for (const int node : {1, 2, 3}) {
    EXPECT_EQ(AwaitedAt(node).kind, Kind::kRecovery) << node;
    EXPECT_EQ(AwaitedAt(node).cluster, old) << node;
  }
}

TEST_F(AwaitedOrderTest, MissingJournalsProveNothing) {
  StartMembers(3);
  Store(1, "k", "v");
  const std::map<int, SavedState> volumes = StopFounders();
  for (const auto& [node, volume] : volumes)
    StartWith(node, {.memory = volume.memory});
  ExpectFoundersToAwait(Kind::kRecovery);
  EXPECT_EQ(AwaitedAt(1).evidence, AwaitedOrder::Evidence::kMetadata);
  EXPECT_EQ(cluster_.node(1).FindLoss().missing, 0);
}

TEST_F(AwaitedOrderTest, ASurvivorKeepsItsLogBesideVotersWithoutJournals) {
  StartMembers(3);
  Store(1, "k", "v");
  const NodeId survivor = cluster_.node(3).id();
  const std::map<int, SavedState> volumes = StopFounders();
  for (const int node : {1, 2})
    StartWith(node, {.memory = volumes.at(node).memory});
  Restart(3);
  cluster_.Run(absl::Minutes(4));
  EXPECT_EQ(cluster_.node(3).id(), survivor);
  StartWith(1, volumes.at(1));
  EXPECT_EQ(ValueOf(2, "k"), "v");
}

TEST_F(AwaitedOrderTest, TheLastLeaveIsAnOrderEvenIfASessionIsLeft) {
  awaits_init_ = true;
  StartMembers(3);
  cluster_.Deliver(1, InitOrdered());
  cluster_.Run(absl::Seconds(15));
  Restart(3);
  Take(3, "k");
  for (const int node : {1, 2, 3}) cluster_.Deliver(node, LeaveRequested());
  StopFounders();
  for (const int node : {1, 2, 3}) Restart(node);
  Take(1, "k");
}

TEST_F(AwaitedOrderTest, AnOrderForAnEarlierClusterReplacesNoLaterOne) {
  StartMembers(3);
  const std::map<int, SavedState> first = StopFounders();
  Restart(1);
  cluster_.Run(absl::Seconds(15));
  cluster_.Deliver(1, RecoveryOrdered());
  Store(1, "k", "v");
  const std::map<int, SavedState> second = StopFounders();
  StartWith(1, {.memory = second.at(1).memory});
  StartWith(2, {.memory = first.at(2).memory});
  cluster_.Run(absl::Seconds(15));
  for (const int node : {1, 3}) StartEmpty(node);
  ExpectFoundersToAwait(Kind::kRecovery);
}

TEST_F(AwaitedOrderTest, ABlankRestartDoesNotBlockAQuorumThatReturns) {
  StartMembers(3);
  Store(1, "k", "v");
  int leader = 1;
  while (!cluster_.node(leader).consensus().leads()) ++leader;
  const int blank = leader % 3 + 1;
  cluster_.Kill(blank % 3 + 1);
  cluster_.Run(absl::Seconds(4));
  const SavedState volume = cluster_.DiskOf(blank);
  StartEmpty(blank);
  cluster_.Run(absl::Seconds(10));
  StartWith(blank, volume);
  EXPECT_EQ(ValueOf(leader, "k"), "v");
}

TEST_F(AwaitedOrderTest, FoundersWithDifferentBackupsNameTheLatest) {
  StartMembers(3);
  Store(1, "k", "monday");
  const Backup monday = SaveBackup();
  Store(1, "k", "tuesday");
  const Backup tuesday = SaveBackup();
  StopFounders();
  for (const int node : {1, 3}) StartWithBackup(node, monday);
  StartWithBackup(2, tuesday);
  ExpectFoundersToAwait(Kind::kSource);
  EXPECT_EQ(AwaitedAt(3).latest, "n2");
  cluster_.Deliver(2, RecoveryOrdered());
  EXPECT_EQ(ValueOf(1, "k"), "tuesday");
}

TEST_F(AwaitedOrderTest, ARestoreAtOneFounderNeedsNoInit) {
  StartMembers(3);
  Store(1, "k", "v");
  const Backup backup = SaveBackup();
  StopFounders();
  awaits_init_ = true;
  for (const int node : {1, 2}) StartEmpty(node);
  StartWithBackup(3, backup);
  EXPECT_EQ(ValueOf(1, "k"), "v");
}

TEST_F(AwaitedOrderTest, ASuccessorStaysClosedUntilItsSourceReturns) {
  ASSERT_NO_FATAL_FAILURE(InterruptARestore());
  Restart(1);
  EXPECT_EQ(ValueOf(2, "199"), "kept");
  EXPECT_EQ(AwaitedAt(2).kind, Kind::kNone);
}

TEST_F(AwaitedOrderTest, AnAdministratorOpensASuccessorWithoutItsSource) {
  ASSERT_NO_FATAL_FAILURE(InterruptARestore());
  EXPECT_EQ(cluster_.Ask(2, EndQuarantineRequest()).outcome, Outcome::kOk);
  EXPECT_EQ(ValueOf(3, "199"), "");
}

TEST_F(AwaitedOrderTest, AClusterWithoutValuesDoesNotEndForANewcomer) {
  StartMembers(3);
  const ClusterId working = ClusterOf(1);
  const auto configure = std::exchange(edits_[4], [](NodeOptions& options) {
    options.is_own_seed = true;
    options.seeds.clear();
  });
  StartEmpty(4);
  Store(4, "trial", "v");
  edits_[4] = configure;
  Restart(4);
  cluster_.Run(absl::Minutes(2));
  for (const int node : {1, 4})
    EXPECT_EQ(AwaitedAt(node).kind, Kind::kDissolution) << node;
  cluster_.Deliver(4, DissolutionOrdered{working});
  cluster_.Run(absl::Seconds(20));
  for (const int node : {1, 4}) {
    EXPECT_EQ(ClusterOf(node), working);
    EXPECT_EQ(AwaitedAt(node).kind, Kind::kNone);
  }
}

TEST_F(AwaitedOrderTest, SoleFoundersThatHaveMetBootstrapOnce) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    cluster_ = TestCluster(seed);
    const bool is_durable = seed % 2 == 0;
    const bool is_guarded = seed % 4 == 0;
    const auto configure = edits_[4];
    for (const int node : {1, 2, 3}) {
      edits_[node] = [=](NodeOptions& options) {
        configure(options);
        options.founders.clear();
        options.bootstrap = true;
        options.keeps_log = is_durable;
        options.await_init = is_guarded;
      };
      StartEmpty(node);
    }
    if (is_guarded) {
      cluster_.Run(absl::Seconds(5));
      for (const int node : {2, 3}) cluster_.Deliver(node, InitOrdered());
    }
    std::map<int, NodeId> ids;
    for (const int node : {1, 2, 3}) ids[node] = cluster_.node(node).id();
    cluster_.Run(absl::Seconds(15));
    for (const int node : {1, 2, 3}) {
      EXPECT_EQ(cluster_.node(node).id(), ids.at(node)) << "it has merged";
      EXPECT_FALSE(ClusterOf(node).IsNone()) << seed;
      EXPECT_EQ(ClusterOf(node), ClusterOf(1)) << seed;
    }
  }
}

}  // namespace
}  // namespace cachalot
