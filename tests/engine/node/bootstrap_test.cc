#include "engine/lifecycle/bootstrap.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class BootstrapTest : public PartTest {
 protected:
  bool FoundsAfter(absl::Duration time) {
    Pass(time);
    bootstrap_.FireBirth(core_, metadata_);
    return core_.phase == Phase::kMember;
  }

  Metadata metadata_{core_};
  Bootstrap bootstrap_{core_.now.slow};
};

TEST_F(BootstrapTest, AFounderListensFirst) {
  core_.options.bootstrap = true;
  bootstrap_.BeginToSeek(core_, metadata_, absl::Seconds(2));
  EXPECT_FALSE(FoundsAfter(absl::Seconds(1)));
  EXPECT_TRUE(FoundsAfter(absl::Seconds(1)));
  EXPECT_NE(bootstrap_.founders(), 0);
}

TEST_F(BootstrapTest, ARememberedClusterPreventsAnotherUntilItIsOver) {
  core_.options.bootstrap = true;
  core_.options.memory.emplace();
  metadata_.mutable_memory().GoTo(kCluster);
  bootstrap_.BeginToSeek(core_, metadata_, absl::ZeroDuration());
  EXPECT_FALSE(FoundsAfter(absl::Hours(1)));
  bootstrap_.NoteEnd(core_, metadata_, kCluster, /*is_lost=*/false);
  EXPECT_TRUE(FoundsAfter(core_.options.birth_delay));
}

}  // namespace
}  // namespace cachalot
