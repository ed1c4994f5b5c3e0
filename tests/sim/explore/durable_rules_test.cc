// A durable cluster changes only on an order, whatever happens to directories.

#include <cstdint>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "sim/explore/durable_walker.h"
#include "sim/explore/durable_world.h"
#include "sim/explore/moves.h"

namespace cachalot::sim {
namespace {

void ExpectRulesKeptInWalks(const DurableOptions& options, uint64_t walks) {
  const DurableWalkResult result =
      DurableWalker({.walks = walks}).Run(BeginDurableWorld(options));
  ASSERT_FALSE(result.violation.has_value())
      << result.violation->verdict << ": " << result.violation->sentence
      << " after " << ToString(result.path);
  EXPECT_GT(result.counts.reads, walks);
  EXPECT_GT(result.counts.orders, walks / 2);
  EXPECT_GT(result.counts.bootstraps, walks / 20);
}

void ExpectRulesKept(const DurableOptions& options, absl::string_view moves) {
  const DurableWorld beginning = BeginDurableWorld(options);
  const DurableWorld world =
      Play(beginning, ParseMoves(moves, beginning.host_count()).value());
  const auto& violation = world.judge().violation();
  EXPECT_FALSE(violation.has_value())
      << violation->verdict << ": " << violation->sentence;
}

TEST(DurableRulesTest, HoldInWalksOfFoundersThatAwaitInit) {
  ExpectRulesKeptInWalks({.await_init = true}, 200);
}

TEST(DurableRulesTest, HoldInWalksOfFiveMachines) {
  ExpectRulesKeptInWalks({.machines = 5}, 150);
}

TEST(DurableRulesTest, HoldInWalksWithANewcomer) {
  ExpectRulesKeptInWalks({.has_newcomer = true}, 300);
}

TEST(DurableRulesTest, BlankFoundersAwaitInit) {
  ExpectRulesKept({.await_init = true}, "remove:123,start:123,settle");
}

TEST(DurableRulesTest, BlankFoundersThatHearMembersWait) {
  ExpectRulesKept({.machines = 5},
                  "remove:123,settle,start:12,settle,start:3,settle");
}

TEST(DurableRulesTest, AClusterWithLocksOutlastsANewcomerWithAValue) {
  ExpectRulesKept({.has_newcomer = true}, "write:4,join,settle");
}

}  // namespace
}  // namespace cachalot::sim
