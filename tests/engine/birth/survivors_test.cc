#include "engine/birth/survivors.h"

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/types/instant.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

using State = Survivors::State;

constexpr absl::Duration kDelay = absl::Seconds(60);

SlowInstant At(int seconds) {
  return SlowInstant() + absl::Hours(1) + absl::Seconds(seconds);
}

// Node n1 of five founders, which has lost its majority at second 0.
class SurvivorsTest : public testing::Test {
 protected:
  SurvivorsTest() { EXPECT_FALSE(survivors_.Update(At(0), State::kLost)); }

  Survivors survivors_{"n1", {"n1", "n2", "n3", "n4", "n5"}, kDelay};
};

TEST_F(SurvivorsTest, MostOfTheFoundersHaveToBeThere) {
  survivors_.Hear(At(60), "n2", State::kLost);
  survivors_.Hear(At(60), "n2", State::kLost);
  survivors_.Hear(At(60), "n1", State::kSeeks);
  survivors_.Hear(At(60), "n9", State::kSeeks);
  EXPECT_FALSE(survivors_.Update(At(60), State::kLost));
  survivors_.Hear(At(61), "n3", State::kSeeks);
  EXPECT_TRUE(survivors_.Update(At(61), State::kLost));
}

TEST_F(SurvivorsTest, TheVotersThatAreMissingHaveTimeToComeBack) {
  for (const int second : {0, 30, 59}) {
    for (const char* name : {"n2", "n3"}) {
      survivors_.Hear(At(second), name, State::kLost);
    }
    EXPECT_FALSE(survivors_.Update(At(second), State::kLost)) << second;
  }
  EXPECT_FALSE(survivors_.Update(At(59), State::kFine));
  EXPECT_FALSE(survivors_.Update(At(60), State::kLost)) << "lost again";
  EXPECT_EQ(survivors_.NextDeadline(), At(120));
}

TEST_F(SurvivorsTest, WhoHasSaidNothingForLongMayHaveALeader) {
  survivors_.Hear(At(44), "n2", State::kLost);
  survivors_.Hear(At(60), "n3", State::kLost);
  EXPECT_FALSE(survivors_.Update(At(60), State::kLost));
}

TEST(SurvivorsOfABirthTest, DoNotCountWhoWasThereBefore) {
  Survivors survivors("n1", {"n1", "n2", "n3"}, absl::Seconds(1));
  survivors.Hear(At(0), "n2", State::kSeeks);
  survivors.Update(At(1), State::kLost);
  EXPECT_FALSE(survivors.Update(At(2), State::kLost));
  survivors.Hear(At(3), "n2", State::kSeeks);
  EXPECT_TRUE(survivors.Update(At(3), State::kLost));
}

// Else those who have their logs could go on with the old cluster, beside the
// new one, when the missing voters come back.
TEST_F(SurvivorsTest, AnotherIsFoundedOnceMostHaveGivenTheOldOneUp) {
  survivors_.Update(At(61), State::kSeeks);
  survivors_.Hear(At(121), "n2", State::kSeeks);
  survivors_.Hear(At(121), "n3", State::kLost);
  EXPECT_FALSE(survivors_.Update(At(121), State::kSeeks));
  survivors_.Hear(At(122), "n3", State::kSeeks);
  EXPECT_TRUE(survivors_.Update(At(122), State::kSeeks));
}

TEST(SurvivorsOfOthersTest, DecideNothing) {
  Survivors joiner("n4", {"n1", "n2", "n3"}, kDelay);
  Survivors none;
  for (Survivors* survivors : {&joiner, &none}) {
    survivors->Update(At(0), State::kLost);
    for (const char* name : {"n1", "n2", "n3"}) {
      survivors->Hear(At(60), name, State::kSeeks);
    }
    EXPECT_FALSE(survivors->Update(At(60), State::kLost));
    EXPECT_EQ(survivors->NextDeadline(), SlowInstant::Never());
  }
}

}  // namespace
}  // namespace cachalot
