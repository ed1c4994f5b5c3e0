// What a member does when one of its lists is full.

#include <cstdint>
#include <vector>

#include "engine/birth/witness.h"
#include "engine/core/leader_duties.h"
#include "engine/lifecycle/metadata.h"
#include "engine/node/node.h"
#include "engine/requests/watches.h"
#include "engine/types/limits.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

using CapacityTest = PartTest;

TEST_F(CapacityTest, OneMemberCannotTakeAllWatchesOfTheLeader) {
  Watches watches;
  std::vector<uint64_t> accepted;
  for (uint64_t member = 1; member <= 17; ++member) {
    uint64_t count = 0;
    while (count <= limits::kWatchesMax &&
           watches.Add(core_.now.slow, {{1, member}, count, {.key = "key"}}))
      ++count;
    accepted.push_back(count);
  }
  EXPECT_EQ(accepted.front(), 4 * limits::kWatchesPerNodeMax);
  EXPECT_EQ(accepted.back(), 0U);
  EXPECT_EQ(watches.size(), limits::kWatchesMax);
}

TEST_F(CapacityTest, TheOldestKickIsForgottenFirst) {
  Lead();
  for (uint64_t i = 0; i <= limits::kKickedMax; ++i) {
    core_.consensus.ChangeVoters(core_.now.slow, {{kSelf, At(1)}}, {9, i});
    Commit();
  }
  EXPECT_FALSE(core_.consensus.WasKicked({9, 0}));
  EXPECT_TRUE(core_.consensus.WasKicked({9, 1}));
}

TEST_F(CapacityTest, PassingSendersDoNotDisplaceAMember) {
  const auto is_member = [](NodeId id) { return id == kOther; };
  Witness witness(Witness::ProcessNumber(1, 1), {}, {});
  const auto hear = [&](NodeId id, uint64_t starts) {
    const Envelope envelope = {
        .from = id,
        .from_process = Witness::ProcessNumber(starts, 1),
        .from_promised = {Term(starts)},
        .profile = core_.profile};
    core_.roster.Hear(envelope, /*on_stream=*/true, is_member);
    return witness.Hear(envelope, is_member);
  };
  hear(kOther, 2);
  for (uint64_t i = 0; i < 3 * limits::kMembersMax; ++i) hear({9, i}, 2);
  EXPECT_NE(core_.roster.Find(kOther), nullptr);
  EXPECT_EQ(core_.roster.Find({9, 0}), nullptr);
  EXPECT_EQ(hear(kOther, 1), Witness::Verdict::kSenderIsOutdated);
  EXPECT_EQ(hear({9, 0}, 1), Witness::Verdict::kCurrent);
}

TEST_F(CapacityTest, ANameWithManyAddressesGivesALimitedNumberOfSeeds) {
  NodeOptions options = core_.options;
  options.memory = Memory{.peers = {At(250)}};
  Node node = Node::Create(options, core_.now).value();
  SeedsResolved resolved;
  for (uint8_t host = 2; host < 200; ++host) resolved.seeds.push_back(At(host));
  static_cast<void>(node.Step(core_.now, resolved));
  EXPECT_EQ(node.options().seeds.size(), limits::kSeedsMax);
}

TEST_F(CapacityTest, FullMetadataMakesRoomForTheSuccessorsAddress) {
  core_.options.memory =
      Memory{.peers = std::vector<Address>(limits::kSeedsMax, At(2))};
  Metadata metadata(core_);
  metadata.RememberSuccessor(core_, {.successor = kCluster, .address = At(3)});
  EXPECT_EQ(metadata.memory().peers.size(), limits::kSeedsMax);
  EXPECT_EQ(metadata.memory().peers.back(), At(3));
}

TEST_F(CapacityTest, OnlyAFounderWithADirectoryLiftsTheLimitOnValidity) {
  Lead();
  core_.consensus.LimitValidity(core_.now.slow, absl::Seconds(10));
  const auto review = [&](bool is_founder, bool has_directory) {
    core_.options.is_own_seed = is_founder;
    core_.options.memory =
        has_directory ? std::optional(Memory()) : std::nullopt;
    for (int i = 0; i < 3; ++i) {
      LeaderDuties(core_.now.slow).ReviewVoters(core_);
      Commit();
    }
    return core_.consensus.configuration().validity_max;
  };
  EXPECT_EQ(review(true, false), absl::Seconds(10));
  EXPECT_EQ(review(false, true), absl::Seconds(10));
  core_.consensus.LimitValidity(core_.now.slow, absl::Seconds(5));
  EXPECT_EQ(review(true, true), limits::ValidityMax());
}

}  // namespace
}  // namespace cachalot
