#include "engine/jobs/job_lease.h"

#include "gtest/gtest.h"
#include "tests/engine/jobs/port_fixture.h"

namespace cachalot {
namespace {

class JobLeaseTest : public JobPortTest {
 protected:
  void Advance(double second) {
    lease_.Advance(Clocks(second), "job", absl::Seconds(15), true, port_);
  }
  void Reply(const Answer& answer) {
    EXPECT_TRUE(lease_.OnAnswer(Take<RenewRequest>(kKey).first, answer));
  }
  bool Allows(double second) const {
    return lease_.AllowsStart(Clocks(second).fast);
  }

  JobLease lease_{now_, kKey, {.token = kToken, .lease_end = Clocks(10).fast}};
};

TEST_F(JobLeaseTest, AllowsAStartUntilTheLastMomentThatWasConfirmed) {
  EXPECT_TRUE(Allows(9.999));
  EXPECT_FALSE(Allows(10));
  Advance(2);
  Reply({.outcome = Outcome::kOk, .lease_end = Clocks(12).fast});
  EXPECT_TRUE(Allows(11));
  Advance(3);
  lease_.OnNotice(
      {.token = kToken, .belief = Belief::kHeld, .lease_end = Clocks(20).fast});
  Reply({.outcome = Outcome::kOk, .lease_end = Clocks(13).fast});
  EXPECT_TRUE(Allows(19)) << "the late reply has shortened it";
  EXPECT_FALSE(Allows(20));
}

TEST_F(JobLeaseTest, AllowsNoStartWhileItIsSuspect) {
  lease_.OnNotice({.token = FencingToken(4), .belief = Belief::kSuspect});
  EXPECT_TRUE(Allows(2)) << "that was an earlier grant";
  lease_.OnNotice({.token = kToken, .belief = Belief::kSuspect});
  EXPECT_FALSE(Allows(2));
  EXPECT_FALSE(lease_.must_end());
}

TEST_F(JobLeaseTest, HasOneRenewalOpenAndNoneAfterARefusal) {
  Advance(2);
  Advance(4);
  Reply({.outcome = Outcome::kNotHeld, .text = "gone"});
  Advance(6);
  EXPECT_FALSE(Asks<RenewRequest>(kKey));
  EXPECT_EQ(lease_.DescribeEnd(), "it is not held: gone");
}

TEST_F(JobLeaseTest, ReportsTheFirstCauseOfItsEnd) {
  Advance(2);
  lease_.OnNotice(
      {.token = kToken, .reason = LossReason::kRevoked, .text = "it hangs"});
  lease_.OnNotice({.token = kToken, .reason = LossReason::kExpired});
  Reply({.outcome = Outcome::kNotHeld, .text = "gone"});
  EXPECT_EQ(lease_.DescribeEnd(), "revoked: it hangs");
}

}  // namespace
}  // namespace cachalot
