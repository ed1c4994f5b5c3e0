// Rules of which a breach only costs time, because a timeout makes up for it.
// Node 1 is the one that is tested.

#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "gtest/gtest.h"
#include "tests/engine/consensus/lone_consensus.h"
#include "tests/engine/consensus/parts.h"

namespace cachalot {
namespace {

using enum Consensus::Role;
constexpr absl::Duration kTimeout = absl::Milliseconds(250);

// Has one entry, and has just heard node 2 lead term 1.
LoneConsensus FollowerAmong(const std::vector<uint64_t>& voters,
                            uint64_t node = 1) {
  LoneConsensus lone(node);
  lone.Restore(1, Voting(voters), {CommandEntry(1, "a")});
  lone.Receive(2, Append{.term = Term(1)});
  lone.Ignore();
  return lone;
}

absl::Duration TimeLeft(const LoneConsensus& lone) {
  return lone.machine().NextDeadline() - lone.now();
}

VoteRequest PreVote(uint64_t last_index) {
  return {Term(2), LogIndex(last_index), Term(1), /*is_pre_vote=*/true};
}

// Rule 36.
TEST(PromptnessTest, AVoterWaitsOnceInATermForACandidateThatItSupports) {
  LoneConsensus lone = FollowerAmong({1, 2, 3});
  lone.Pass(kTimeout);
  lone.Receive(3, PreVote(1));
  EXPECT_GT(TimeLeft(lone), kTimeout);
  lone.Pass(kTimeout);
  lone.Receive(3, PreVote(1));
  EXPECT_LE(TimeLeft(lone), kTimeout);
}

TEST(PromptnessTest, AVoterWaitsAgainAfterItHasHeardItsLeader) {
  LoneConsensus lone = FollowerAmong({1, 2, 3});
  for (int silence = 0; silence < 2; ++silence) {
    lone.Pass(lone.machine().election_timeout());
    const SlowInstant before = lone.machine().NextDeadline();
    lone.Receive(3, PreVote(1));
    EXPECT_GT(lone.machine().NextDeadline(), before) << silence;
    lone.Receive(2, Append{.term = Term(1),
                           .previous_index = LogIndex(1),
                           .previous_term = Term(1)});
  }
}

TEST(PromptnessTest, OfTwoCandidatesTheLongerLogOrElseTheLowerIdGoesOn) {
  const auto goes_on = [](uint64_t rival, uint64_t last_index) {
    LoneConsensus lone = FollowerAmong({1, 2, 3, 4, 5}, /*node=*/3);
    lone.PassToDeadline();
    lone.Receive(rival, PreVote(last_index));
    for (const uint64_t voter : {1u, 2u, 5u})
      lone.Receive(voter, VoteReply{Term(2), true, true});
    return lone.machine().role() == kCandidate;
  };
  EXPECT_TRUE(goes_on(4, 1));
  EXPECT_FALSE(goes_on(4, 2));
  EXPECT_FALSE(goes_on(1, 1));
}

// Rule 31.
TEST(PromptnessTest, AVoterStandsAtOnceInPlaceOfOneWithAShorterLog) {
  for (const bool votes : {true, false}) {
    LoneConsensus lone = FollowerAmong({2, 3, 4}, votes ? 4 : 1);
    lone.Receive(3, PreVote(0));
    EXPECT_EQ(lone.machine().role(), kFollower) << "it hears its leader";
    lone.Pass(kTimeout);
    lone.Receive(3, PreVote(0));
    EXPECT_EQ(lone.Take<VoteRequest>(2).has_value(), votes);
    lone.Receive(3, PreVote(0));
    EXPECT_FALSE(lone.Take<VoteRequest>(2).has_value());
  }
}

// Rule 26.
TEST(PromptnessTest, AnElectionGetsTheTimeThatSavingAVoteTakes) {
  LoneConsensus lone = FollowerAmong({1, 2, 3});
  lone.Pass(kTimeout);
  lone.Receive(3, VoteRequest{Term(2), LogIndex(1), Term(1)});
  lone.Flush();
  for (int i = 0; i < 4; ++i) lone.Pass(kTimeout);
  EXPECT_EQ(lone.machine().role(), kFollower);
  lone.SaveNext();
  EXPECT_EQ(lone.machine().SaveTime(lone.now()), 4 * kTimeout);
  EXPECT_GT(TimeLeft(lone), 5 * kTimeout);
}

TEST(PromptnessTest, ASlowDiskDoesNotDelayTheElectionAfterAnotherSave) {
  for (const bool has_voted : {true, false}) {
    LoneConsensus lone = FollowerAmong({1, 2, 3});
    lone.Pass(kTimeout);
    lone.Receive(3, VoteRequest{Term(2), LogIndex(has_voted ? 1 : 0), Term(1)});
    if (has_voted) lone.Receive(3, Append{.term = Term(2)});
    lone.Flush();
    lone.Pass(kTimeout);
    lone.SaveNext();
    EXPECT_LE(TimeLeft(lone), kTimeout);
  }
}

TEST(PromptnessTest, AFollowerThatSavesAnswersEachRoundOnceWithWhatItHas) {
  LoneConsensus lone = FollowerAmong({1, 2, 3});
  Append append = {.term = Term(1),
                   .previous_index = LogIndex(1),
                   .previous_term = Term(1),
                   .read_round = 8,
                   .entries = {CommandEntry(1, "b")}};
  for (const uint64_t round : {8u, 9u, 9u}) {
    append.read_round = round;
    lone.Receive(2, append);
    lone.Flush();
  }
  EXPECT_EQ(lone.sent_count(), 1u);
  EXPECT_EQ(lone.Take<AppendReply>(2).value().index, LogIndex(1));
}

TEST(PromptnessTest, EachStepOfACatchUpAsksForTheNextTurn) {
  LoneConsensus lone = LeaderOfThree();
  lone.Apply();
  const auto flushes = [&lone] {
    const bool is_needed = lone.machine().NeedsFlush();
    lone.Ignore();
    lone.Flush();
    return is_needed && !lone.machine().NeedsFlush();
  };
  const auto refuse = [&lone](uint64_t last) {
    const Append probe = lone.Take<Append>(4).value();
    lone.Receive(4, AppendReply{Term(1), false, LogIndex(last), Term(1),
                                probe.previous_index});
  };
  lone.machine().SetLearners(lone.now(), VotersOf({4}));
  EXPECT_TRUE(flushes());
  lone.machine().SetLearners(lone.now(), VotersOf({4}));
  EXPECT_FALSE(lone.machine().NeedsFlush());
  refuse(1);
  EXPECT_TRUE(flushes());
  refuse(0);
  EXPECT_TRUE(flushes());
  lone.StoreSnapshot("table");
  lone.Propose("x");
  EXPECT_TRUE(flushes());
  for (const uint64_t received : {2u, 5u}) {
    lone.Receive(4, SnapshotReply{Term(1), LogIndex(2), received});
    EXPECT_TRUE(flushes());
  }
  EXPECT_EQ(lone.Take<Append>(4).value().entries.size(), 1u);
  EXPECT_TRUE(lone.machine().CloseSince(IdOf(4)) == lone.now());
}

TEST(PromptnessTest, ABrokenStreamIsProbedWithTheNextHeartbeat) {
  LoneConsensus lone = LeaderOfThree();
  lone.Ignore();
  lone.machine().NoteLinkDown(IdOf(2));
  lone.Propose("x");
  lone.Flush();
  EXPECT_FALSE(lone.Take<Append>(2).has_value());
  lone.PassToDeadline();
  lone.Flush();
  EXPECT_TRUE(lone.Take<Append>(2).value().entries.empty());
  EXPECT_FALSE(lone.Take<Append>(2).has_value());
}

TEST(PromptnessTest, AFollowerThatWasAwayForLongGetsTheLatestSnapshot) {
  LoneConsensus lone = LeaderOfThree();
  lone.machine().NoteLinkDown(IdOf(3));
  int chunks = 0;
  LogIndex offered;
  for (int beat = 0; beat < 540; ++beat) {
    if (beat < 200) lone.Propose("x");
    lone.Pass(absl::Milliseconds(50));
    lone.SaveAll();
    lone.AcknowledgeAll({2});
    lone.Apply();
    if (lone.machine().wants_compaction()) lone.StoreSnapshot("table");
    if (const auto chunk = lone.Take<SnapshotChunk>(3)) {
      ++chunks;
      offered = chunk->index;
    }
    lone.Ignore();
  }
  EXPECT_LT(chunks, 12) << "the pauses double";
  EXPECT_GE(offered, lone.machine().log().base_index());
}

TEST(PromptnessTest, ALeaverHearsOfItsRemovalWithoutAskingAgain) {
  LoneConsensus lone = LeaderOfThree();
  lone.Receive(3, LeaveIntent{.asked_at = 5});
  lone.Receive(3, LeaveIntent{.asked_at = 4, .is_retracted = true});  // late
  lone.Receive(2, LeaveIntent());
  lone.machine().ChangeVoters(lone.now(), VotersOf({1, 2}));
  for (int step = 0; step < 2; ++step) {
    lone.SaveAll();
    lone.Ignore();
    lone.AcknowledgeAll({2});
  }
  EXPECT_EQ(lone.Take<LeaveReply>(3).value().asked_at, 5u);
  EXPECT_EQ(lone.Take<Append>(3).value().commit, lone.machine().last_index());
  lone.PassToDeadline();
  EXPECT_EQ(lone.sent_count(), 1u) << "a heartbeat to node 2";
  lone.Receive(2, Append{.term = Term(2)});
  lone.Receive(3, LeaveIntent());
  EXPECT_FALSE(lone.machine().HasLeavers());
}

}  // namespace
}  // namespace cachalot
