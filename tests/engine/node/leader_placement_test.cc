// Rule 37 of engine/consensus/README.md. The round trips are those that the
// followers are made to report.

#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "engine/membership/probe.h"
#include "engine/wire/codec.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

class LeaderPlacementTest : public testing::Test {
 protected:
  void Start(const std::string& leader_zone = "") {
    for (int i = 1; i <= 3; ++i) {
      cluster_.Start(i, {1}, [&](NodeOptions& options) {
        options.zone = std::to_string(i);
        options.leader_zone = leader_zone;
      });
    }
    ASSERT_TRUE(
        cluster_.RunUntil([this] { return AllVote(cluster_, {1, 2, 3}); }));
  }

  // Each second the followers report the trip to the leader that `trip_to`
  // gives, and 2 ms to a quorum. Returns how many terms began.
  uint64_t Run(int seconds, const std::function<int(int leader)>& trip_to) {
    const Term before = cluster_.node(1).consensus().term();
    for (int second = 0; second < seconds; ++second) {
      std::vector<std::pair<int, Envelope>> reports;
      cluster_.filter = [&](int from, const Address&,
                            const std::string& bytes) {
        const absl::StatusOr<Envelope> envelope = Decode(bytes);
        const auto* ping =
            envelope.ok() ? std::get_if<Ping>(&envelope->message) : nullptr;
        if (ping == nullptr || ping->leader_trip == absl::ZeroDuration())
          return true;
        reports.emplace_back(from, *envelope);
        return false;
      };
      each_second_();
      cluster_.Run(absl::Seconds(1));
      cluster_.filter = nullptr;
      const int leader = cluster_.Leader();
      for (auto& [from, envelope] : reports) {
        std::get<Ping>(envelope.message).leader_trip =
            absl::Milliseconds(trip_to(leader));
        cluster_.Deliver(leader, FrameReceived{TestCluster::AddressOf(from),
                                               Encode(envelope)});
      }
    }
    return cluster_.node(1).consensus().term().value() - before.value();
  }

  TestCluster cluster_;
  std::function<void()> each_second_ = [] {};
};

TEST_F(LeaderPlacementTest, NeitherASmallDifferenceNorAShortOneMovesTheLeader) {
  Start();
  EXPECT_EQ(Run(30, [](int) { return 15; }), 0U);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(Run(5, [](int) { return 500; }), 0U);
    EXPECT_EQ(Run(6, [](int) { return 2; }), 0U);
  }
}

TEST_F(LeaderPlacementTest, ASlowLeaderYieldsAndDoesNotTakeTheLeadershipBack) {
  Start();
  EXPECT_EQ(Run(10, [](int leader) { return leader == 1 ? 150 : 2; }), 1U);
  EXPECT_EQ(Run(60, [](int) { return 2; }), 0U);
  EXPECT_NE(cluster_.Leader(), 1);
}

TEST_F(LeaderPlacementTest, ALeaderThatIsSlowMostOfTheTimeYields) {
  Start();
  int reports = 0;
  EXPECT_EQ(Run(30,
                [&](int leader) {
                  return leader == 1 && ++reports % 8 > 1 ? 150 : 2;
                }),
            1U);
}

// With packet loss, they would make any leader look slow.
TEST_F(LeaderPlacementTest, TheLeaderIsMeasuredWithoutTheDelaysOfItsStream) {
  Start();
  cluster_.filter = [](int, const Address&, const std::string& bytes) {
    const Message message = Decode(bytes).value().message;
    const auto* const ack = std::get_if<Ack>(&message);
    return ack == nullptr || (ack->probe & kStreamBit) == 0;
  };
  cluster_.Run(absl::Seconds(10));
  EXPECT_GT(cluster_.node(2).Diagnose().round_trip, absl::ZeroDuration());
}

TEST_F(LeaderPlacementTest, SlownessThatFollowsTheLeadershipMovesItOnce) {
  Start();
  EXPECT_EQ(Run(200, [](int) { return 150; }), 1U);
}

TEST_F(LeaderPlacementTest, ALeaderThatIsSlowUnderAHeavyLoadStays) {
  Start();
  const FencingToken token = cluster_.Ask(1, Try("key", absl::Hours(1))).token;
  each_second_ = [&] {
    for (int i = 0; i < 400; ++i) {
      cluster_.Submit(1, SetValueRequest{"key", token, std::string(4096, 'v')});
    }
  };
  EXPECT_EQ(Run(15, [](int) { return 60; }), 0U);
  each_second_ = [] {};
  EXPECT_EQ(Run(15, [](int) { return 60; }), 1U);
}

TEST_F(LeaderPlacementTest, TheLeaderZoneLeadsAlthoughItIsFar) {
  Start("3");
  EXPECT_EQ(Run(90, [](int leader) { return leader == 3 ? 150 : 2; }), 1U);
  EXPECT_EQ(cluster_.Leader(), 3);
}

TEST_F(LeaderPlacementTest,
       ALeaderZoneThatKeepsFailingIsGivenTheLeadershipEverLater) {
  Start("3");
  std::vector<absl::Duration> waits;
  for (int failures = 0; failures < 6; ++failures) {
    const absl::Duration began = cluster_.now();
    ASSERT_TRUE(cluster_.RunUntil([this] { return cluster_.Leader() == 3; },
                                  absl::Minutes(5)));
    waits.push_back(cluster_.now() - began);
    cluster_.CutOff(3);
    cluster_.Run(absl::Seconds(2));
    cluster_.Reconnect(3);
  }
  EXPECT_GT(waits.back(), 2 * waits.front());
}

}  // namespace
}  // namespace cachalot
