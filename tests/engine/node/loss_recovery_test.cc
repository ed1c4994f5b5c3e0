#include "engine/lifecycle/loss_recovery.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class LossRecoveryTest : public PartTest {
 protected:
  Recovery Find() const {
    return recovery_.FindRecovery(core_, metadata_, monitor_, bootstrap_);
  }

  Metadata metadata_{core_};
  QuorumMonitor monitor_{core_.options.consensus};
  Bootstrap bootstrap_{core_.now.slow};
  LossRecovery recovery_{core_};
};

TEST_F(LossRecoveryTest, IsPossibleOnlyWhenNoLeaderCanBeExpected) {
  EXPECT_EQ(Find(), Recovery::kNothingLost);
  Join();
  monitor_.NoteToldOfLeader(core_.now.slow);
  EXPECT_EQ(Find(), Recovery::kMayElect);
  Pass(absl::Seconds(10));
  EXPECT_EQ(Find(), Recovery::kPossible);
  core_.served_by = kOther;
  EXPECT_EQ(Find(), Recovery::kHasLeader);
}

TEST_F(LossRecoveryTest, BelievesAnEndOnlyWithoutALeader) {
  Join();
  metadata_.mutable_memory().GoTo(kCluster);
  const auto weigh = [this] {
    return recovery_.WeighVotes(core_, metadata_, monitor_, bootstrap_, kOther,
                                {.ended = kCluster});
  };
  EXPECT_EQ(weigh(), LossRecovery::Loss::kEnded);
  core_.served_by = kOther;
  EXPECT_EQ(weigh(), LossRecovery::Loss::kNotKnown);
}

}  // namespace
}  // namespace cachalot
