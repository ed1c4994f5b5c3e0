#include "engine/lifecycle/loss_recovery.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class LossRecoveryTest : public PartTest {
 protected:
  Recovery Find() const {
    return recovery_.FindRecovery(core_, metadata_, monitor_, bootstrap_);
  }

  Metadata metadata_{core_};
  QuorumMonitor monitor_{core_.options.consensus};
  Bootstrap bootstrap_{core_.now.slow};
  LossRecovery recovery_{core_};
};

TEST_F(LossRecoveryTest, IsPossibleOnlyWhenNoLeaderCanBeExpected) {
  EXPECT_EQ(Find(), Recovery::kNothingLost);
  Join();
  monitor_.NoteToldOfLeader(core_.now.slow);
  EXPECT_EQ(Find(), Recovery::kMayElect);
  Pass(absl::Seconds(10));
  EXPECT_EQ(Find(), Recovery::kPossible);
  core_.served_by = kOther;
  EXPECT_EQ(Find(), Recovery::kHasLeader);
}

TEST_F(LossRecoveryTest, BelievesAnEndOnlyWithoutALeader) {
  Join();
  metadata_.mutable_memory().GoTo(kCluster);
  const auto weigh = [this] {
    return recovery_.WeighVotes(core_, metadata_, monitor_, bootstrap_, kOther,
                                {.ended = kCluster});
  };
  EXPECT_EQ(weigh(), LossRecovery::Loss::kEnded);
  core_.served_by = kOther;
  EXPECT_EQ(weigh(), LossRecovery::Loss::kNotKnown);
}

TEST_F(LossRecoveryTest, AsksLiveMembersInTurnAndFoundersEachTime) {
  const auto ask = [this] {
    recovery_.AskForFormerVotes(core_, metadata_, monitor_);
    return TakeReceivers<PushPull>();
  };
  Join();
  Meet({2, 3, 40, 80});
  for (int n = 4; n < 80; ++n) {
    if (n != 40) HearOf(Fact(n, MemberState::kFailed));
  }
  EXPECT_EQ(ask(), "") << "no loss is known";
  core_.options.on_majority_loss = OnMajorityLoss::kRecover;
  core_.options.founders = {"n1", "n2"};
  EXPECT_EQ(ask(), "2 3");
  EXPECT_EQ(ask(), "");
  Pass(absl::Seconds(2));
  EXPECT_EQ(ask(), "2 40");
  Pass(absl::Seconds(2));
  EXPECT_EQ(ask(), "2 3 80");
  Pass(absl::Seconds(2));
  recovery_.AskForFormerVotes(core_, metadata_, monitor_);
  EXPECT_FALSE(TakeSent<PushPull>().at(0).is_reply);
  Pass(absl::Seconds(2));
  core_.phase = Phase::kLeaving;
  EXPECT_EQ(ask(), "");
  EXPECT_EQ(Find(), Recovery::kLeaving);
}

TEST_F(LossRecoveryTest, GivesUpOnlyAClusterInWhichItHasTakenPart) {
  Follow({1, 2, 3});
  bootstrap_.ComeBackToCluster(core_, metadata_, monitor_);
  LoseLeader();
  const auto is_hopeless = [this] {
    return recovery_.WeighVotes(
               core_, metadata_, monitor_, bootstrap_, Id(9),
               {.sought = kCluster, .votes = {.ids = {Id(2), Id(3)}}}) ==
           LossRecovery::Loss::kHopeless;
  };
  EXPECT_FALSE(is_hopeless());
  metadata_.NoteMemory(core_, /*founders=*/0);
  EXPECT_TRUE(is_hopeless());
  core_.phase = Phase::kLeaving;
  EXPECT_FALSE(is_hopeless());
}

TEST_F(LossRecoveryTest, ALaggingVoterKeepsItsVoteWhileAnotherCanBeElected) {
  Follow({2});
  metadata_.NoteMemory(core_, /*founders=*/0);
  LoseLeader();
  const auto gives_up = [this](int from, const VotingRecord& votes) {
    return recovery_.WeighVotes(core_, metadata_, monitor_, bootstrap_,
                                Id(from),
                                {.sought = kCluster, .votes = votes}) ==
           LossRecovery::Loss::kHopeless;
  };
  const VotingRecord later = {.last_term = core_.consensus.log().last_term(),
                              .configured_at = LogIndex(9),
                              .voters = {Id(1), Id(2), Id(3)}};
  VotingRecord of_ended_leader = later;
  of_ended_leader.ids = {Id(2)};
  VotingRecord joint = later;
  joint.configured_at = LogIndex(8);
  joint.outgoing = {Id(2)};

  bootstrap_.ComeBackToCluster(core_, metadata_, monitor_);
  EXPECT_FALSE(gives_up(9, of_ended_leader));
  EXPECT_FALSE(gives_up(3, later));
  EXPECT_TRUE(gives_up(3, joint)) << "3 needs the vote of 2";
  EXPECT_TRUE(gives_up(3, {})) << "3 does not know that it votes";

  bootstrap_.ComeBackToCluster(core_, metadata_, monitor_);
  EXPECT_FALSE(gives_up(9, of_ended_leader));
  EXPECT_TRUE(gives_up(8, {.ids = {Id(3)}}));

  bootstrap_.ComeBackToCluster(core_, metadata_, monitor_);
  of_ended_leader.voters = {Id(2), Id(3), Id(4)};
  EXPECT_TRUE(gives_up(9, of_ended_leader)) << "it has no vote there";
}

TEST_F(LossRecoveryTest, ALeaderlessLearnerReportsThatItKnowsOfNoVote) {
  const auto answers = [this](bool is_reply) {
    return LossRecovery::AnswerMember(
               core_, metadata_, monitor_,
               {.is_reply = is_reply, .sought = kCluster})
        .has_value();
  };
  Follow({2});
  monitor_.NoteToldOfLeader(now());
  EXPECT_FALSE(answers(/*is_reply=*/false));
  LoseLeader();
  Pass(absl::Seconds(10));
  EXPECT_TRUE(answers(/*is_reply=*/false));
  EXPECT_FALSE(answers(/*is_reply=*/true));
}

TEST_F(LossRecoveryTest, AnUnprovenLossAssumesTheLongestLease) {
  core_.options.on_majority_loss = OnMajorityLoss::kRecover;
  core_.options.founders = {"n1", "n2", "n3"};
  recovery_ = LossRecovery(core_);
  metadata_.mutable_memory().GoTo(kCluster);
  for (const bool is_led : {true, false}) {
    for (int second = 0; second < 90; ++second) {
      Pass(absl::Seconds(1));
      recovery_.HearSurvivor(core_, kOther,
                             {.is_led = is_led, .members = {Fact(2)}});
      recovery_.RecoverWithoutOrder(core_, metadata_, monitor_, bootstrap_);
    }
    EXPECT_EQ(metadata_.memory().is_lost, !is_led);
  }
  EXPECT_EQ(metadata_.FindSessionTtlMax(core_), limits::ValidityMax());
}

}  // namespace
}  // namespace cachalot
