#include "engine/core/quorum_monitor.h"

#include <algorithm>

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class QuorumMonitorTest : public PartTest {
 protected:
  using enum Outage::Kind;
  Outage Watch(int seconds) {
    Pass(absl::Seconds(seconds));
    monitor_.NoteLeadership(core_);
    monitor_.WatchMajority(core_);
    return monitor_.FindOutage(core_);
  }

  QuorumMonitor monitor_{core_.options.consensus};
};

TEST_F(QuorumMonitorTest, ALeaderIsForgottenAfterTenSecondsAwake) {
  Join();
  core_.served_by = kOther;
  monitor_.NoteLeadership(core_);
  EXPECT_TRUE(monitor_.introduced_as_led());
  core_.served_by = NodeId();
  Pass(absl::Seconds(14));
  monitor_.NoteStall(absl::Seconds(5));
  EXPECT_TRUE(monitor_.IsLed(core_));
  Pass(absl::Seconds(1));
  EXPECT_FALSE(monitor_.IsLed(core_));
}

TEST_F(QuorumMonitorTest, AnEndedClusterIsNotIntroducedAsLed) {
  Lead();
  core_.ended = ClusterEnded();
  monitor_.NoteLeadership(core_);
  EXPECT_FALSE(monitor_.introduced_as_led());
}

TEST_F(QuorumMonitorTest, ReportsWhoIsMissingAndForHowLong) {
  HearOf(Fact(3, MemberState::kFailed));
  Meet({2, 4});
  // Late timers would count as a stall of this node.
  const SlowInstant end = now() + absl::Seconds(30);
  for (Outbox ignored; now() < end;) {
    Pass(std::clamp(core_.membership.NextDeadline(), now(), end) - now());
    core_.membership.FireTimers(now(), ignored);
  }
  EXPECT_EQ(Watch(0).kind, kNone);
  Join();
  EXPECT_EQ(Watch(0).kind, kNoLeaderYet);
  Follow({1, 2, 3});
  EXPECT_EQ(Watch(0).kind, kNone);
  LoseLeader();
  EXPECT_EQ(Watch(0).kind, kElecting);
  EXPECT_EQ(TakeReceivers<Ping>(), "") << "most elections are short";
  Watch(1);
  Watch(0);
  EXPECT_EQ(TakeReceivers<Ping>(), "2 3");
  const Outage outage = Watch(2);
  EXPECT_EQ(outage.kind, kMajorityLost);
  EXPECT_EQ(outage.leaderless, absl::Seconds(3));
  EXPECT_TRUE(outage.hears_nobody);
  EXPECT_EQ(outage.missing.at(0).silent, absl::Seconds(3));
  EXPECT_EQ(outage.missing.at(1).silent, absl::Seconds(33));
  Watch(1);
  EXPECT_EQ(Observed<MajorityLost>().size(), 1);
  Pass(absl::Seconds(1));
  monitor_.NoteHeard(core_, kOther);
  EXPECT_EQ(Watch(0).kind, kElecting);
  EXPECT_EQ(Observed<MajorityBack>().at(0).lost, absl::Seconds(2));
  EXPECT_TRUE(monitor_.majority().NextDeadline() > now());
}

TEST_F(QuorumMonitorTest, ItsOwnPauseIsNoEvidenceAgainstTheVoters) {
  Follow({1, 2, 3});
  LoseLeader();
  Watch(0);
  monitor_.NoteStall(absl::Seconds(60));
  EXPECT_EQ(Watch(62).kind, kElecting);
  EXPECT_EQ(Watch(1).kind, kMajorityLost);
}

TEST_F(QuorumMonitorTest, AFormerLearnerDoesNotJudgeByItsOldListOfVoters) {
  Follow({2, 3, 4});
  Watch(0);
  LoseLeader();
  Watch(0);
  EXPECT_EQ(Watch(3).kind, kMajorityLost);
  core_.served_by = Id(5);
  Watch(1);
  core_.served_by = NodeId();
  Watch(1);
  EXPECT_EQ(Watch(9).kind, kElecting);
  EXPECT_EQ(Watch(0).leaderless, absl::Seconds(10));
}

TEST_F(QuorumMonitorTest, CountsTheElectionsOfAMinuteButNoHandover) {
  Lead({2, 3});
  Watch(0);
  core_.consensus.ChangeVoters(now(), Voters({2, 3}));
  Replicate(absl::Milliseconds(100));
  Receive(2, Append{.term = Term(2)});
  Watch(0);
  Receive(3, VoteRequest{.term = Term(3), .is_transfer = true});
  Watch(0);
  EXPECT_EQ(monitor_.CountRecentElections(now()), 0);
  for (uint64_t term = 4; term < 200; ++term) {
    Receive(2, Append{.term = Term(term)});
    Watch(0);
  }
  EXPECT_EQ(monitor_.CountRecentElections(now()), 99);
  Watch(60);
  EXPECT_EQ(monitor_.CountRecentElections(now()), 0);
}

}  // namespace
}  // namespace cachalot
