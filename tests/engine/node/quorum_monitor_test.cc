#include "engine/core/quorum_monitor.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class QuorumMonitorTest : public PartTest {
 protected:
  QuorumMonitor monitor_{core_.options.consensus};
};

TEST_F(QuorumMonitorTest, ALeaderIsForgottenAfterTenSecondsAwake) {
  Join();
  core_.served_by = kOther;
  monitor_.NoteLeadership(core_);
  EXPECT_TRUE(monitor_.introduced_as_led());
  core_.served_by = NodeId();
  Pass(absl::Seconds(14));
  monitor_.NoteStall(absl::Seconds(5));
  EXPECT_TRUE(monitor_.IsLed(core_));
  Pass(absl::Seconds(1));
  EXPECT_FALSE(monitor_.IsLed(core_));
}

TEST_F(QuorumMonitorTest, AnEndedClusterIsNotIntroducedAsLed) {
  Lead();
  core_.ended = ClusterEnded();
  monitor_.NoteLeadership(core_);
  EXPECT_FALSE(monitor_.introduced_as_led());
}

}  // namespace
}  // namespace cachalot
