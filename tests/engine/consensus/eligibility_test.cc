// R12 of engine/membership/README.md.

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/consensus/voters.h"
#include "gtest/gtest.h"
#include "tests/engine/consensus/parts.h"

namespace cachalot {
namespace {

// Each word is a member, numbered from 1: an embedded application (e), a
// preferred one (p), an agent (a), a founder (f) or a member with a disk (d),
// an agent with its default directory (s), or a replica with a disk (r); and
// whether it is a voter (v), a crashed (c) or leaving (x) one, a steady learner
// (l) or a new one (n). A "-" marks one that declines. Returns the numbers of
// the next voters, or "stay".
std::string NextVoters(const std::string& members, int voters_max = 5) {
  using State = VoterHealth::State;
  std::vector<Voter> present;
  std::vector<VoterHealth> health;
  for (const absl::string_view word : absl::StrSplit(members, ' ')) {
    VoterHealth& member = health.emplace_back();
    member.voter = VoterOf(health.size());
    member.profile = {.is_announced = true,
                      .keeps_log = absl::StrContains("dsr", word[0]),
                      .is_agent = absl::StrContains("as", word[0]),
                      .is_founder = word[0] == 'f',
                      .is_preferred = word[0] == 'p',
                      .declines = word.back() == '-',
                      .may_vanish = absl::StrContains("sr", word[0])};
    member.is_steady = word[1] == 'l';
    if (word[1] == 'l' || word[1] == 'n') member.state = State::kReady;
    if (word[1] == 'c') member.state = State::kCrashed;
    if (word[1] == 'x') member.state = State::kLeaving;
    if (member.state != State::kReady) present.push_back(member.voter);
  }
  const auto chosen = ChooseVoters(present, health, voters_max);
  if (!chosen.has_value()) return "stay";
  std::string numbers;
  for (const Voter& voter : *chosen) absl::StrAppend(&numbers, voter.id.low);
  return numbers;
}

TEST(EligibilityTest, ApplicationsJoinAnAgentOnlyIfSomeVoteAlready) {
  EXPECT_EQ(NextVoters("av el el"), "stay");
  EXPECT_EQ(NextVoters("av av ac el"), "stay");
  EXPECT_EQ(NextVoters("av ev ev el el"), "12345");
}

TEST(EligibilityTest, AFounderTakesTheVotesOfAllApplications) {
  EXPECT_EQ(NextVoters("fv ev ev"), "1");
}

TEST(EligibilityTest, ThreeMembersOfABetterKindTakeAllVotes) {
  EXPECT_EQ(NextVoters("dv dv dv av av"), "123");
  EXPECT_EQ(NextVoters("av av av ev ev"), "123");
  EXPECT_EQ(NextVoters("pv pv pv ev ev"), "123");
}

TEST(EligibilityTest, AReplicaWithADiskGetsNoNewVote) {
  EXPECT_EQ(NextVoters("dv dv dv rl rl"), "stay");
  EXPECT_EQ(NextVoters("dv rl rl"), "stay");
  EXPECT_EQ(NextVoters("rv rl rl"), "stay");
  EXPECT_EQ(NextVoters("av rl rl rl"), "stay");
  EXPECT_EQ(NextVoters("dx rl"), "2");
}

TEST(EligibilityTest, ReplicasKeepTheirVotesUntilThereAreBetterVoters) {
  EXPECT_EQ(NextVoters("rv rv rv rl"), "stay");
  EXPECT_EQ(NextVoters("dv dv dv rv rv"), "123");
}

TEST(EligibilityTest, ADefaultDirectoryRanksBetweenMemoryAndAChosenOne) {
  EXPECT_EQ(NextVoters("sv sl sl"), "123");
  EXPECT_EQ(NextVoters("dv sl sl"), "stay");
  EXPECT_EQ(NextVoters("dv dv dv sl sl"), "stay");
  EXPECT_EQ(NextVoters("sv al al"), "stay");
  EXPECT_EQ(NextVoters("sv sv sv dl dl dl"), "456");
  EXPECT_EQ(NextVoters("dv dv sv"), "stay");
}

TEST(EligibilityTest, NewOrDecliningMembersDoNotCountTowardsTheThree) {
  EXPECT_EQ(NextVoters("ev an an an en"), "12345");
  EXPECT_EQ(NextVoters("dv dv av dl-"), "stay");
}

TEST(EligibilityTest, AMemberThatDeclinesNeverVotes) {
  EXPECT_EQ(NextVoters("ev ev ev-"), "1");
  EXPECT_EQ(NextVoters("ex dl-"), "stay");
  EXPECT_EQ(RankOf({.keeps_log = true, .declines = true}), 0);
}

TEST(EligibilityTest, OnlyTheLastVoteGoesToAnIneligibleMember) {
  EXPECT_EQ(NextVoters("ax el"), "2");
  EXPECT_EQ(NextVoters("ax av el el"), "2");
}

TEST(EligibilityTest, ABetterLearnerDisplacesAVoterOnceItIsSteady) {
  EXPECT_EQ(NextVoters("ev ev ev an", 3), "stay");
  EXPECT_EQ(NextVoters("ev ev ev al", 3), "124");
}

}  // namespace
}  // namespace cachalot
