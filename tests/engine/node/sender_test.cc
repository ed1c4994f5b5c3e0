#include "engine/core/sender.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class SenderTest : public PartTest {
 protected:
  Sender sender_{core_.options};
  Witness witness_;
  Actions actions_;
};

TEST_F(SenderTest, WithholdsAPromiseUntilItsSave) {
  core_.out.Send({.to = kOther,
                  .address = At(2),
                  .message = VoteReply(),
                  .after = SaveId(2)});
  sender_.Emit(core_, witness_, actions_);
  sender_.Release(core_, witness_, actions_, SaveId(1));
  EXPECT_TRUE(actions_.empty());
  sender_.Release(core_, witness_, actions_, SaveId(2));
  ASSERT_EQ(actions_.size(), 1);
  EXPECT_EQ(Decode(std::get<SendFrame>(actions_[0]).bytes)->from, kSelf);
}

TEST_F(SenderTest, CountsAMessageWithoutAnAddress) {
  core_.out.Send({.to = kOther, .message = VoteReply()});
  sender_.Emit(core_, witness_, actions_);
  EXPECT_TRUE(actions_.empty());
  EXPECT_EQ(core_.stats.unroutable, 1);
}

}  // namespace
}  // namespace cachalot
