#include "engine/requests/admin_requests.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class AdminRequestsTest : public PartTest {
 protected:
  AdminRequests admin_;
};

TEST_F(AdminRequestsTest, RefusesToKickTheOnlyVoter) {
  Lead();
  admin_.AddOrder(core_, kOther, {.number = 1, .what = KickRequest{kSelf}});
  admin_.FireOrders(core_);
  EXPECT_EQ(TakeSent<Replies>().at(0).reads.at(0).outcome, Outcome::kRefused);
  EXPECT_EQ(admin_.NextDeadline(), SlowInstant::Never());
}

TEST_F(AdminRequestsTest, DropsAnOrderWhoseSenderHasGivenUp) {
  Lead();
  admin_.AddOrder(core_, kOther, {.number = 1, .what = KickRequest{kSelf}});
  Pass(core_.options.lease.request_timeout);
  admin_.FireOrders(core_);
  EXPECT_TRUE(TakeSent<Replies>().empty());
  EXPECT_EQ(admin_.NextDeadline(), SlowInstant::Never());
}

}  // namespace
}  // namespace cachalot
