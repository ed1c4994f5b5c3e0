// When LeaderPlacement yields to a rival (engine/consensus/README.md, rule 37).

#include <string>

#include "engine/core/leader_placement.h"
#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class RivalsTest : public PartTest {
 protected:
  RivalsTest() { Lead({2, 3}); }
  // The second in which the leader yields; zero if it does not within
  // `seconds`. No successor ever takes over.
  int YieldsAfter(int seconds, int leader_trip, const Numbers& quorum_trips) {
    for (int second = 1; second <= seconds; ++second) {
      Replicate(absl::Seconds(1));
      int voter = 2;
      for (const int trip : quorum_trips) {
        placement_.OnPing(core_, Id(voter++),
                          {.leader_trip = absl::Milliseconds(leader_trip),
                           .quorum_trip = absl::Milliseconds(trip)});
      }
      if (core_.consensus.is_handing_over()) return second;
    }
    return 0;
  }

  LeaderPlacement placement_;
};

TEST_F(RivalsTest, TheFastestFitVoterIsAskedAndEachTryWaitsTwiceAsLong) {
  EXPECT_EQ(YieldsAfter(30, 150, {9, 2}), 7);
  EXPECT_EQ(Observed<LeaderYields>().at(0).successor, Id(3));
  answering_ = {2};
  EXPECT_EQ(YieldsAfter(30, 150, {9, 2}), 12);
  EXPECT_EQ(Observed<LeaderYields>().at(1).successor, Id(2));
  YieldsAfter(600, 2, {2, 2});
  EXPECT_EQ(YieldsAfter(30, 150, {9, 2}), 7);
}

TEST_F(RivalsTest, TimeWithoutARivalCancelsAsMuchTimeWithOne) {
  YieldsAfter(5, 150, {2});
  YieldsAfter(2, 2, {2});
  placement_.OnPing(core_, kOther, Ping());  // an ordinary probe
  EXPECT_EQ(YieldsAfter(30, 150, {2}), 4);
}

TEST_F(RivalsTest, ARivalThatIsCancelledMustBeBetterForTheWholeTimeAgain) {
  YieldsAfter(2, 150, {2});
  YieldsAfter(5, 2, {2});
  EXPECT_EQ(YieldsAfter(9, 15, {2}), 0) << "the full threshold applies again";
  EXPECT_EQ(YieldsAfter(30, 150, {2}), 7);
}

TEST_F(RivalsTest, AnOrdinaryProbeIsNoReport) {
  YieldsAfter(5, 150, {2});
  placement_.OnPing(core_, Id(3), Ping());
  EXPECT_EQ(YieldsAfter(30, 150, {2}), 2);
}

TEST_F(RivalsTest, ALeaderStaysUntilAMajorityHasMeasuredIt) {
  answering_ = {2, 3, 4, 5};
  core_.consensus.ChangeVoters(now(), Voters({1, 2, 3, 4, 5}));
  EXPECT_EQ(YieldsAfter(9, 150, {2}), 0);
  EXPECT_EQ(YieldsAfter(9, 150, {2, 2}), 7);
}

TEST_F(RivalsTest, ALeaderDoesNotYieldWhileItOrdersAMegabyteASecond) {
  YieldsAfter(6, 150, {2});
  Replicate(absl::Seconds(1));
  for (int entry = 0; entry < 64; ++entry)
    core_.consensus.Propose(now(), std::string(16384, 'x'));
  Commit();
  placement_.OnPing(core_, kOther,
                    {.leader_trip = absl::Milliseconds(150),
                     .quorum_trip = absl::Milliseconds(2)});
  EXPECT_FALSE(core_.consensus.is_handing_over());
}

// Until then it may be the work of a leader that makes it slow.
TEST_F(RivalsTest, AfterAHandoverALeaderYieldsOnlyIfItHasBeenTheBest) {
  YieldsAfter(1, 2, {2});
  Receive(2, Append{.term = Term(2)});
  Receive(2, TimeoutNow{Term(2)});
  Receive(2, VoteReply{Term(3), true});
  Commit();
  ASSERT_TRUE(core_.consensus.was_handed_over());
  EXPECT_EQ(YieldsAfter(9, 150, {2}), 0);
  YieldsAfter(20, 2, {2});
  EXPECT_EQ(YieldsAfter(9, 150, {2}), 7);
}

}  // namespace
}  // namespace cachalot
