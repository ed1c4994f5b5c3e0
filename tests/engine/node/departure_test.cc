#include "engine/lifecycle/departure.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class DepartureTest : public PartTest {
 protected:
  Departure departure_{core_.now.slow};
  Actions actions_;
};

TEST_F(DepartureTest, OnlyANodeWithALogComesBack) {
  EXPECT_TRUE(departure_.Begin(core_, {.comes_back = true}));
  EXPECT_EQ(core_.phase, Phase::kLeaving);
  EXPECT_FALSE(departure_.comes_back());
}

TEST_F(DepartureTest, APauseCanBecomeADeparture) {
  core_.options.keeps_log = true;
  departure_.Begin(core_, {.comes_back = true});
  EXPECT_TRUE(departure_.comes_back());
  EXPECT_FALSE(departure_.Begin(core_, {}));
  EXPECT_FALSE(departure_.comes_back());
}

TEST_F(DepartureTest, CompletesAfterTheLastSave) {
  Lead();
  departure_.Part(core_, actions_, /*is_to_be_saved=*/true);
  departure_.FinishLeaving(core_, actions_, TimeAdvanced());
  EXPECT_TRUE(actions_.empty());
  departure_.FinishLeaving(core_, actions_,
                           StateSaved{core_.consensus.last_save()});
  EXPECT_TRUE(std::holds_alternative<LeaveCompleted>(actions_.at(0)));
}

}  // namespace
}  // namespace cachalot
