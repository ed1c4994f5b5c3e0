#include "engine/core/voter_health.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

class VoterHealthTest : public PartTest {
 protected:
  using enum VoterHealth::State;
  Numbers Learners(uint32_t at_most) {
    core_.options.consensus.portions.learners = at_most;
    const std::vector<Voter> learners = ChooseLearners(core_);
    core_.consensus.SetLearners(now(), learners);
    Numbers numbers;
    for (const Voter& learner : learners)
      numbers.push_back(static_cast<int>(learner.id.low));
    return numbers;
  }
  std::vector<VoterHealth> Health() const {
    return JudgeVoters(core_, NodeId());
  }
};

TEST_F(VoterHealthTest, ASoleVoterToleratesNoFailure) {
  Lead();
  const Survival survival = FindSurvival(core_);
  EXPECT_TRUE(survival.has_majority);
  EXPECT_EQ(survival.deaths, 0);
}

TEST_F(VoterHealthTest, AKickedVoterCountsAsLeaving) {
  Lead();
  EXPECT_NE(JudgeVoters(core_, NodeId()).at(0).state,
            VoterHealth::State::kLeaving);
  EXPECT_EQ(JudgeVoters(core_, kSelf).at(0).state,
            VoterHealth::State::kLeaving);
}

// Its time of last answer starts at the present, but it may have failed.
TEST_F(VoterHealthTest, AVoterIsSilentUntilItsFirstAnswer) {
  Lead();
  Consensus& consensus = core_.consensus;
  consensus.ChangeVoters(core_.now.slow, {{kSelf, At(1)}, {kOther, At(2)}});
  Save();
  ASSERT_TRUE(core_.AnsweredLately(kOther));
  EXPECT_EQ(JudgeVoters(core_, NodeId()).at(1).state,
            VoterHealth::State::kSilent);
  const AppendReply reply = {.term = consensus.term(),
                             .accepted = true,
                             .index = consensus.last_index()};
  consensus.Receive(core_.now.slow, kOther, reply, core_.out);
  EXPECT_EQ(JudgeVoters(core_, NodeId()).at(1).state,
            VoterHealth::State::kPresent);
}

// After a stall, the leader's patience can outlast the failure detector.
TEST_F(VoterHealthTest, TheLastVoteDoesNotGoToAVoterThatHasFailed) {
  Lead({2, 3});
  Announce(3, Announced({.is_preferred = true}));
  const auto choose_without_2 = [this] {
    return ChooseVoters(core_.consensus.configuration().voters,
                        JudgeVoters(core_, Id(2)), 3);
  };
  Pass(absl::Milliseconds(1));
  HearOf(Fact(3, MemberState::kFailed));
  ASSERT_TRUE(core_.Answers(Id(3)));
  EXPECT_EQ(choose_without_2(), Voters({1}));
  Replicate(core_.options.consensus.heartbeat_interval);
  EXPECT_EQ(choose_without_2(), Voters({3})) << "its answer outweighs gossip";
}

TEST_F(VoterHealthTest, OnlyMembersThatCouldVoteReceiveTheLog) {
  Lead({}, {.kicked = {Id(2)}, .features = kNextFeatures});
  core_.profile.features = kNextFeatures;
  Meet({2, 3}, Announced({.features = kNextFeatures}));
  HearOf(Fact(4));
  Meet({5});
  const Address loopback = Address::V4(127, 0, 0, 1, 7000);
  HearOf({Id(6), loopback});
  core_.membership.NoteSpeaker(now(), Id(6), {loopback, loopback, true});
  EXPECT_EQ(Learners(9), Numbers{3});
  core_.options.local_addresses = {
      {At(2).ip}, {At(3).ip}, {At(4).ip}, {At(5).ip}};
  EXPECT_EQ(Learners(9), (Numbers{3, 6})) << "all are on one machine";
}

TEST_F(VoterHealthTest, ZonesTakeTurnsAmongMembersOfOneKind) {
  Lead();
  Meet({2}, Announced({.zone = "c"}));
  Meet({3}, Announced({.is_agent = true, .zone = "a"}));
  Meet({4}, Announced({.is_agent = true, .zone = "b"}));
  Meet({5, 6}, Announced({.is_preferred = true, .zone = "a"}));
  EXPECT_EQ(Learners(2), (Numbers{4, 5}));
  answering_ = {5};
  core_.consensus.ChangeVoters(now(), Voters({1, 5}));
  Commit();
  EXPECT_EQ(Learners(1), Numbers{4}) << "zone a has a voter";
}

TEST_F(VoterHealthTest, SilentLearnersAreReplacedInTurn) {
  Lead();
  Meet({2, 3, 4});
  for (const int learner : {2, 3, 4, 2}) {
    EXPECT_EQ(Learners(1), Numbers{learner});
    Pass(absl::Seconds(5));
  }
}

TEST_F(VoterHealthTest, AVoteThatIsFreeGoesToALearnerWithoutDelay) {
  Meet({2, 3, 4});
  Lead({2, 3});
  answering_ = {2, 4};
  Learners(1);
  Replicate(absl::Milliseconds(500));
  EXPECT_EQ(Health().size(), 3);
  EXPECT_EQ(JudgeVoters(core_, Id(3)).back().state, kReady);
  HearOf({Id(5), At(3)});
  core_.membership.NoteSpeaker(now(), Id(5), StreamFrom(3));
  EXPECT_EQ(Health().at(2).state, kCrashed) << "another process has its port";
  HearOf(Fact(3, MemberState::kLeft));
  EXPECT_EQ(Health().at(2).state, kLeaving);
  EXPECT_EQ(Health().back().state, kReady);
  HearOf(Fact(4, MemberState::kSuspect));
  EXPECT_EQ(Health().size(), 3);
}

TEST_F(VoterHealthTest, DuringAChangeTheWeakerListDecides) {
  Meet({2, 3, 4, 5, 6});
  Follow({2, 3, 4, 5, 6}, {.outgoing = Voters({1, 2, 3})});
  const Survival survival = FindSurvival(core_);
  EXPECT_EQ(survival.voters.size(), 6);
  EXPECT_TRUE(survival.voters[0].is_outgoing);
  EXPECT_EQ(survival.deaths, 1);
  core_.roster.Report(Id(4), {.failing = {Id(3)}});
  EXPECT_EQ(FindSurvival(core_).deaths, 1) << "only the leader's report counts";
  core_.roster.Report(kOther, {.failing = {Id(3)}});
  EXPECT_EQ(FindSurvival(core_).deaths, 0);
}

TEST_F(VoterHealthTest, TheLeaderOmitsAVoterThatReportsADiskProblem) {
  Meet({2, 3});
  Lead({2, 3});
  Announce(2, Announced({.zone = "a"}));
  Announce(3, Announced({.zone = "b"}));
  core_.options.zone = core_.profile.zone = "c";
  ASSERT_EQ(FindSurvival(core_).deaths, 1);
  ASSERT_TRUE(FindSurvival(core_).zones.at(0).is_loss_tolerated);
  Announce(3, Announced({.zone = "b", .has_disk_problem = true}));
  const Survival survival = FindSurvival(core_);
  EXPECT_TRUE(survival.voters.at(2).is_alive);
  EXPECT_EQ(survival.deaths, 0);
  EXPECT_FALSE(survival.zones.at(0).is_loss_tolerated);
  EXPECT_TRUE(survival.zones.at(1).is_loss_tolerated);
  answering_ = {2};
  Replicate(absl::Seconds(5));
  ASSERT_FALSE(core_.AnsweredLately(Id(3)));
  EXPECT_TRUE(FindSurvival(core_).voters.at(2).has_disk_problem)
      << "it may be unable to save the term";
  HearOf(Fact(3, MemberState::kFailed));
  EXPECT_FALSE(FindSurvival(core_).voters.at(2).has_disk_problem)
      << "a failed voter is missing, whatever it has reported";
}

TEST_F(VoterHealthTest, ListsTheZonesOfVotersAndOfLiveMembers) {
  core_.options.zone = "own";
  Meet({3}, Announced({.zone = "member"}));
  Meet({4}, Announced({.zone = "gone"}));
  Meet({5});
  HearOf(Fact(4, MemberState::kLeft));
  Announce(2, Announced({.zone = "voter"}));
  Follow({2});
  std::string zones;
  for (const Survival::Zone& zone : FindSurvival(core_).zones)
    zones += zone.name + " ";
  EXPECT_EQ(zones, "member own voter ");
  EXPECT_EQ(core_.Members().at(0).role, MemberRole::kLearner);
  EXPECT_EQ(core_.Members().at(1).zone, "member");
  for (int n = 6; n < 99; ++n) Meet({n}, Announced({.zone = Fact(n).name}));
  EXPECT_EQ(FindSurvival(core_).zones.size(), Survival::kZonesMax);
}

TEST_F(VoterHealthTest, AVoterLacksALogOnlyInAClusterWithDisks) {
  Meet({2, 3, 4});
  Follow({2, 3, 4});
  EXPECT_EQ(FindSurvival(core_).lacking_log_count(), 0);
  core_.options.keeps_log = true;
  EXPECT_EQ(FindSurvival(core_).lacking_log_count(), 3);
  core_.options.keeps_log = false;
  Announce(2, Announced({.keeps_log = true}));
  EXPECT_EQ(FindSurvival(core_).lacking_log_count(), 2);
}

TEST_F(VoterHealthTest, WithoutAQuorumNoFailureIsTolerated) {
  Follow({1, 2, 3});
  LoseLeader();
  const Survival survival = FindSurvival(core_);
  EXPECT_FALSE(survival.has_majority);
  EXPECT_EQ(survival.deaths, 0);
  EXPECT_EQ(survival.voters.at(2).address, At(3));
}

TEST_F(VoterHealthTest, AVoterIsNoCandidateForASecondVote) {
  Meet({2, 3});
  Lead({2, 3});
  Replicate(2 * core_.options.consensus.promote_after);
  EXPECT_EQ(Health().size(), 3);
}

}  // namespace
}  // namespace cachalot
