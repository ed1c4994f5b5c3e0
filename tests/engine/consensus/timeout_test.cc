// When elections and CheckQuorum are due (rules 22, 26, 35 and 36).

#include <cstdint>

#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "gtest/gtest.h"
#include "tests/engine/consensus/lone_consensus.h"
#include "tests/engine/consensus/parts.h"

namespace cachalot {
namespace {

using Role = Consensus::Role;

constexpr absl::Duration kBeat = absl::Milliseconds(50);
constexpr absl::Duration kTimeout = absl::Milliseconds(250);

VoteRequest Candidacy(uint64_t term, bool is_pre_vote,
                      uint64_t last_index = 1) {
  return {Term(term), LogIndex(last_index), Term(1), is_pre_vote};
}

class ConsensusTimeoutTest : public testing::Test {
 protected:
  ConsensusTimeoutTest() { Become(1); }

  void Become(uint64_t node) {
    lone_ = LoneConsensus(node);
    lone_.Restore(1, Voting({1, 2, 3}), {CommandEntry(1, "a")});
  }
  void HearLeader(uint64_t term = 1) {
    lone_.Receive(2, Append{.term = Term(term)});
  }
  void GetPreVote(uint64_t from) {
    lone_.Receive(
        from, VoteReply{.term = Term(2), .granted = true, .is_pre_vote = true});
  }
  void Stand() {
    lone_.PassToDeadline();
    GetPreVote(2);
    lone_.SaveAll();
  }
  absl::Duration TimeLeft() const {
    return machine_.NextDeadline() - lone_.now();
  }

  LoneConsensus lone_;
  Consensus& machine_ = lone_.machine();
};

TEST_F(ConsensusTimeoutTest, ALearnerForgetsASilentLeaderAndDoesNotStand) {
  Become(4);
  HearLeader();
  lone_.Pass(kTimeout);
  HearLeader();
  EXPECT_EQ(TimeLeft(), 4 * kTimeout);
  lone_.Pass(kTimeout);
  lone_.Receive(3, Candidacy(2, /*is_pre_vote=*/true));
  EXPECT_EQ(TimeLeft(), 3 * kTimeout);
  lone_.PassToDeadline();
  EXPECT_TRUE(machine_.leader().IsNone());
  EXPECT_EQ(machine_.role(), Role::kFollower);
  EXPECT_EQ(machine_.NextDeadline(), SlowInstant::Never());
}

TEST_F(ConsensusTimeoutTest, WhileItSavesATermItOnlyForgetsASilentLeader) {
  HearLeader(2);
  lone_.PassToDeadline();
  EXPECT_TRUE(machine_.leader().IsNone());
  EXPECT_EQ(machine_.role(), Role::kFollower);
  EXPECT_GT(TimeLeft(), kTimeout);
}

TEST_F(ConsensusTimeoutTest, AVoteAndItsSaveRestartTheTimerButOtherSavesDoNot) {
  lone_.Pass(kTimeout);
  lone_.Receive(2, Candidacy(1, /*is_pre_vote=*/false));
  EXPECT_GT(TimeLeft(), kTimeout);
  lone_.Flush();
  lone_.Pass(kTimeout);
  lone_.SaveAll();
  const absl::Duration left = TimeLeft();
  EXPECT_GT(left, 2 * kTimeout);
  machine_.RequestSave();
  lone_.SaveAll();
  EXPECT_EQ(TimeLeft(), left);
}

TEST_F(ConsensusTimeoutTest, ARepeatedCompletionDoesNotChangeTheSaveTime) {
  machine_.RequestSave();
  lone_.Flush();
  lone_.Pass(kBeat);
  lone_.SaveAll();
  Outbox out;
  machine_.NoteSaved(lone_.now(), machine_.saved(), out);
  machine_.RequestSave();
  lone_.Flush();
  machine_.NoteSaved(lone_.now(), machine_.saved(), out);
  EXPECT_EQ(machine_.SaveTime(lone_.now()), kBeat);
}

TEST_F(ConsensusTimeoutTest, PacketLossExtendsTheWaitForALeaderButNotForVotes) {
  machine_.SetRoundTrip(absl::Milliseconds(100));
  for (int stall = 0; stall < 8; ++stall) {
    lone_.Pass(3 * kBeat);
    HearLeader();
  }
  EXPECT_GT(TimeLeft(), 4 * absl::Milliseconds(100 + 200));
  lone_.PassToDeadline();
  EXPECT_LE(TimeLeft(), 2 * kTimeout);
}

TEST_F(ConsensusTimeoutTest, OnlyTheStallsOfVotersExtendCheckQuorum) {
  for (const uint64_t stalling : {3U, 4U}) {
    lone_ = LeaderOfThree();
    machine_.SetLearners(lone_.now(), VotersOf({4}));
    for (int beat = 1; beat <= 24; ++beat) {
      lone_.Pass(kBeat);
      lone_.AcknowledgeAll({2});
      if (beat % 3 == 0) lone_.AcknowledgeAll({stalling});
    }
    lone_.Pass(absl::Seconds(1));
    EXPECT_EQ(machine_.leads(), machine_.IsVoter(IdOf(stalling)));
  }
}

TEST_F(ConsensusTimeoutTest, ANewLeaderWaitsTwiceAsLongAsItsElectionTook) {
  Stand();
  lone_.Pass(absl::Seconds(1));
  lone_.Receive(2, VoteReply{.term = Term(2), .granted = true});
  EXPECT_TRUE(lone_.Take<Append>(3).has_value());
  lone_.Pass(absl::Seconds(2) - kTimeout);
  EXPECT_TRUE(machine_.leads());
  lone_.Pass(kTimeout);
  EXPECT_FALSE(machine_.leads());
}

TEST_F(ConsensusTimeoutTest, ADiskThatIsAlwaysBusyDoesNotHang) {
  lone_ = LeaderOfThree();
  for (int beat = 0; beat < 60; ++beat) {
    lone_.Propose("a");
    lone_.Flush();
    lone_.AcknowledgeAll({2, 3});
    lone_.Pass(kBeat);
    lone_.SaveNext();
    ASSERT_TRUE(machine_.leads());
  }
}

TEST_F(ConsensusTimeoutTest, AfterATimeoutItAsksEachOtherVoterOnce) {
  lone_ = LoneConsensus();
  lone_.Restore(1, Joint({1, 2, 4}, {1, 2, 3}), {});
  lone_.PassToDeadline();
  EXPECT_EQ(lone_.sent_count(), 3);
}

TEST_F(ConsensusTimeoutTest, AVoterThatGrantsAPreVoteWaitsForTheCandidate) {
  HearLeader();
  lone_.Pass(kTimeout);
  lone_.Receive(3, Candidacy(2, /*is_pre_vote=*/true));
  EXPECT_EQ(machine_.role(), Role::kFollower);
  EXPECT_GT(TimeLeft(), kTimeout);
}

TEST_F(ConsensusTimeoutTest,
       ACandidateThatGrantsAPreVoteWaitsDespiteItsLowerId) {
  Stand();
  lone_.Pass(kTimeout);
  lone_.Receive(3, Candidacy(3, /*is_pre_vote=*/true));
  EXPECT_GT(TimeLeft(), kTimeout);
}

TEST_F(ConsensusTimeoutTest, APreCandidateGivesWayToALongerLog) {
  lone_.PassToDeadline();
  lone_.Receive(3, Candidacy(2, /*is_pre_vote=*/true, /*last_index=*/2));
  GetPreVote(2);
  GetPreVote(3);
  EXPECT_EQ(machine_.term(), Term(1));
}

TEST_F(ConsensusTimeoutTest, ACandidateDoesNotGiveWayToARivalOfItsTerm) {
  Stand();
  lone_.Receive(3, Candidacy(2, /*is_pre_vote=*/false));
  EXPECT_EQ(machine_.role(), Role::kCandidate);
}

TEST_F(ConsensusTimeoutTest, LateVotesForAnEarlierProcessDoNotCount) {
  Stand();
  lone_.CrashAndRestore();
  lone_.PassToDeadline();
  lone_.Receive(2, VoteReply{.term = Term(2), .granted = true});
  lone_.Receive(3, VoteReply{.term = Term(2), .granted = true});
  EXPECT_FALSE(machine_.leads());
}

TEST_F(ConsensusTimeoutTest, ClusterTimeStandsStillUntilThereIsALog) {
  lone_ = LoneConsensus();
  lone_.Pass(absl::Minutes(1));
  LoneConsensus founder = lone_;
  founder.Lead({1});
  EXPECT_EQ(founder.machine().TimeAt(founder.now()), ClusterTime());
  lone_.Restore(1, Voting({1}), {CommandEntry(1, "a", 7)});
  EXPECT_EQ(machine_.TimeAt(lone_.now()), ClusterTime(7));
}

}  // namespace
}  // namespace cachalot
