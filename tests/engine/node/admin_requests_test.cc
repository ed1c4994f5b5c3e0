#include "engine/requests/admin_requests.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class AdminRequestsTest : public PartTest {
 protected:
  ReadResult Await(Read order) {
    admin_.AddOrder(core_, kOther, std::move(order));
    for (int step = 0; step < 100; ++step) {
      admin_.FireOrders(core_);
      const std::vector<Replies> sent = TakeSent<Replies>();
      if (!sent.empty()) return sent[0].reads.at(0);
      Replicate(absl::Milliseconds(50));
    }
    return {.text = "no answer"};
  }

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

TEST_F(AdminRequestsTest, TakesEachOrderOnceAndOnlyAFewAtATime) {
  Lead();
  for (uint64_t copy = 0; copy < 100; ++copy) {
    admin_.AddOrder(core_, kOther,
                    {.number = copy / 2, .what = KickRequest{kSelf}});
  }
  admin_.FireOrders(core_);
  EXPECT_EQ(TakeSent<Replies>().back().reads.at(0).number,
            limits::kOrdersMax - 1);
}

TEST_F(AdminRequestsTest, SaysWhetherAFailedHandoverMayStillHappen) {
  Meet({2, 3});
  Lead({2, 3});
  const Read order = {.what = TransferLeaderRequest{Id(3)}};
  EXPECT_TRUE(Await(order).text.ends_with("remains the leader"));
  EXPECT_EQ(core_.consensus.last_handover(), Term());
  answering_ = {2};
  EXPECT_TRUE(Await(order).text.ends_with("may yet be replaced"));
  EXPECT_TRUE(Await(order).text.ends_with("does not answer the leader"));
}

TEST_F(AdminRequestsTest, AKickWaitsForFreshAnswersOfTheRemainingVoters) {
  Meet({2, 3, 4});
  Lead({2, 3});
  answering_ = {};
  admin_.AddOrder(core_, kOther, {.what = KickRequest{Id(4)}});
  admin_.FireOrders(core_);
  Pass(absl::Seconds(1));
  admin_.FireOrders(core_);
  EXPECT_EQ(TakeSent<Replies>().at(0).reads.at(0).outcome, Outcome::kRefused);
  EXPECT_FALSE(core_.consensus.configuration().HasKicked(Id(4)));
}

TEST_F(AdminRequestsTest, AKickSaysHowLongTheLocksMayLast) {
  Meet({4});
  Lead();
  OpenSessionOf(Id(4), absl::Seconds(10));
  const ReadResult result = Await({.what = KickRequest{Id(4)}});
  EXPECT_EQ(result.members.at(0).name, "n4");
  EXPECT_EQ(result.remaining, absl::Milliseconds(9700));
}

TEST_F(AdminRequestsTest, AnOlderLeaderDoesNotFinalizeAnUpgrade) {
  Lead();
  EXPECT_TRUE(Await({.what = FinalizeUpgradeRequest{kNextFeatures}})
                  .text.ends_with("upgrade them first: n1"));
}

TEST_F(AdminRequestsTest, ARefusalNamesTheMemberAsWellAsItCan) {
  Meet({2, 4});
  Lead({2, 3});
  answering_ = {2};
  Replicate(absl::Seconds(1));
  EXPECT_EQ(Await({.what = TransferLeaderRequest{Id(4)}}).text,
            "n4 (" + Id(4).ToShortString() + ") is not a voter");
  EXPECT_EQ(Await({.what = TransferLeaderRequest{Id(3)}}).text,
            Id(3).ToShortString() + " does not answer the leader");
}

TEST_F(AdminRequestsTest, TheOnlyVoterHasNoSuccessor) {
  Lead();
  EXPECT_EQ(Await({.what = TransferLeaderRequest{.from = kSelf}}).text,
            "n1 (" + kSelf.ToShortString() + ") is the only voter");
}

TEST_F(AdminRequestsTest, ALongRefusalIsCutToTheLimit) {
  core_.options.features = kNextFeatures;
  for (int n = 100; n < 150; ++n) Meet({n});
  Lead();
  EXPECT_EQ(Await({.what = FinalizeUpgradeRequest()}).text.size(),
            limits::kReasonBytesMax);
}

TEST_F(AdminRequestsTest, ASilentVoterPreventsFinalization) {
  has_features_ = false;
  Meet({2, 3});
  Lead({2, 3});
  answering_ = {2};
  EXPECT_TRUE(Await({.what = FinalizeUpgradeRequest()})
                  .text.ends_with("start or kick them first: n3"));
}

TEST_F(AdminRequestsTest, ASuccessorConfirmsAHandoverAfterItsFirstCommit) {
  Follow({1, 2, 3});
  Receive(2, TimeoutNow{Term(1)});
  Save();
  Receive(2, VoteReply{Term(2), true});
  admin_.AddOrder(core_, kOther, {.what = TransferLeaderRequest{kSelf}});
  admin_.FireOrders(core_);
  EXPECT_TRUE(TakeSent<Replies>().empty());
  Save();
  Receive(2, AppendReply{Term(2), true, core_.consensus.last_index()});
  admin_.FireOrders(core_);
  EXPECT_EQ(TakeSent<Replies>().at(0).reads.at(0).term, Term(2));
}

TEST_F(AdminRequestsTest, AHandoverWaitsForAChangeOfTheConfiguration) {
  Meet({2, 3});
  Lead({2, 3});
  core_.consensus.AllowSessions(now(), absl::Minutes(1));
  admin_.AddOrder(core_, kOther, {.what = TransferLeaderRequest{Id(3)}});
  admin_.FireOrders(core_);
  EXPECT_FALSE(core_.consensus.is_handing_over());
  Commit();
  admin_.FireOrders(core_);
  EXPECT_TRUE(core_.consensus.is_handing_over());
}

TEST_F(AdminRequestsTest, AKickIsAnsweredWhenItIsCommittedAndApplied) {
  const auto is_answered = [this] {
    admin_.FireOrders(core_);
    return !TakeSent<Replies>().empty();
  };
  Meet({4});
  Lead();
  admin_.AddOrder(core_, kOther, {.what = KickRequest{Id(4)}});
  admin_.FireOrders(core_);
  EXPECT_FALSE(is_answered());
  Save();
  ASSERT_TRUE(core_.consensus.configuration_settled());
  EXPECT_FALSE(is_answered());
  Commit();
  EXPECT_TRUE(is_answered());
}

}  // namespace
}  // namespace cachalot
