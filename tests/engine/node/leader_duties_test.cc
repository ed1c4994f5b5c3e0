#include "engine/core/leader_duties.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class LeaderDutiesTest : public PartTest {
 protected:
  size_t SessionsAfter(absl::Duration time) {
    Pass(time);
    duties_.ProposeExpiry(core_);
    Commit();
    return core_.table().session_count();
  }

  LeaderDuties duties_{core_.now.slow};
};

TEST_F(LeaderDutiesTest, ExpiresASessionWhenItIsDue) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  Commit();
  EXPECT_EQ(SessionsAfter(absl::Seconds(4)), 1);
  EXPECT_EQ(SessionsAfter(absl::Seconds(2)), 0);
}

TEST_F(LeaderDutiesTest, AStallPostponesExpiry) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  Commit();
  Pass(absl::Seconds(6));
  duties_.NoteStall(core_, absl::Seconds(2));
  EXPECT_EQ(SessionsAfter(absl::Seconds(1)), 1);
  EXPECT_EQ(SessionsAfter(absl::Seconds(1)), 0);
}

TEST_F(LeaderDutiesTest, AFollowerRedirectsALeaver) {
  Join();
  duties_.OnLeaveIntent(core_, kOther, {});
  EXPECT_EQ(TakeSent<Redirect>().size(), 1);
}

}  // namespace
}  // namespace cachalot
