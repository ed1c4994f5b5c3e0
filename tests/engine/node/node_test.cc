#include "engine/node/node.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/locks/token_counter.h"
#include "engine/record/fingerprint.h"
#include "engine/types/action.h"
#include "engine/types/command.h"
#include "engine/types/event.h"
#include "engine/types/limits.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

TEST(NodeTest, ALoneFounderLeadsAndGrants) {
  TestCluster cluster;
  cluster.Start(1, {1});
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == 1; }));
  const Answer answer = cluster.Ask(1, Try("a"));
  EXPECT_EQ(answer.outcome, Outcome::kOk);
  // The wall clock at the bootstrap, with the lower bits of the token base.
  EXPECT_EQ(answer.token.number() / 1'000'000, 2000u);
  EXPECT_EQ(answer.token.number() % TokenCounter::kStep, 101u);
}

TEST(NodeTest, ThreeNodesFindEachOtherAndAllVote) {
  TestCluster cluster;
  StartThree(cluster);
  for (const int i : {1, 2, 3}) {
    EXPECT_EQ(cluster.node(i).Members().size(), 3u);
    EXPECT_EQ(cluster.node(i).identity().cluster,
              cluster.node(1).identity().cluster);
  }
}

TEST(NodeTest, AnAnswerThatWaitedDuringAPauseRevivesNoBelief) {
  TestCluster cluster;
  StartThree(cluster);
  const int holder = cluster.Leader() % 3 + 1;
  ASSERT_EQ(cluster.Ask(holder, Try("a", absl::Hours(1))).outcome,
            Outcome::kOk);
  std::optional<FrameReceived> kept;  // the answer to the next keep-alive
  cluster.filter = [&](int from, const Address& to, const std::string& sent) {
    if (to == TestCluster::AddressOf(holder) &&
        std::holds_alternative<Replies>(Decode(sent)->message)) {
      kept = FrameReceived{TestCluster::AddressOf(from), sent};
    }
    return !kept.has_value();
  };
  ASSERT_TRUE(cluster.RunUntil([&] { return kept.has_value(); }));
  const Now now = cluster.NowAt();
  const FastInstant end = cluster.node(holder).client().session_belief_end();
  for (const bool is_late : {false, true}) {
    Node node = cluster.node(holder);
    const absl::Duration pause =
        end - now.fast - absl::Nanoseconds(is_late ? 0 : 1);
    static_cast<void>(node.Step({now.slow + pause, now.fast + pause}, *kept));
    EXPECT_GT(node.client().session_belief_end(), end);
    EXPECT_EQ(node.client().held_count(), is_late ? 0u : 1u);
  }
}

// An entry cannot be divided, and a slow link carries nothing else meanwhile.
TEST(NodeTest, ThousandsOfExpiriesAreManyEntries) {
  TestCluster cluster;
  cluster.Start(1, {1});
  cluster.Start(2, {1});
  ASSERT_TRUE(cluster.RunUntil([&] {
    return cluster.has(2) && cluster.node(2).client().has_session();
  }));
  const std::string key(1000, 'k');
  std::vector<RequestId> requests;
  for (int i = 0; i < 200; ++i) {
    requests.push_back(
        cluster.Submit(2, Try(absl::StrCat(key, i), absl::Seconds(5))));
  }
  cluster.Run(absl::Seconds(1));
  for (const RequestId request : requests) {
    ASSERT_EQ(cluster.AnswerTo(request)->outcome, Outcome::kOk);
  }
  cluster.Kill(2);  // else it would give them back in time
  const Consensus& consensus = cluster.node(1).consensus();
  const LogIndex before = consensus.last_index();
  cluster.Run(absl::Seconds(20));
  size_t bytes = 0;
  for (LogIndex i = before.Next(); i <= consensus.last_index(); i = i.Next()) {
    const size_t size = consensus.Find(i)->payload.size();
    EXPECT_LE(size, size_t{18} << 10);
    bytes += size;
  }
  EXPECT_GT(bytes, 200 * key.size());
  EXPECT_EQ(cluster.Ask(1, Try(absl::StrCat(key, 7))).outcome, Outcome::kOk);
}

// Its messages would have to wait for it.
TEST(NodeTest, AppliesALongLogInManySteps) {
  TestCluster cluster;
  cluster.Start(1, {1});
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == 1; }));
  for (int i = 0; i < 100; ++i) {
    ASSERT_EQ(cluster.Ask(1, Try(absl::StrCat("k", i))).outcome, Outcome::kOk);
  }
  cluster.Kill(1);
  cluster.StartWithDisk(1, cluster.DiskOf(1), [](NodeOptions& options) {
    options.consensus.portions.commands_per_turn = 1;
  });
  const Consensus& consensus = cluster.node(1).consensus();
  uint64_t most = 0;
  LogIndex last;
  ASSERT_TRUE(cluster.RunUntil([&] {
    const LogIndex applied = consensus.applied();
    most = std::max(most, applied.value() - last.value());
    last = applied;
    return consensus.HasCommittedInTerm() && consensus.HasAppliedAll();
  }));
  EXPECT_GT(last.value(), 100u);
  EXPECT_LE(most, 4u) << "one in each turn, and what holds no command";
}

// What one entry frees may take as long as a thousand others.
TEST(NodeTest, WhatAnEntryFreesCountsWhenALongLogIsApplied) {
  TestCluster cluster;
  cluster.Start(1, {1});
  cluster.Start(2, {1});
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.node(2).client().has_session(); }));
  for (int i = 0; i < 300; ++i) cluster.Submit(2, Try(absl::StrCat("k", i)));
  cluster.Run(absl::Seconds(1));
  const Consensus& before = cluster.node(1).consensus();
  ASSERT_EQ(cluster.node(1).table().lock_count(), 300u);
  cluster.Deliver(2, LeaveRequested());
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return cluster.node(1).table().lock_count() == 0; }));
  const LogIndex freed = before.applied();
  cluster.Run(absl::Seconds(1));
  ASSERT_EQ(cluster.Ask(1, Try("after")).outcome, Outcome::kOk);
  cluster.Kill(1);
  cluster.StartWithDisk(1, cluster.DiskOf(1), [](NodeOptions& options) {
    options.consensus.portions.commands_per_turn = 200;
  });
  const Consensus& consensus = cluster.node(1).consensus();
  bool has_rested = false;
  ASSERT_TRUE(cluster.RunUntil([&] {
    has_rested |= consensus.applied() == freed;
    return consensus.HasCommittedInTerm() && consensus.HasAppliedAll();
  }));
  EXPECT_TRUE(has_rested);
}

TEST(NodeTest, NodesThatWaitForTheirSeedFindItWhenItStartsLast) {
  TestCluster cluster;
  cluster.Start(2, {1});
  cluster.Start(3, {1});
  cluster.Run(absl::Seconds(20));
  EXPECT_EQ(cluster.Leader(), 0);
  cluster.Start(1, {1});
  EXPECT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
}

TEST(NodeTest, ThreeThatExpectEachOtherFoundOneCluster) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    TestCluster cluster(seed);
    for (const int i : {1, 2, 3}) {
      cluster.Start(i, {1, 2, 3}, [](NodeOptions& o) {
        o.founders = {"n1", "n2", "n3"};
      });
    }
    ASSERT_TRUE(cluster.RunUntil([&] {
      return AllVote(cluster, {1, 2, 3});
    })) << seed;
    EXPECT_EQ(cluster.node(1).identity().cluster,
              cluster.node(2).identity().cluster);
    EXPECT_EQ(cluster.node(1).identity().cluster,
              cluster.node(3).identity().cluster);
  }
}

TEST(NodeTest, OneHoldsAndTheOthersAreRefusedWithItsName) {
  TestCluster cluster;
  StartThree(cluster);
  const Answer first = cluster.Ask(1, Try("a"));
  ASSERT_EQ(first.outcome, Outcome::kOk);
  const Answer second = cluster.Ask(2, Try("a"));
  ASSERT_EQ(second.outcome, Outcome::kHeld);
  EXPECT_EQ(second.token, first.token);
  EXPECT_EQ(second.holder->holder_name, "n1");
  EXPECT_EQ(cluster.Ask(1, Try("a")).outcome, Outcome::kHeld);
}

TEST(NodeTest, AWaiterIsGrantedOnReleaseWithAHigherToken) {
  TestCluster cluster;
  StartThree(cluster);
  const Answer first = cluster.Ask(1, Try("a"));
  const RequestId waiter = cluster.Submit(2, Wait("a", absl::Seconds(20)));
  cluster.Run(absl::Seconds(1));
  EXPECT_FALSE(cluster.AnswerTo(waiter).has_value());
  const Answer released =
      cluster.Ask(1, ReleaseRequest{.key = "a", .token = first.token});
  EXPECT_EQ(released.outcome, Outcome::kOk);
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.AnswerTo(waiter).has_value(); }));
  EXPECT_EQ(cluster.AnswerTo(waiter)->outcome, Outcome::kOk);
  EXPECT_GT(cluster.AnswerTo(waiter)->token, first.token);
}

TEST(NodeTest, AWaitThatEndsIsAnsweredInTimeAndLeavesTheQueue) {
  TestCluster cluster;
  StartThree(cluster);
  const Answer first = cluster.Ask(1, Try("a"));
  const absl::Duration begun = cluster.now();
  const Answer waited = cluster.Ask(2, Wait("a", absl::Seconds(3)));
  EXPECT_EQ(waited.outcome, Outcome::kTimedOut);
  EXPECT_EQ(cluster.now() - begun, absl::Seconds(3));
  cluster.Run(absl::Seconds(1));
  cluster.Ask(1, ReleaseRequest{.key = "a", .token = first.token});
  EXPECT_EQ(cluster.Ask(3, Try("a")).outcome, Outcome::kOk);
}

TEST(NodeTest, ALockPassesOnWhenItsOwnLeaseEndsAndItsHolderKnewBefore) {
  TestCluster cluster;
  StartThree(cluster);
  const Answer first = cluster.Ask(1, Try("a", absl::Seconds(4)));
  const absl::Duration granted = cluster.now();
  const Answer second = cluster.Ask(2, Wait("a", absl::Seconds(20)));
  ASSERT_EQ(second.outcome, Outcome::kOk);
  EXPECT_GT(second.token, first.token);
  EXPECT_GE(cluster.now() - granted, absl::Milliseconds(3950));
  EXPECT_LE(cluster.now() - granted, absl::Milliseconds(4200));
  ASSERT_GE(cluster.notices().size(), 2u);
  EXPECT_EQ(cluster.notices()[0].second.belief, Belief::kSuspect);
  EXPECT_EQ(cluster.notices()[1].second.belief, Belief::kLost);
  EXPECT_EQ(cluster.notices()[1].second.reason, LossReason::kExpired);
}

TEST(NodeTest, ALeaseIsRenewed) {
  TestCluster cluster;
  StartThree(cluster);
  const Answer first = cluster.Ask(1, Try("a", absl::Seconds(4)));
  for (int i = 0; i < 5; ++i) {
    cluster.Run(absl::Seconds(3));
    EXPECT_EQ(cluster
                  .Ask(1, RenewRequest{.key = "a",
                                       .token = first.token,
                                       .ttl = absl::Seconds(4)})
                  .outcome,
              Outcome::kOk);
    EXPECT_EQ(cluster.Ask(2, Try("a")).outcome, Outcome::kHeld);
  }
}

TEST(NodeTest, TheLocksOfADeadProcessPassOnWhenItsSessionEnds) {
  TestCluster cluster;
  StartThree(cluster);
  const int holder = cluster.Leader() == 3 ? 2 : 3;
  ASSERT_EQ(cluster.Ask(holder, Try("a", absl::Hours(1))).outcome,
            Outcome::kOk);
  cluster.Run(absl::Seconds(5));
  const absl::Duration killed = cluster.now();
  cluster.Kill(holder);
  const int other = cluster.Leader();
  const Answer answer = cluster.Ask(other, Wait("a", absl::Seconds(30)));
  ASSERT_EQ(answer.outcome, Outcome::kOk);
  // The session lives for 10 s from its last keep-alive, 3.3 s ago at most.
  EXPECT_GE(cluster.now() - killed, absl::Seconds(6));
  EXPECT_LE(cluster.now() - killed, absl::Milliseconds(10500));
}

TEST(NodeTest, HeldLocksSurviveTheDeathOfTheLeader) {
  TestCluster cluster;
  StartThree(cluster);
  const int leader = cluster.Leader();
  const int holder = leader == 3 ? 2 : 3;
  const int third = 6 - leader - holder;
  const Answer first = cluster.Ask(holder, Try("a", absl::Hours(1)));
  cluster.Kill(leader);
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return cluster.Leader() != 0 && cluster.Leader() != leader; }));
  EXPECT_EQ(cluster.Ask(third, Try("a")).outcome, Outcome::kHeld);
  cluster.Run(absl::Seconds(30));
  EXPECT_EQ(cluster.Ask(third, Try("a")).token, first.token);
  for (const auto& [node, notice] : cluster.notices()) {
    EXPECT_NE(notice.belief, Belief::kLost);
  }
}

TEST(NodeTest, AKilledNodeComesBackAndVotesAgain) {
  TestCluster cluster;
  StartThree(cluster);
  for (int round = 0; round < 6; ++round) {
    const int victim = round % 3 + 1;
    cluster.Kill(victim);
    cluster.Run(absl::Seconds(1));
    cluster.Start(victim, {1, 2, 3},
                  [](NodeOptions& o) { o.bootstrap = false; });
    ASSERT_TRUE(cluster.RunUntil([&] {
      return AllVote(cluster, {1, 2, 3});
    })) << "round "
        << round;
    EXPECT_GE(cluster.node(victim).consensus().counters().snapshots_installed,
              1u);
  }
}

TEST(NodeTest, ALeaderWhoseDiskHangsMakesRoom) {
  TestCluster cluster;
  StartThree(cluster);
  const int hung = cluster.Leader();
  const int other = hung % 3 + 1;
  cluster.HangDisk(hung);
  // The others have it on disk, so nobody waits.
  EXPECT_EQ(cluster.Ask(other, Try("a")).outcome, Outcome::kOk);
  ASSERT_TRUE(cluster.RunUntil([&] {
    return cluster.Leader() != hung && !cluster.node(hung).consensus().leads();
  }));
  EXPECT_EQ(cluster.Ask(other, Try("b")).outcome, Outcome::kOk);
  cluster.Run(absl::Seconds(10));
  EXPECT_NE(cluster.Leader(), hung);
  cluster.FreeDisk(hung);
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  EXPECT_EQ(cluster.Ask(hung, Try("a")).outcome, Outcome::kHeld);
}

// It answers probes, so that membership calls it alive.
TEST(NodeTest, AVoterWhoseDiskHangsGivesItsVoteToAnother) {
  TestCluster cluster;
  const auto three_vote = [](NodeOptions& o) { o.consensus.voters_max = 3; };
  for (const int i : {1, 2, 3, 4}) cluster.Start(i, {1}, three_vote);
  std::vector<int> voters;
  std::vector<int> learners;
  ASSERT_TRUE(cluster.RunUntil([&] {
    voters.clear();
    learners.clear();
    if (cluster.Leader() == 0) return false;
    const Consensus& leader = cluster.node(cluster.Leader()).consensus();
    for (const int i : {1, 2, 3, 4}) {
      const bool votes = leader.IsVoter(cluster.node(i).id());
      (votes ? voters : learners).push_back(i);
    }
    return voters.size() == 3;
  }));
  const int hung = voters[0] == cluster.Leader() ? voters[1] : voters[0];
  cluster.HangDisk(hung);
  EXPECT_TRUE(cluster.RunUntil([&] {
    const Consensus& leader = cluster.node(cluster.Leader()).consensus();
    return leader.IsVoter(cluster.node(learners[0]).id()) &&
           !leader.IsVoter(cluster.node(hung).id());
  }));
}

// It answers, and has all that there is as long as nothing is added.
TEST(NodeTest, ALearnerWhoseDiskHangsIsGivenNoVote) {
  TestCluster cluster;
  const auto three_vote = [](NodeOptions& o) { o.consensus.voters_max = 3; };
  for (const int i : {1, 2, 3, 4, 5}) cluster.Start(i, {1}, three_vote);
  std::vector<int> learners;
  const auto votes = [&](int i) {
    const int leader = cluster.Leader();
    return leader != 0 &&
           cluster.node(leader).consensus().IsVoter(cluster.node(i).id());
  };
  ASSERT_TRUE(cluster.RunUntil([&] {
    learners.clear();
    for (const int i : {1, 2, 3, 4, 5}) {
      if (!votes(i)) learners.push_back(i);
    }
    return learners.size() == 2;
  }));
  cluster.Run(absl::Seconds(2));
  // Of two that are ready the one with the lower id is taken.
  if (cluster.node(learners[1]).id() < cluster.node(learners[0]).id()) {
    std::swap(learners[0], learners[1]);
  }
  cluster.HangDisk(learners[0]);
  cluster.Run(absl::Seconds(4));
  int victim = 1;
  while (victim == cluster.Leader() || !votes(victim)) ++victim;
  cluster.Kill(victim);
  ASSERT_TRUE(cluster.RunUntil([&] { return votes(learners[1]); }));
  EXPECT_FALSE(votes(learners[0]));
  cluster.FreeDisk(learners[0]);
}

// Answers take their time, whatever the options say.
TEST(NodeTest, VotersThatAnswerKeepTheirVotes) {
  TestCluster cluster;
  for (const int i : {1, 2, 3, 4, 5}) {
    cluster.Start(i, {1}, [](NodeOptions& o) {
      o.consensus.replace_voter_after = absl::ZeroDuration();
      o.consensus.voters_max = 3;
    });
  }
  ASSERT_TRUE(cluster.RunUntil([&] {
    return cluster.Leader() != 0 && cluster.node(cluster.Leader())
                                            .consensus()
                                            .configuration()
                                            .voters.size() == 3;
  }));
  cluster.Run(absl::Seconds(5));
  const auto voters = [&] {
    return cluster.node(cluster.Leader()).consensus().configuration().voters;
  };
  const std::vector<Voter> before = voters();
  const LogIndex last = cluster.node(cluster.Leader()).consensus().last_index();
  cluster.Run(absl::Seconds(10));
  EXPECT_EQ(voters(), before);
  EXPECT_LT(cluster.node(cluster.Leader()).consensus().last_index().value(),
            last.value() + 50);
}

// It proposed an expiry that was lost with its leadership. Nothing that is due
// later may wait for that entry.
TEST(NodeTest, ALeaderThatLostEntriesExpiresWhatIsDueWhenItLeadsAgain) {
  bool has_led_again = false;
  for (uint64_t seed = 1; seed <= 20 && !has_led_again; ++seed) {
    TestCluster cluster(seed);
    StartThree(cluster);
    const int first = cluster.Leader();
    cluster.Ask(first, Try("short", absl::Milliseconds(150)));
    cluster.CutOff(first);
    for (int i = 0; i < 240; ++i) {
      cluster.Submit(first, Try(absl::StrCat("lost", i), absl::Minutes(1)));
      cluster.Run(absl::Milliseconds(1));
    }
    ASSERT_TRUE(cluster.RunUntil(
        [&] { return cluster.Leader() != 0 && cluster.Leader() != first; }));
    cluster.Reconnect(first);
    ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
    const int second = cluster.Leader();
    if (second == first) continue;
    ASSERT_EQ(cluster.Ask(second, Try("b", absl::Minutes(1))).outcome,
              Outcome::kOk);
    cluster.Run(absl::Seconds(1));
    cluster.Kill(second);
    ASSERT_TRUE(cluster.RunUntil(
        [&] { return cluster.Leader() != 0 && cluster.Leader() != second; }));
    if (cluster.Leader() != first) continue;
    has_led_again = true;
    AcquireRequest wait = Try("b", absl::Minutes(1));
    wait.wait = absl::Seconds(30);
    EXPECT_EQ(cluster.Ask(first, wait).outcome, Outcome::kOk);
  }
  EXPECT_TRUE(has_led_again);
}

// In a large cluster most members have no log. Whom they ask for the leader is
// most often another of these.
TEST(NodeTest, AMemberWithoutTheLogNamesTheLeader) {
  constexpr int kMembers = 24;
  TestCluster cluster;
  for (int i = 1; i <= kMembers; ++i) cluster.Start(i, {1});
  std::vector<int> without_log;
  ASSERT_TRUE(cluster.RunUntil(
      [&] {
        without_log.clear();
        for (int i = 1; i <= kMembers; ++i) {
          const Node& node = cluster.node(i);
          if (!node.client().has_session()) return false;
          if (node.consensus().leader().IsNone()) without_log.push_back(i);
        }
        return without_log.size() == 3;
      },
      absl::Minutes(2)));
  const int asked = without_log[0];
  const int asks = without_log[1];
  std::optional<NodeId> named;
  cluster.filter = [&](int from, const Address& to, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    if (from == asked && to == TestCluster::AddressOf(asks) && envelope.ok()) {
      const auto* redirect = std::get_if<Redirect>(&envelope->message);
      if (redirect != nullptr) named = redirect->leader;
    }
    return true;
  };
  cluster.Deliver(
      asked,
      FrameReceived{.from = TestCluster::AddressOf(asks),
                    .bytes = Encode(Envelope{
                        .cluster = cluster.node(asked).identity().cluster,
                        .from = cluster.node(asks).id(),
                        .to = cluster.node(asked).id(),
                        .from_address = TestCluster::AddressOf(asks),
                        .message = Forward{.reads = {Read{.number = 1}}}})});
  cluster.Deliver(asked, TurnEnded());
  EXPECT_EQ(named, cluster.node(cluster.Leader()).id());
}

// Over slow links, votes would wait behind what is asked of each guess.
TEST(NodeTest, AGuessAtTheLeaderIsAskedForLittle) {
  TestCluster cluster;
  StartThree(cluster);
  const int leader = cluster.Leader();
  const int asks = leader == 1 ? 2 : 1;
  for (const int i : {1, 2, 3}) {
    if (i != asks) cluster.HangDisk(i);  // so that nobody is elected
  }
  for (int i = 0; i < 50; ++i) {
    cluster.Submit(asks, Try(absl::StrCat("k", i), absl::Minutes(1)));
  }
  cluster.Kill(leader);
  size_t most = 0;
  size_t asked = 0;
  cluster.filter = [&](int from, const Address&, const std::string& bytes) {
    if (from != asks || !cluster.node(asks).consensus().leader().IsNone()) {
      return true;
    }
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    if (!envelope.ok()) return true;
    if (const auto* forward = std::get_if<Forward>(&envelope->message)) {
      ++asked;
      most = std::max(most, forward->commands.size());
    }
    return true;
  };
  cluster.Run(absl::Seconds(4));
  EXPECT_GT(asked, 5u);
  EXPECT_LE(most, 4u);
}

// The members of the last run are still asked, whatever the name service says.
TEST(NodeTest, WhoComesBackAloneAsksWhomItRemembers) {
  TestCluster cluster;
  for (const int i : {1, 2, 3}) {
    cluster.Start(i, {1}, [](NodeOptions& o) {
      o.keeps_log = true;
      o.memory = Memory();
    });
  }
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  cluster.Run(absl::Seconds(5));
  const SavedState disk = cluster.DiskOf(3);
  ASSERT_TRUE(disk.memory.has_value());
  cluster.Kill(3);
  for (const int i : {1, 2, 3}) cluster.CutOff(i);
  cluster.StartWithDisk(3, disk);
  cluster.Run(absl::Seconds(1));
  cluster.Deliver(3, SeedsResolved{.seeds = {TestCluster::AddressOf(99)}});
  std::set<Address> asked;
  cluster.filter = [&](int from, const Address& to, const std::string&) {
    if (from == 3) asked.insert(to);
    return true;
  };
  cluster.Run(absl::Seconds(10));
  EXPECT_TRUE(asked.contains(TestCluster::AddressOf(1)));
  EXPECT_TRUE(asked.contains(TestCluster::AddressOf(2)));
}

TEST(NodeTest, ASeedThatRestartsWithItselfComesBackToItsCluster) {
  TestCluster cluster;
  StartThree(cluster);
  const Answer held = cluster.Ask(2, Try("a", absl::Hours(1)));
  const ClusterId before = cluster.node(2).identity().cluster;
  cluster.Kill(1);
  cluster.Start(1, {1});
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  EXPECT_EQ(cluster.node(1).identity().cluster, before);
  EXPECT_EQ(cluster.Ask(1, Try("a")).token, held.token);
}

TEST(NodeTest, TheSmallerOfTwoClustersEndsAndTokensRise) {
  TestCluster cluster;
  StartThree(cluster);
  cluster.CutOff(1);
  cluster.Kill(1);
  cluster.Run(absl::Seconds(12));
  // Born in isolation: nobody can tell it of the cluster it has forgotten.
  cluster.Start(1, {1});
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.node(1).client().has_session(); }));
  const Answer smaller = cluster.Ask(1, Try("b", absl::Hours(1)));
  ASSERT_EQ(smaller.outcome, Outcome::kOk);
  cluster.Reconnect(1);
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  EXPECT_TRUE(std::any_of(
      cluster.notices().begin(), cluster.notices().end(),
      [](const auto& n) { return n.second.reason == LossReason::kDissolved; }));
  EXPECT_GT(cluster.Ask(2, Try("b")).token, smaller.token);
}

// Whoever survives the loss of a majority is of no cluster that can agree on
// anything: it comes over to one that can.
TEST(NodeTest, ASurvivorOfALostMajorityJoinsTheNextBirth) {
  TestCluster cluster;
  StartThree(cluster);
  const Answer old = cluster.Ask(3, Try("a", absl::Hours(1)));
  cluster.Kill(1);
  cluster.Kill(2);
  cluster.Run(absl::Seconds(25));
  cluster.Start(1, {1});
  cluster.Start(2, {1});
  cluster.Run(limits::ValidityMax());  // the quarantine
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  const Answer answer = cluster.Ask(3, Try("a"));
  EXPECT_EQ(answer.outcome, Outcome::kOk);
  EXPECT_GT(answer.token, old.token);
}

TEST(NodeTest, FoundersThatHearEachOtherBadlyFoundOneClusterAllTheSame) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    TestCluster cluster(seed);
    Random random(seed, "loss");
    cluster.filter = [&](int, const Address&, const std::string&) {
      return cluster.now() > absl::Seconds(8) || random.Chance(1, 2);
    };
    for (const int i : {1, 2, 3}) {
      cluster.Start(i, {1, 2, 3}, [](NodeOptions& o) {
        o.founders = {"n1", "n2", "n3"};
      });
    }
    ASSERT_TRUE(cluster.RunUntil(
        [&] {
          return AllVote(cluster, {1, 2, 3});
        },
        absl::Seconds(60)))
        << seed;
  }
}

// A learner's leader may die, and the next not know of the learner.
TEST(NodeTest, ALearnerForgetsALeaderThatIsSilent) {
  TestCluster cluster;
  cluster.Start(1, {1});
  cluster.Start(2, {1});
  ASSERT_TRUE(cluster.RunUntil([&] {
    return cluster.node(2).consensus().leader() == cluster.node(1).id();
  }));
  cluster.Kill(1);
  cluster.Run(absl::Seconds(2));
  EXPECT_TRUE(cluster.node(2).consensus().leader().IsNone());
}

TEST(NodeTest, AHolderThatIsCutOffLosesBeliefBeforeAnotherIsGranted) {
  TestCluster cluster;
  StartThree(cluster);
  const int holder = cluster.Leader();
  ASSERT_EQ(cluster.Ask(holder, Try("a", absl::Hours(1))).outcome,
            Outcome::kOk);
  cluster.Run(absl::Seconds(5));
  cluster.CutOff(holder);
  const int other = holder == 1 ? 2 : 1;
  const RequestId waiter = cluster.Submit(other, Wait("a", absl::Seconds(60)));
  const auto lost = [&] {
    return std::any_of(
        cluster.notices().begin(), cluster.notices().end(), [&](const auto& n) {
          return n.first == holder && n.second.belief == Belief::kLost;
        });
  };
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return lost() || cluster.AnswerTo(waiter).has_value(); }));
  EXPECT_TRUE(lost());
  EXPECT_FALSE(cluster.AnswerTo(waiter).has_value());
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.AnswerTo(waiter).has_value(); }));
  EXPECT_EQ(cluster.AnswerTo(waiter)->outcome, Outcome::kOk);
}

TEST(NodeTest, LeavingFreesLocksAtOnceAndHandsOverTheVote) {
  TestCluster cluster;
  StartThree(cluster);
  const int leaver = cluster.Leader();
  const int other = leaver == 1 ? 2 : 1;
  ASSERT_EQ(cluster.Ask(leaver, Try("a", absl::Hours(1))).outcome,
            Outcome::kOk);
  const absl::Duration asked = cluster.now();
  cluster.Deliver(leaver, LeaveRequested());
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.has_left(leaver); }));
  EXPECT_LE(cluster.now() - asked, absl::Seconds(2));
  EXPECT_EQ(cluster.Ask(leaver, Try("b")).outcome, Outcome::kLeaving);
  cluster.Kill(leaver);
  EXPECT_EQ(cluster.Ask(other, Wait("a", absl::Seconds(2))).outcome,
            Outcome::kOk);
}

// Answers of theirs that waited in their streams arrive when they have long
// been cut off.
TEST(NodeTest, LearnersAreNotPromotedByAnswersThatWereLongOnTheirWay) {
  TestCluster cluster;
  cluster.Start(1, {1});
  cluster.Start(2, {1});
  cluster.Start(3, {1});
  const auto is_close = [&](int i) {
    return cluster.node(1).consensus().CloseSince(cluster.node(i).id()) !=
           SlowInstant::Never();
  };
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return cluster.Leader() == 1 && is_close(2) && is_close(3); }));
  std::vector<std::string> late;
  bool is_cut = false;
  cluster.filter = [&](int from, const Address& to, const std::string& bytes) {
    if (from != 1 && to != TestCluster::AddressOf(1)) return true;
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    const bool is_answer =
        std::holds_alternative<AppendReply>(envelope->message);
    if (!is_cut && is_answer) late.push_back(bytes);
    return !is_cut && !is_answer;
  };
  cluster.Run(absl::Milliseconds(300));
  is_cut = true;
  ASSERT_GE(late.size(), 2u);
  for (const std::string& bytes : late) {
    cluster.Run(absl::Milliseconds(300));
    cluster.Deliver(
        1, FrameReceived{.from = TestCluster::AddressOf(2), .bytes = bytes});
    cluster.Run(absl::Milliseconds(200));
  }
  EXPECT_EQ(cluster.node(1).consensus().configuration().voters.size(), 1u);
  EXPECT_FALSE(cluster.node(1).consensus().configuration().IsJoint());
}

// More members than the leader replicates to: the others forward, and stay.
TEST(NodeTest, MembersWithoutTheLogTakeLocksToo) {
  constexpr int kNodes = 26;
  TestCluster cluster;
  for (int i = 1; i <= kNodes; ++i) cluster.Start(i, {1});
  const auto all_have_sessions = [&] {
    for (int i = 1; i <= kNodes; ++i) {
      if (!cluster.node(i).client().has_session()) return false;
    }
    return true;
  };
  ASSERT_TRUE(cluster.RunUntil(all_have_sessions));
  std::vector<NodeId> ids;
  for (int i = 1; i <= kNodes; ++i) ids.push_back(cluster.node(i).id());
  cluster.Run(absl::Seconds(40));
  const NodeId leader = cluster.node(cluster.Leader()).id();
  int without_log = 0;
  for (int i = 1; i <= kNodes; ++i) {
    const Node& node = cluster.node(i);
    EXPECT_EQ(node.id(), ids[static_cast<size_t>(i - 1)]);
    const bool has_log = node.consensus().last_index() > LogIndex();
    if (!has_log) ++without_log;
    EXPECT_EQ(node.has_table_copy(), has_log) << i;
    EXPECT_EQ(node.leader(), leader) << i;
    EXPECT_EQ(cluster.Ask(i, Try(std::to_string(i))).outcome, Outcome::kOk);
    const Answer local = node.LocalLocks({}, cluster.NowAt());
    if (has_log) {
      EXPECT_EQ(local.outcome, Outcome::kOk) << i;
    } else {
      EXPECT_EQ(local.outcome, Outcome::kUnavailable) << i;
      EXPECT_THAT(local.text, testing::HasSubstr("without --local")) << i;
    }
  }
  EXPECT_GT(without_log, 0);
}

// Starts more nodes than voters and learners together. Returns one that has no
// log; 0 if all have it.
int StartOneWithoutLog(TestCluster& cluster) {
  constexpr int kNodes = 26;
  for (int i = 1; i <= kNodes; ++i) cluster.Start(i, {1});
  cluster.Run(absl::Seconds(8));
  for (int i = kNodes; i > 0; --i) {
    if (cluster.node(i).consensus().last_index() == LogIndex()) return i;
  }
  return 0;
}

// It asks the leader that answered, and does not search for another.
TEST(NodeTest, AMemberWithoutTheLogStaysWithTheLeaderThatAnswersIt) {
  TestCluster cluster;
  const int other = StartOneWithoutLog(cluster);
  ASSERT_NE(other, 0);
  int asked = 0;
  cluster.filter = [&](int from, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    const bool is_forward =
        envelope.ok() && std::holds_alternative<Forward>(envelope->message);
    if (from == other && is_forward) ++asked;
    return true;
  };
  cluster.Run(absl::Seconds(15));
  EXPECT_LE(asked, 7) << "a keep-alive every 3.3 s, and no more";
  // And finds the next one when this one is gone.
  const int first = cluster.Leader();
  cluster.Kill(first);
  EXPECT_TRUE(cluster.RunUntil(
      [&] {
        return cluster.Leader() != 0 && cluster.Leader() != first &&
               cluster.node(other).leader() ==
                   cluster.node(cluster.Leader()).id();
      },
      absl::Seconds(8)));
  EXPECT_TRUE(cluster.node(other).client().has_session());
  EXPECT_EQ(cluster.Ask(other, Try("k")).outcome, Outcome::kOk);
}

TEST(NodeTest, AMemberWithoutTheLogFreesItsLocksWhenItLeaves) {
  TestCluster cluster;
  const int other = StartOneWithoutLog(cluster);
  ASSERT_NE(other, 0);
  ASSERT_EQ(cluster.Ask(other, Try("k")).outcome, Outcome::kOk);
  const RequestId waiter = cluster.Submit(1, Wait("k", absl::Minutes(1)));
  cluster.Deliver(other, LeaveRequested());
  EXPECT_TRUE(
      cluster.RunUntil([&] { return cluster.AnswerTo(waiter).has_value(); },
                       absl::Milliseconds(100)));
}

// --- Who speaks for whom ----------------------------------------------------

// As node `from` would send it.
void Forge(TestCluster& cluster, int from, int to, Message message) {
  const Node& sender = cluster.node(from);
  Envelope envelope{.cluster = sender.identity().cluster,
                    .from = sender.id(),
                    .to = cluster.node(to).id(),
                    .from_address = TestCluster::AddressOf(from),
                    .message = std::move(message)};
  cluster.Deliver(to, FrameReceived{.from = TestCluster::AddressOf(from),
                                    .bytes = Encode(envelope)});
}

struct ThreeNodes {
  ThreeNodes() {
    StartThree(cluster);
    leader = cluster.Leader();
    holder = leader == 1 ? 2 : 1;
    stranger = 6 - leader - holder;
  }
  // One in which the holder never takes the stranger for the leader.
  TestCluster cluster{/*seed=*/4};
  int leader, holder, stranger;
};

TEST(SpokesmanTest, ACommandForTheSessionOfAnotherIsDropped) {
  ThreeNodes three;
  TestCluster& cluster = three.cluster;
  const FencingToken token = cluster.Ask(three.holder, Try("k")).token;
  const SessionId victim = cluster.node(three.holder).client().session();
  Acquire acquire;
  acquire.session = victim;
  acquire.sequence = Sequence(100);
  acquire.key = "other";
  acquire.ttl = absl::Seconds(5);
  Renew renew;
  renew.session = victim;
  renew.sequence = Sequence(101);
  renew.key = "k";
  renew.token = token;
  renew.ttl = absl::Hours(1);
  Release release;
  release.session = victim;
  release.sequence = Sequence(102);
  release.key = "k";
  release.token = token;
  Withdraw withdraw;
  withdraw.session = victim;
  withdraw.sequence = Sequence(103);
  withdraw.key = "k";
  withdraw.acquire = Sequence(1);
  SessionId next = victim;
  ++next.number;
  const std::vector<LockCommand> commands = {
      OpenSession{.session = next, .ttl = absl::Seconds(10), .name = "x"},
      KeepAlive{.session = victim,
                .renewal = 1000,
                .first_outstanding = Sequence(1000)},
      CloseSession{.session = victim},
      acquire,
      renew,
      release,
      withdraw};
  for (const LockCommand& command : commands) {
    Forge(cluster, three.stranger, three.leader,
          Forward{.commands = {command}});
  }
  cluster.Run(absl::Seconds(2));
  const Node& leader = cluster.node(three.leader);
  EXPECT_EQ(leader.stats().impersonations, commands.size());
  const std::optional<LockInfo> lock =
      leader.table().Find("k", leader.table().time());
  ASSERT_TRUE(lock.has_value());
  EXPECT_EQ(lock->token, token);
  EXPECT_EQ(lock->holder, victim);
  EXPECT_LT(lock->lease_remaining, absl::Minutes(1));
  EXPECT_EQ(leader.table().lock_count(), 1u);
  EXPECT_EQ(leader.table().session_count(), 3u);
  EXPECT_EQ(cluster.Ask(three.stranger, Try("k")).outcome, Outcome::kHeld);
  EXPECT_EQ(
      cluster.Ask(three.holder, ReleaseRequest{.key = "k", .token = token})
          .outcome,
      Outcome::kOk);
}

// The rest of what it brings is served.
TEST(SpokesmanTest, WhatComesWithAStolenCommandIsServed) {
  ThreeNodes three;
  TestCluster& cluster = three.cluster;
  Acquire own;
  own.session = cluster.node(three.stranger).client().session();
  own.sequence = Sequence(1);
  own.key = "own";
  own.ttl = absl::Seconds(5);
  constexpr FencingToken kAbove(uint64_t{1} << 40);
  Forge(
      cluster, three.stranger, three.leader,
      Forward{.commands = {
                  CloseSession{
                      .session = cluster.node(three.holder).client().session()},
                  BeginTerm{.grace = absl::Seconds(5), .token_base = kAbove},
                  own}});
  cluster.Run(absl::Seconds(1));
  const Node& leader = cluster.node(three.leader);
  EXPECT_EQ(leader.stats().impersonations, 1u);
  EXPECT_EQ(leader.table().session_count(), 3u);
  EXPECT_LT(leader.table().last_token(), kAbove);
  EXPECT_TRUE(leader.table().Find("own", leader.table().time()).has_value());
}

TEST(SpokesmanTest, AnswersCountOnlyFromWhomWeAsked) {
  ThreeNodes three;
  TestCluster& cluster = three.cluster;
  const FencingToken token = cluster.Ask(three.holder, Try("k")).token;
  const Node& holder = cluster.node(three.holder);
  const SessionId session = holder.client().session();
  Reply gone;
  gone.kind = Reply::Kind::kSessionGone;
  gone.session = session;
  Reply revoked;
  revoked.kind = Reply::Kind::kRevoked;
  revoked.session = session;
  revoked.key = "k";
  revoked.token = token;
  Reply kept;
  kept.kind = Reply::Kind::kKept;
  kept.session = session;
  kept.index = LogIndex(1000);
  // So that its next keep-alive is without an answer.
  cluster.filter = [&](int from, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    return from != three.leader || !envelope.ok() ||
           !std::holds_alternative<Replies>(envelope->message);
  };
  cluster.Run(absl::Seconds(4));
  const FastInstant end = holder.client().session_belief_end();
  for (uint64_t renewal = 1; renewal < 10; ++renewal) {
    kept.renewal = renewal;
    Forge(cluster, three.stranger, three.holder, Replies{.replies = {kept}});
  }
  Forge(cluster, three.stranger, three.holder,
        Replies{.replies = {gone, revoked}});
  Forge(cluster, three.stranger, three.holder, Redirect{.busy = true});
  EXPECT_EQ(holder.stats().unasked, 11u);
  EXPECT_EQ(holder.client().session(), session);
  EXPECT_EQ(holder.client().session_belief_end(), end);
  EXPECT_EQ(holder.client().held_count(), 1u);
  cluster.filter = nullptr;
  cluster.Run(absl::Seconds(4));
  EXPECT_GT(holder.client().session_belief_end(), end);
}

// It was asked while it led.
TEST(SpokesmanTest, AFormerLeaderMayStillAnswerWhatItWasAsked) {
  ThreeNodes three;
  TestCluster& cluster = three.cluster;
  const int former = three.leader;
  // The answer is kept back until somebody else leads.
  std::vector<std::string> kept_back;
  cluster.filter = [&](int from, const Address& to, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    const bool is_answer =
        from == former && to == TestCluster::AddressOf(three.holder) &&
        envelope.ok() && std::holds_alternative<Replies>(envelope->message);
    if (is_answer) kept_back.push_back(bytes);
    return !is_answer;
  };
  const RequestId request = cluster.Submit(three.holder, Try("k"));
  cluster.Run(absl::Milliseconds(50));
  ASSERT_FALSE(kept_back.empty());
  EXPECT_FALSE(cluster.AnswerTo(request).has_value());
  cluster.CutOff(former);
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return cluster.Leader() != former && cluster.Leader() != 0; }));
  if (!cluster.AnswerTo(request).has_value()) {
    cluster.Deliver(three.holder,
                    FrameReceived{.from = TestCluster::AddressOf(former),
                                  .bytes = kept_back.front()});
  }
  EXPECT_TRUE(cluster.AnswerTo(request).has_value());
  EXPECT_EQ(cluster.node(three.holder).stats().unasked, 0u);
}

TEST(NodeTest, ListsAreTheLeadersAndLinearizable) {
  TestCluster cluster;
  StartThree(cluster);
  const Answer held = cluster.Ask(2, Try("a"));
  const Answer listed = cluster.Ask(3, ListLocksRequest());
  ASSERT_EQ(listed.outcome, Outcome::kOk);
  ASSERT_EQ(listed.locks.size(), 1u);
  EXPECT_EQ(listed.locks[0].token, held.token);
  EXPECT_EQ(listed.locks[0].holder_name, "n2");
  const Answer members = cluster.Ask(3, ListMembersRequest());
  ASSERT_EQ(members.outcome, Outcome::kOk);
  EXPECT_EQ(members.members.size(), 3u);
}

// The leader has to do other things between them.
TEST(NodeTest, ManyListsAreAnsweredOneAfterTheOther) {
  TestCluster cluster;
  StartThree(cluster);
  const int leader = cluster.Leader();
  for (size_t i = 0; i < limits::kListLocksMax; ++i) {
    cluster.Submit(leader, Try(absl::StrCat("k", i)));
  }
  cluster.Run(absl::Seconds(1));
  // So that one answer proves all of them at once.
  const absl::Duration heard_from = cluster.now() + absl::Milliseconds(20);
  cluster.filter = [&](int, const Address&, const std::string& bytes) {
    return !std::holds_alternative<AppendReply>(Decode(bytes)->message) ||
           cluster.now() > heard_from;
  };
  std::vector<RequestId> lists;
  for (int i = 0; i < 12; ++i) {
    lists.push_back(cluster.Submit(leader, ListLocksRequest()));
  }
  const auto answered = [&] {
    return absl::c_count_if(lists, [&](RequestId list) {
      return cluster.AnswerTo(list).has_value();
    });
  };
  ASSERT_TRUE(cluster.RunUntil([&] { return answered() > 0; }));
  EXPECT_LE(answered(), 4) << "in one turn";
  ASSERT_TRUE(cluster.RunUntil([&] { return answered() == 12; }));
  for (const RequestId list : lists) {
    EXPECT_EQ(cluster.AnswerTo(list)->locks.size(), limits::kListLocksMax);
  }
}

// Who asks for a list asks again and again until it is there. Each answer may
// be a megabyte.
TEST(NodeTest, AListThatIsAskedForTwiceIsSentOnce) {
  TestCluster cluster;
  StartThree(cluster);
  const int leader = cluster.Leader();
  const int asker = leader % 3 + 1;
  const absl::Duration heard_from = cluster.now() + absl::Milliseconds(200);
  int asked = 0;
  int answers = 0;
  cluster.filter = [&](int, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    const Message& message = envelope->message;
    if (const auto* forward = std::get_if<Forward>(&message)) {
      asked += static_cast<int>(forward->reads.size());
    } else if (const auto* replies = std::get_if<Replies>(&message)) {
      answers += static_cast<int>(replies->reads.size());
    }
    return !std::holds_alternative<AppendReply>(message) ||
           cluster.now() > heard_from;
  };
  const RequestId list = cluster.Submit(asker, ListLocksRequest());
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.AnswerTo(list).has_value(); }));
  cluster.Run(absl::Seconds(1));
  EXPECT_EQ(cluster.Leader(), leader);
  EXPECT_GT(asked, 1);
  EXPECT_EQ(answers, 1);
}

TEST(NodeTest, RequestsThatBreakALimitAreRefusedWithAReason) {
  TestCluster cluster;
  StartThree(cluster);
  EXPECT_EQ(cluster.Ask(1, Try("")).outcome, Outcome::kInvalid);
  const Answer long_key = cluster.Ask(1, Try(std::string(1025, 'k')));
  EXPECT_EQ(long_key.outcome, Outcome::kInvalid);
  EXPECT_NE(long_key.text.find("1024"), std::string::npos);
  EXPECT_EQ(cluster.Ask(1, Try(std::string(1024, 'k'))).outcome, Outcome::kOk);
  EXPECT_EQ(cluster.Ask(1, Try("a", absl::Milliseconds(99))).outcome,
            Outcome::kInvalid);
  EXPECT_EQ(cluster.Ask(1, Try("a", absl::Hours(25))).outcome,
            Outcome::kInvalid);
  const Answer renew =
      cluster.Ask(1, RenewRequest{.key = "a", .ttl = absl::Seconds(1)});
  EXPECT_EQ(renew.outcome, Outcome::kNotHeld);
  EXPECT_EQ(cluster.Ask(1, ReleaseRequest{.key = "a"}).outcome,
            Outcome::kNotHeld);
}

TEST(NodeTest, GarbageIsCountedAndDropped) {
  TestCluster cluster;
  StartThree(cluster);
  cluster.Deliver(1, DatagramReceived{.bytes = "garbage"});
  cluster.Deliver(1, FrameReceived{.bytes = std::string(100, '\0')});
  EXPECT_EQ(cluster.node(1).stats().undecodable, 2u);
  EXPECT_EQ(cluster.Ask(1, Try("a")).outcome, Outcome::kOk);
}

// What waits for a leader comes all at once, and may be more than one turn
// takes: it would be refused for ever.
TEST(NodeTest, MoreThanATurnTakesHasATurnOfItsOwn) {
  TestCluster cluster;
  for (int node = 1; node <= 3; ++node) {
    cluster.Start(node, {1}, [](NodeOptions& options) {
      options.consensus.portions.proposals_per_turn = 1;
    });
  }
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  const int asker = cluster.Leader() == 1 ? 2 : 1;
  cluster.CutOff(asker);
  const std::vector<RequestId> requests = {cluster.Submit(asker, Try("a")),
                                           cluster.Submit(asker, Try("b")),
                                           cluster.Submit(asker, Try("c"))};
  size_t most = 0;
  cluster.filter = [&](int from, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    if (from != asker || !envelope.ok()) return true;
    if (const auto* sent = std::get_if<Forward>(&envelope->message)) {
      most = std::max(most, sent->commands.size());
    }
    return true;
  };
  cluster.Reconnect(asker);
  cluster.Run(absl::Seconds(3));
  EXPECT_GE(most, 3u);
  for (const RequestId request : requests) {
    const std::optional<Answer> answer = cluster.AnswerTo(request);
    ASSERT_TRUE(answer.has_value());
    EXPECT_EQ(answer->outcome, Outcome::kOk);
  }
}

bool GrantsALock(const std::string& frame) {
  const absl::StatusOr<Envelope> envelope = Decode(frame);
  if (!envelope.ok()) return false;
  const auto* replies = std::get_if<Replies>(&envelope->message);
  return replies != nullptr &&
         std::any_of(replies->replies.begin(), replies->replies.end(),
                     [](const Reply& reply) {
                       return reply.kind == Reply::Kind::kAnswered &&
                              reply.outcome == Outcome::kOk &&
                              !reply.token.IsNone();
                     });
}

// A process sleeps while its lock passes from one of its callers to another. It
// learns of both in one step.
TEST(NodeTest, WhoLosesALockHearsSoBeforeAnotherCallerHasIt) {
  TestCluster cluster;
  StartThree(cluster);
  const int number = cluster.Leader() == 1 ? 2 : 1;
  ASSERT_EQ(cluster.Ask(number, Try("k", absl::Seconds(1))).outcome,
            Outcome::kOk);
  cluster.Submit(number, Wait("k", absl::Seconds(20)));
  cluster.Run(absl::Milliseconds(100));
  Node sleeper = cluster.node(number);
  std::optional<FrameReceived> grant;
  cluster.filter = [&](int from, const Address& to, const std::string& bytes) {
    if (to == TestCluster::AddressOf(number) && GrantsALock(bytes)) {
      grant = {.from = TestCluster::AddressOf(from), .bytes = bytes};
    }
    return true;
  };
  ASSERT_TRUE(cluster.RunUntil([&] { return grant.has_value(); }));
  std::vector<std::string> told;
  for (const Event& event : std::vector<Event>{*grant, TurnEnded()}) {
    for (const Action& action : sleeper.Step(cluster.NowAt(), event)) {
      const auto* notice = std::get_if<NotifyHolder>(&action);
      const bool is_loss = notice != nullptr && notice->belief == Belief::kLost;
      if (is_loss) told.push_back("lost");
      if (std::holds_alternative<AnswerRequest>(action)) {
        told.push_back("granted");
      }
    }
  }
  EXPECT_EQ(told, (std::vector<std::string>{"lost", "granted"}));
}

TEST(NodeTest, ACopyGoesOnByItself) {
  TestCluster cluster;
  StartThree(cluster);
  const Node copy = cluster.node(1);
  EXPECT_EQ(FingerprintOf(copy), FingerprintOf(cluster.node(1)));
  cluster.Ask(1, Try("a"));
  EXPECT_NE(FingerprintOf(copy), FingerprintOf(cluster.node(1)));
}

}  // namespace
}  // namespace cachalot
