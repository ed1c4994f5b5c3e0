#include "sim/checkers/departure.h"

#include "gtest/gtest.h"

namespace cachalot::sim {
namespace {

TEST(DepartureTest, WhoLeavesInTimeHasFreedItsLocks) {
  EXPECT_FALSE(CheckDeparture({}).has_value());
  EXPECT_TRUE(CheckDeparture({.has_session = true}).has_value());
  EXPECT_TRUE(CheckDeparture({.somebody_stays = true, .has_session = true})
                  .has_value());
  EXPECT_FALSE(
      CheckDeparture({.is_late = true, .has_session = true}).has_value());
}

TEST(DepartureTest, WhoLeavesInTimeDoesNotVoteIfSomebodyStays) {
  EXPECT_TRUE(
      CheckDeparture({.somebody_stays = true, .is_voter = true}).has_value());
  EXPECT_FALSE(CheckDeparture({.is_voter = true}).has_value())
      << "the last may go as it is";
  EXPECT_FALSE(CheckDeparture(
                   {.is_late = true, .somebody_stays = true, .is_voter = true})
                   .has_value());
}

TEST(DepartureTest, WhoComesBackKeepsItsPlace) {
  EXPECT_FALSE(
      CheckDeparture(
          {.somebody_stays = true, .is_voter = true, .comes_back = true})
          .has_value());
  EXPECT_TRUE(
      CheckDeparture({.has_session = true, .comes_back = true}).has_value());
  EXPECT_FALSE(
      CheckDeparture({.has_session = true, .comes_back = true, .is_led = false})
          .has_value())
      << "nobody could have closed it";
  EXPECT_TRUE(
      CheckDeparture({.comes_back = true, .has_given_up = true}).has_value());
  EXPECT_FALSE(
      CheckDeparture(
          {.comes_back = true, .has_given_up = true, .was_kicked = true})
          .has_value());
  EXPECT_EQ(FateOf({.comes_back = true}), Fate::kCrashed);
}

TEST(DepartureTest, TellsHowANodeEnded) {
  EXPECT_EQ(FateOf({.somebody_stays = true}), Fate::kLeft);
  EXPECT_EQ(FateOf({}), Fate::kLeftAlone);
  EXPECT_EQ(FateOf({.is_late = true, .is_forced = true}), Fate::kLeftByForce);
}

TEST(QuorumDepartureTest, OnlyAForcedOneTakesTheQuorumAlong) {
  EXPECT_TRUE(CheckDeparture({.is_late = true, .takes_quorum_along = true})
                  .has_value());
  EXPECT_FALSE(
      CheckDeparture(
          {.is_late = true, .is_forced = true, .takes_quorum_along = true})
          .has_value());
}

}  // namespace
}  // namespace cachalot::sim
