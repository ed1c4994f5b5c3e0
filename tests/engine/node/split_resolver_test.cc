#include "engine/lifecycle/split_resolver.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class SplitResolverTest : public PartTest {
 protected:
  bool MeetLedCluster(ClusterId cluster) {
    return resolver_.MeetOtherCluster(
        core_, monitor_, admission_,
        {.cluster = cluster, .from = kOther, .to = kSelf},
        {.is_reply = true, .is_led = true}, StreamFrom(2));
  }

  QuorumMonitor monitor_{core_.options.consensus};
  Admission admission_{core_.options, core_.now.slow};
  SplitResolver resolver_;
};

TEST_F(SplitResolverTest, ALeaderlessClusterGivesWayUnlessTheOtherHasEnded) {
  Join();
  EXPECT_TRUE(MeetLedCluster({8, 8}));
  resolver_.RememberEnd({8, 8});
  EXPECT_FALSE(MeetLedCluster({8, 8}));
}

TEST_F(SplitResolverTest, ALeaderAsksTheOtherCluster) {
  Lead();
  monitor_.NoteLeadership(core_);
  EXPECT_FALSE(MeetLedCluster({8, 8}));
  EXPECT_EQ(TakeSent<MergeQuestion>().at(0).host, (ClusterId{8, 8}));
}

}  // namespace
}  // namespace cachalot
