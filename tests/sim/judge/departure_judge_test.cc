#include <cstdint>
#include <utility>

#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "gtest/gtest.h"
#include "sim/checkers/departure.h"
#include "sim/judge/judge.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

constexpr HostId kLeaver(2);

// Three voters with disks. One has crashed and the disk of another hangs, so
// the third is forced to leave with its vote.
class InterruptedDepartureTest : public testing::Test {
 protected:
  void SetUp() override {
    world_.AddWatcher(&judge_);
    for (uint64_t i = 1; i <= 3; ++i) {
      HostOptions host;
      host.node.bootstrap = host.node.is_own_seed = i == 1;
      host.node.birth_delay = absl::Milliseconds(10);
      host.node.keeps_log = host.keeps_disk = host.keeps_memory = true;
      if (i != 1) host.node.seeds = {HostAddress(HostId(1))};
      world_.Start(world_.AddHost(std::move(host)));
    }
    while (world_.now() < RealInstant() + absl::Seconds(5)) world_.RunNext();
    leaver_ = world_.node(kLeaver)->id();
    ASSERT_TRUE(
        world_.node(kLeaver)->consensus().configuration().Contains(leaver_));
    world_.SlowDisk(HostId(1), {.min = absl::Hours(1), .max = absl::Hours(1)});
    world_.Crash(HostId(3));
    world_.Leave(kLeaver, {.is_forced = true});
  }

  // Until the step in which the node orders its last save.
  void RunUntilItGivesUp() {
    const RealInstant end = world_.now() + absl::Minutes(1);
    while (world_.now() < end && !world_.node(kLeaver)->has_left())
      world_.RunNext();
  }

  ChoiceSource choices_ = ChoiceSource(1);
  Judge judge_ = Judge(JudgeOptions());
  World world_ = World(WorldOptions(), &choices_);
  NodeId leaver_;
};

TEST_F(InterruptedDepartureTest, CountsAlthoughTheProcessCrashesInItsLastSave) {
  RunUntilItGivesUp();
  world_.Crash(kLeaver);

  EXPECT_EQ(judge_.EndingOf(leaver_).fate, Fate::kLeftByForce);
  EXPECT_TRUE(judge_.violations().empty());
}

TEST_F(InterruptedDepartureTest, DoesNotCountIfTheMemberResumes) {
  world_.FillDisk(kLeaver, absl::Minutes(1));
  RunUntilItGivesUp();
  while (world_.node(kLeaver) != nullptr &&
         world_.now() < RealInstant() + absl::Minutes(1)) {
    world_.RunNext();
  }
  world_.Start(kLeaver);

  ASSERT_EQ(world_.node(kLeaver)->id(), leaver_);
  EXPECT_EQ(judge_.EndingOf(leaver_).fate, Fate::kCrashed);
}

}  // namespace
}  // namespace cachalot::sim
