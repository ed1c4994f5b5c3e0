#include "engine/core/upgrade.h"

#include <cstdint>

#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

using enum UpgradeStatus::State;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr absl::Duration kSoak = absl::Minutes(1);

class UpgradeTest : public DurableClusterTest {
 protected:
  void Choose(int node, uint32_t features) {
    edits_[node] = [features](NodeOptions& options) {
      options.features = features;
      options.finalize_after = kSoak;
    };
  }
  void Install(int node, uint32_t features = kNextFeatures) {
    Choose(node, features);
    Restart(node);
    cluster_.Run(absl::Seconds(3));
  }
  void StartOld(int members) {
    for (int node = 1; node <= members; ++node) Choose(node, kAllFeatures);
    StartMembers(members);
  }
  void UpgradeAll(int members) {
    for (int node = 1; node <= members; ++node) Install(node);
  }
  UpgradeStatus::State StateAfter(absl::Duration time) {
    cluster_.Run(time);
    return cluster_.node(1).FindUpgrade().state;
  }
};

TEST_F(UpgradeTest, ANewClusterHasEverythingAtOnce) {
  StartMembers(3);
  EXPECT_EQ(StateAfter(absl::ZeroDuration()), kFinal);
}

TEST_F(UpgradeTest, TheWaitingPeriodOutlastsRestartsOfTheLeader) {
  StartOld(3);
  UpgradeAll(3);
  cluster_.Run(kSoak / 2);
  for (int i = 0; i < 3; ++i) Install(cluster_.Leader());
  EXPECT_EQ(StateAfter(kSoak / 4), kPending);
  EXPECT_THAT(cluster_.node(2).FindUpgrade().pending, ElementsAre("spare"));
  EXPECT_EQ(StateAfter(kSoak / 4), kFinal);
}

TEST_F(UpgradeTest, ARollbackStartsTheWaitingPeriodAgain) {
  for (const int members : {1, 2, 3}) {
    cluster_ = TestCluster();
    StartOld(members);
    UpgradeAll(members);
    Install(members, kAllFeatures);
    cluster_.Run(2 * kSoak);
    Install(members);
    EXPECT_EQ(StateAfter(kSoak * 0.9), kPending) << members;
    EXPECT_EQ(StateAfter(kSoak * 0.1), kFinal) << members;
  }
}

TEST_F(UpgradeTest, AHoldFromBeforeTheUpgradeLastsUntilItIsErased) {
  StartOld(3);
  Store(1, kUpgradeHoldKey, "held");
  UpgradeAll(3);
  EXPECT_EQ(StateAfter(2 * kSoak), kHeld);
  Store(1, kUpgradeHoldKey, "");
  EXPECT_EQ(StateAfter(kSoak / 2), kPending);
  EXPECT_EQ(StateAfter(kSoak), kFinal);
}

TEST_F(UpgradeTest, AVoterThatRestartsWithoutAQuorumKnowsWhatIsPending) {
  StartOld(3);
  cluster_.Kill(2);
  cluster_.Kill(3);
  Install(1);
  EXPECT_FALSE(cluster_.node(1).FindUpgrade().pending.empty());
}

TEST_F(UpgradeTest, NothingIsFinalizedWhileAVoterIsOlderOrDown) {
  StartOld(3);
  UpgradeAll(2);
  EXPECT_EQ(StateAfter(2 * kSoak), kMixed);
  EXPECT_THAT(cluster_.Ask(1, FinalizeUpgradeRequest{kNextFeatures}).text,
              HasSubstr("upgrade them first: n3"));
  Install(3);
  cluster_.Kill(3);
  EXPECT_EQ(StateAfter(2 * kSoak), kPending);
  EXPECT_THAT(cluster_.Ask(1, FinalizeUpgradeRequest{kNextFeatures}).text,
              HasSubstr("kick them first: n3"));
}

TEST_F(UpgradeTest, ARequestFinalizesAHeldUpgradeAndCanBeRepeated) {
  StartOld(3);
  UpgradeAll(3);
  Store(1, kUpgradeHoldKey, "held");
  for (const int node : {1, 2, 3}) {
    EXPECT_EQ(cluster_.Ask(node, FinalizeUpgradeRequest{kNextFeatures}).outcome,
              Outcome::kOk);
    EXPECT_EQ(cluster_.node(cluster_.Leader()).consensus().committed_features(),
              kNextFeatures);
  }
}

}  // namespace
}  // namespace cachalot
