#include "engine/holder/cluster_pin.h"

#include <cstddef>
#include <cstdint>

#include "engine/types/limits.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

Greeting MemberOf(uint64_t cluster) {
  return {.member_name = "n", .cluster = {0, cluster}};
}

TEST(ClusterPinTest, DoesNotFollowAMemberThatWasNeverInItsCluster) {
  ClusterPin pin;
  pin.Note(1, MemberOf(2), /*is_used=*/false);
  pin.Note(0, MemberOf(1), /*is_used=*/true);
  EXPECT_EQ(pin.FindObjection(FastInstant(), 0, MemberOf(2)), "");
  EXPECT_NE(pin.FindObjection(FastInstant(), 1, MemberOf(2)), "");
}

TEST(ClusterPinTest, RemembersNoMoreMembersThanAClusterCanHave) {
  constexpr size_t kMax = limits::kMembersMax;
  ClusterPin pin;
  for (size_t agent = 0; agent <= kMax; ++agent)
    pin.Note(agent, MemberOf(1), /*is_used=*/true);
  EXPECT_EQ(pin.FindObjection(FastInstant(), kMax - 1, MemberOf(2)), "");
  EXPECT_NE(pin.FindObjection(FastInstant(), kMax, MemberOf(2)), "");
}

}  // namespace
}  // namespace cachalot
