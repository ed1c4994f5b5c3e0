#include <algorithm>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/node/node.h"
#include "engine/types/memory.h"
#include "engine/types/options.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

// How a node leaves, and that nobody who stays is worse off for it.

namespace cachalot {
namespace {

// How long it takes until all of `leavers`, asked at once, have left.
absl::Duration LeaveTime(TestCluster& cluster, const std::vector<int>& leavers,
                         LeaveRequested how = {}) {
  const absl::Duration begun = cluster.now();
  for (const int i : leavers) cluster.Deliver(i, how);
  for (const int i : leavers) {
    // As a process would exit.
    EXPECT_TRUE(cluster.RunUntil([&] { return cluster.has_left(i); })) << i;
  }
  for (const int i : leavers) cluster.Kill(i);
  return cluster.now() - begun;
}

bool CanLock(TestCluster& cluster, int node, std::string key) {
  AcquireRequest request = Wait(std::move(key), absl::Seconds(1));
  return cluster.Ask(node, std::move(request)).outcome == Outcome::kOk;
}

TEST(LeaveTest, TheOnlyVoterLeavesToALearner) {
  TestCluster cluster;
  cluster.Start(1, {1});
  cluster.Start(2, {1});
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.node(2).client().has_session(); }));
  cluster.Run(absl::Seconds(3));
  ASSERT_FALSE(cluster.node(1).consensus().IsVoter(cluster.node(2).id()));
  ASSERT_EQ(cluster.Ask(1, Try("a", absl::Hours(1))).outcome, Outcome::kOk);
  const RequestId waiter = cluster.Submit(2, Wait("a", absl::Seconds(20)));
  cluster.Run(absl::Milliseconds(100));
  EXPECT_LT(LeaveTime(cluster, {1}), absl::Milliseconds(50));
  ASSERT_TRUE(cluster.AnswerTo(waiter).has_value());
  EXPECT_EQ(cluster.AnswerTo(waiter)->outcome, Outcome::kOk);
  EXPECT_TRUE(CanLock(cluster, 2, "b"));
  EXPECT_EQ(cluster.Leader(), 2);
}

TEST(LeaveTest, TheOnlyVoterWaitsForOneThatHasJustJoined) {
  TestCluster cluster;
  cluster.Start(1, {1});
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == 1; }));
  cluster.Start(2, {1});
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return !cluster.node(1).membership().others().empty(); }));
  ASSERT_EQ(cluster.node(2).consensus().last_index(), LogIndex());
  // Not promote_after, which is longer.
  EXPECT_LT(LeaveTime(cluster, {1}), absl::Milliseconds(300));
  EXPECT_TRUE(CanLock(cluster, 2, "a"));
}

TEST(LeaveTest, ThreeBecomeNoneInEachOrder) {
  std::vector<int> order = {1, 2, 3};
  do {
    TestCluster cluster;
    StartThree(cluster);
    for (const int leaver : {order[0], order[1]}) {
      EXPECT_LT(LeaveTime(cluster, {leaver}), absl::Milliseconds(300));
      EXPECT_TRUE(CanLock(cluster, order[2], "a" + std::to_string(leaver)));
    }
    EXPECT_LT(LeaveTime(cluster, {order[2]}), absl::Milliseconds(20));
  } while (std::next_permutation(order.begin(), order.end()));
}

// A leader that seldom probes knows the others from gossip, and from their
// answers to its appends.
TEST(LeaveTest, TheLastVoterLeavesToOneThatItNeverProbed) {
  TestCluster cluster;
  const auto never_probe = [](NodeOptions& options) {
    options.membership.probe_interval = absl::Minutes(1);
  };
  cluster.Start(1, {1}, never_probe);
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == 1; }));
  // They ask node 1 alone.
  cluster.Start(2, {1}, never_probe);
  cluster.Start(3, {1}, never_probe);
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  EXPECT_LT(LeaveTime(cluster, {1}), absl::Milliseconds(300));
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() != 0; }));
  const int next = cluster.Leader();
  const int last = 5 - next;
  EXPECT_LT(LeaveTime(cluster, {next}), absl::Milliseconds(300));
  EXPECT_TRUE(CanLock(cluster, last, "a"));
}

// Only a member that is proven can be left the last vote.
TEST(LeaveTest, AVoterThatHasSpokenNeedsNoProbe) {
  TestCluster cluster;
  // Of each other, 2 and 3 get nothing but the messages of Raft.
  cluster.filter = [](int from, const Address& to, const std::string& sent) {
    return from == 1 || to == TestCluster::AddressOf(1) ||
           KindOfEncoded(sent) >= std::variant_size_v<MembershipMessage>;
  };
  for (const int node : {1, 2, 3}) {
    cluster.Start(node, {1}, [](NodeOptions& options) {
      options.membership.probe_interval = absl::Minutes(1);
    });
  }
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  const auto is_proven = [&] {
    return cluster.node(2).membership().ProvenSince(cluster.node(3).id()) !=
           SlowInstant::Never();
  };
  ASSERT_FALSE(is_proven());
  cluster.Kill(1);
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() != 0; }));
  EXPECT_TRUE(is_proven());
}

// The first alone votes, and is followed by one that knows the other by gossip.
TEST(LeaveTest, ALeaderLeavesToOneThatItNeverHeard) {
  TestCluster cluster;
  for (const int node : {1, 2, 3}) {
    cluster.Start(node, {1}, [](NodeOptions& options) {
      options.membership.probe_interval = absl::Minutes(1);
      options.consensus.voters_max = 1;
    });
    ASSERT_TRUE(cluster.RunUntil([&] { return CanLock(cluster, node, "a"); }));
  }
  EXPECT_LT(LeaveTime(cluster, {1}), absl::Milliseconds(300));
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() > 1; }));
  const int next = cluster.Leader();
  EXPECT_LT(LeaveTime(cluster, {next}), absl::Milliseconds(300));
  EXPECT_TRUE(CanLock(cluster, 5 - next, "b"));
}

// The leader leaves less than an election timeout after its election, so it
// knows only that the dead voter has not answered yet. Ids break ties, so each
// follower is the dead one in turn.
TEST(LeaveTest, ANewLeaderLeavesTheLastVoteToAVoterThatAnswers) {
  for (const int offset : {0, 1}) {
    SCOPED_TRACE(offset);
    TestCluster cluster;
    StartThree(cluster);
    const int first = cluster.Leader();
    cluster.CutOff(first);
    ASSERT_TRUE(cluster.RunUntil(
        [&] { return cluster.Leader() != 0 && cluster.Leader() != first; }));
    const int leader = cluster.Leader();
    const int dead = (leader + offset) % 3 + 1;
    const int survivor = (leader + 1 - offset) % 3 + 1;
    cluster.Kill(dead);
    cluster.Reconnect(first);
    EXPECT_LT(LeaveTime(cluster, {leader}), absl::Seconds(1));
    EXPECT_TRUE(CanLock(cluster, survivor, "a"));
  }
}

TEST(LeaveTest, ASuccessorThatLeavesTooKeepsTheClusterForANewMember) {
  const auto one_voter = [](NodeOptions& options) {
    options.consensus.voters_max = 1;
    options.is_agent = options.address != TestCluster::AddressOf(3);
    options.membership.gossip_interval = absl::Minutes(1);
  };
  TestCluster cluster;
  for (const int node : {1, 2}) cluster.Start(node, {1}, one_voter);
  cluster.Run(absl::Seconds(8));
  cluster.CutOff(2);
  cluster.Start(3, {1}, one_voter);
  ASSERT_TRUE(
      cluster.RunUntil([&] { return cluster.node(3).has_table_copy(); }));
  cluster.Reconnect(2);
  cluster.CutOff(3);
  ASSERT_EQ(cluster.node(2).membership().others().size(), 1);
  cluster.Deliver(1, LeaveRequested());
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Leader() == 2; }));
  cluster.Deliver(2, LeaveRequested());
  cluster.Run(absl::Milliseconds(200));
  cluster.Reconnect(3);
  EXPECT_TRUE(CanLock(cluster, 3, "a"));
}

TEST(LeaveTest, TwoOfThreeLeaveTogether) {
  for (const int stayer : {1, 2, 3}) {
    TestCluster cluster;
    StartThree(cluster);
    std::vector<int> leavers = {1, 2, 3};
    std::erase(leavers, stayer);
    EXPECT_LT(LeaveTime(cluster, leavers), absl::Milliseconds(500));
    EXPECT_TRUE(CanLock(cluster, stayer, "a"));
  }
}

TEST(LeaveTest, AllLeaveTogether) {
  for (int size = 1; size <= 7; ++size) {
    TestCluster cluster;
    std::vector<int> all;
    for (int i = 1; i <= size; ++i) {
      cluster.Start(i, {1});
      all.push_back(i);
    }
    cluster.Run(absl::Seconds(5));
    ASSERT_NE(cluster.Leader(), 0);
    EXPECT_LT(LeaveTime(cluster, all), absl::Milliseconds(500)) << size;
  }
}

// Its word that the cluster is over lets others begin the next one at once. So
// the others must not be able to go on with it.
TEST(LeaveTest, WhoEndsTheClusterHasTheOnlyVote) {
  TestCluster cluster;
  for (const int i : {1, 2, 3}) {
    cluster.Start(i, {1}, [](NodeOptions& o) { o.memory = Memory(); });
  }
  ASSERT_TRUE(cluster.RunUntil([&] { return AllVote(cluster, {1, 2, 3}); }));
  // The others never hear that they may go.
  cluster.filter = [](int, const Address&, const std::string& bytes) {
    const Message message = Decode(bytes)->message;
    const auto* const reply = std::get_if<LeaveReply>(&message);
    return reply == nullptr || reply->challenge != 0;
  };
  for (const int i : {1, 2, 3}) cluster.Deliver(i, LeaveRequested());
  int ended = 0;
  ASSERT_TRUE(cluster.RunUntil([&] {
    for (const int i : {1, 2, 3}) {
      const Memory* const memory = cluster.FindMemory(i);
      if (cluster.has_left(i) && memory->is_over) ended = i;
    }
    return ended != 0;
  }));
  for (const int i : {1, 2, 3}) {
    if (cluster.has_left(i)) cluster.Kill(i);
  }
  EXPECT_FALSE(cluster.RunUntil([&] { return cluster.Leader() != 0; },
                                absl::Seconds(4)));
}

// Whether it is about who is a member.
bool IsOfMembership(const std::string& bytes) {
  const absl::StatusOr<Envelope> envelope = Decode(bytes);
  const Message& message = envelope->message;
  return std::holds_alternative<Gossip>(message) ||
         std::holds_alternative<Ping>(message) ||
         std::holds_alternative<Ack>(message) ||
         std::holds_alternative<PushPull>(message);
}

// A fourth has joined, and only one of those that leave has heard of it.
TEST(LeaveTest, NobodyIsLeftBehindWhomTheLeaderDoesNotKnow) {
  TestCluster cluster;
  StartThree(cluster);
  const int informed = cluster.Leader() == 2 ? 3 : 2;
  cluster.filter = [informed](int from, const Address& to,
                              const std::string& bytes) {
    const bool is_with_fourth = from == 4 || to == TestCluster::AddressOf(4);
    const bool is_of_informed =
        from == informed || to == TestCluster::AddressOf(informed);
    return is_with_fourth ? is_of_informed
                          : from != informed || !IsOfMembership(bytes);
  };
  cluster.Start(4, {informed});
  ASSERT_TRUE(cluster.RunUntil([&] {
    return cluster.node(informed).membership().others().contains(
        cluster.node(4).id());
  }));
  // The leader asks last: otherwise it would hand over before the others ask.
  const int leader = cluster.Leader();
  for (const int leaver : {1, 2, 3}) {
    if (leaver != leader) cluster.Deliver(leaver, LeaveRequested());
  }
  cluster.Run(absl::Milliseconds(50));
  cluster.Deliver(leader, LeaveRequested());
  cluster.Run(absl::Milliseconds(300));
  cluster.filter = nullptr;
  for (const int leaver : {1, 2, 3}) {
    ASSERT_TRUE(cluster.RunUntil([&] { return cluster.has_left(leaver); }));
    cluster.Kill(leaver);
  }
  EXPECT_TRUE(CanLock(cluster, 4, "a"));
}

// It may mean that nobody stays. A fourth joins while it is on its way.
TEST(LeaveTest, APermissionIsOverWhenSomebodyComes) {
  TestCluster cluster;
  StartThree(cluster);
  const int leader = cluster.Leader();
  const int leaver = leader == 2 ? 3 : 2;
  std::string permission;
  bool is_lost = true;
  cluster.filter = [&](int, const Address& to, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    if (to != TestCluster::AddressOf(leaver) ||
        !std::holds_alternative<LeaveReply>(envelope->message)) {
      return true;
    }
    permission = bytes;
    return !is_lost;
  };
  cluster.Deliver(leaver, LeaveRequested());
  ASSERT_TRUE(cluster.RunUntil([&] { return !permission.empty(); }));
  cluster.Start(4, {leaver});
  ASSERT_TRUE(cluster.RunUntil([&] {
    return cluster.node(leaver).membership().others().contains(
        cluster.node(4).id());
  }));
  cluster.Deliver(leaver,
                  FrameReceived{TestCluster::AddressOf(leader), permission});
  EXPECT_FALSE(cluster.has_left(leaver));
  is_lost = false;
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.has_left(leaver); },
                               absl::Milliseconds(200)));
}

TEST(LeaveTest, ALearnerThatIsBeingMadeAVoterDoesNotGoFirst) {
  TestCluster cluster;
  cluster.Start(1, {1});
  cluster.Start(2, {1});
  cluster.Start(3, {1});
  ASSERT_TRUE(cluster.RunUntil([&] {
    return cluster.Leader() == 1 &&
           cluster.node(1).consensus().configuration().IsJoint();
  }));
  // They have not heard of it yet: were they to go now, the founder would have
  // no majority ever again.
  EXPECT_LT(LeaveTime(cluster, {2, 3}), absl::Milliseconds(500));
  EXPECT_TRUE(CanLock(cluster, 1, "a"));
}

TEST(LeaveTest, ALeaverThatIsCutOffGoesWhenItsTimeHasRunOut) {
  TestCluster cluster;
  StartThree(cluster);
  cluster.CutOff(3);
  EXPECT_EQ(LeaveTime(cluster, {3}, {.is_forced = true}), absl::Seconds(5));
  EXPECT_TRUE(CanLock(cluster, 1, "a"));
}

bool IsFailed(TestCluster& cluster, int node, const NodeId& id) {
  const auto& others = cluster.node(node).membership().others();
  return others.at(id).state == MemberState::kFailed;
}

TEST(LeaveTest, TheOnlyVoterWaitsForOneThatIsCutOff) {
  TestCluster cluster;
  cluster.Start(1, {1});
  cluster.Start(2, {1});
  cluster.Run(absl::Seconds(3));
  cluster.CutOff(2);
  // As TCP gives up. The kernel of a dead process would refuse a new stream.
  cluster.Deliver(1, LinkChanged{.peer = TestCluster::AddressOf(2)});
  ASSERT_TRUE(cluster.RunUntil(
      [&] { return IsFailed(cluster, 1, cluster.node(2).id()); }));
  cluster.Deliver(1, LeaveRequested());
  cluster.Run(absl::Seconds(1));
  ASSERT_FALSE(cluster.has_left(1));
  cluster.Reconnect(2);
  EXPECT_TRUE(cluster.RunUntil([&] { return cluster.has_left(1); },
                               absl::Milliseconds(3500)));
  cluster.Kill(1);
  EXPECT_TRUE(CanLock(cluster, 2, "a"));
}

TEST(LeaveTest, NobodyWaitsForTheDead) {
  for (const bool is_long_ago : {false, true}) {
    TestCluster cluster;
    cluster.Start(1, {1});
    cluster.Start(2, {1});
    cluster.Run(absl::Seconds(3));
    const NodeId dead = cluster.node(2).id();
    cluster.Kill(2);
    // As its kernel would have it.
    if (!is_long_ago) {
      cluster.Deliver(1, LinkChanged{.peer = TestCluster::AddressOf(2),
                                     .is_refused = true});
    }
    ASSERT_TRUE(cluster.RunUntil([&] { return IsFailed(cluster, 1, dead); }));
    if (is_long_ago) cluster.Run(absl::Seconds(10));
    EXPECT_LT(LeaveTime(cluster, {1}, {.is_forced = is_long_ago}),
              absl::Milliseconds(20));
  }
}

// Its permission was lost on the way: it is given again.
TEST(LeaveTest, AsksUntilItIsAnswered) {
  TestCluster cluster;
  StartThree(cluster);
  int lost = 0;
  cluster.filter = [&](int, const Address&, const std::string& bytes) {
    const absl::StatusOr<Envelope> envelope = Decode(bytes);
    return !std::holds_alternative<LeaveReply>(envelope->message) || ++lost > 3;
  };
  EXPECT_LT(LeaveTime(cluster, {cluster.Leader() == 3 ? 2 : 3}),
            absl::Milliseconds(500));
  EXPECT_EQ(lost, 4);
}

TEST(LeaveTest, TheLastMemberLeavesAtOnce) {
  TestCluster cluster;
  StartThree(cluster);
  for (const int i : {1, 2, 3}) {
    cluster.Deliver(i, LeaveRequested());
    ASSERT_TRUE(
        cluster.RunUntil([&] { return cluster.has_left(i); }, absl::Seconds(6)))
        << i;
    cluster.Kill(i);
    cluster.Run(absl::Milliseconds(500));
  }
}

// --- Members whose next process goes on --------------------------------------

void KeepLog(NodeOptions& options) { options.keeps_log = true; }

class PauseTest : public testing::Test {
 protected:
  PauseTest() {
    for (int node = 1; node <= 3; ++node) {
      cluster_.Start(node, {1}, [](NodeOptions& options) {
        KeepLog(options);
        options.memory = Memory();
      });
    }
    EXPECT_TRUE(cluster_.RunUntil([this] {
      return AllVote(cluster_, {1, 2, 3});
    }));
  }

  // How long it takes until it may end.
  absl::Duration Pause(int node) {
    const absl::Duration begun = cluster_.now();
    cluster_.Deliver(node, LeaveRequested{.comes_back = true});
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(node); }));
    cluster_.Kill(node);
    return cluster_.now() - begun;
  }

  TestCluster cluster_;
};

TEST_F(PauseTest, TheLeaderHandsOverAndComesBackAsTheSameVoter) {
  const int leader = cluster_.Leader();
  const int other = leader % 3 + 1;
  const NodeId id = cluster_.node(leader).id();
  ASSERT_EQ(cluster_.Ask(leader, Try("a", absl::Hours(1))).outcome,
            Outcome::kOk);
  const absl::Duration begun = cluster_.now();
  EXPECT_LT(Pause(leader), absl::Milliseconds(50));
  // Before anybody could have missed it, and what it held is free.
  EXPECT_TRUE(CanLock(cluster_, other, "a"));
  EXPECT_LT(cluster_.now() - begun, absl::Milliseconds(100));
  cluster_.Run(absl::Seconds(10));
  EXPECT_TRUE(cluster_.node(other).consensus().IsVoter(id));
  cluster_.StartWithDisk(leader, cluster_.DiskOf(leader),
                         [other](NodeOptions& options) {
                           KeepLog(options);
                           options.seeds = {TestCluster::AddressOf(other)};
                         });
  EXPECT_EQ(cluster_.node(leader).id(), id);
  EXPECT_EQ(cluster_.node(leader).options().seeds.size(), 2)
      << "each voter once";
  EXPECT_TRUE(cluster_.RunUntil([this] {
    return AllVote(cluster_, {1, 2, 3});
  }));
}

TEST_F(PauseTest, AllTogetherAreTheSameClusterAfterwards) {
  const ClusterId cluster = cluster_.node(1).identity().cluster;
  const FencingToken before = cluster_.Ask(1, Try("a")).token;
  for (const int node : {1, 2, 3}) {
    cluster_.Deliver(node, LeaveRequested{.comes_back = true});
  }
  const absl::Duration begun = cluster_.now();
  for (const int node : {1, 2, 3}) {
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(node); }));
    cluster_.Kill(node);
  }
  EXPECT_LT(cluster_.now() - begun, absl::Seconds(2));
  for (const int node : {1, 2, 3}) {
    cluster_.StartWithDisk(node, cluster_.DiskOf(node), KeepLog);
  }
  const absl::Duration started = cluster_.now();
  const Answer answer = cluster_.Ask(2, Wait("a", absl::Seconds(30)));
  EXPECT_EQ(answer.outcome, Outcome::kOk);
  EXPECT_GT(answer.token, before);
  EXPECT_LT(cluster_.now() - started, absl::Seconds(2)) << "no quarantine";
  EXPECT_EQ(cluster_.node(2).identity().cluster, cluster);
}

// `ssh` to one after the other. The last ones are without a majority, and
// nobody can close their sessions.
TEST_F(PauseTest, OneAfterTheOtherNobodyWaitsForLong) {
  for (const int node : {1, 2, 3}) {
    ASSERT_EQ(cluster_.Ask(node, Try(absl::StrCat("of ", node))).outcome,
              Outcome::kOk);
  }
  int first = cluster_.Leader();
  for (int i = 0; i < 3; ++i) {
    EXPECT_LT(Pause((first + i - 1) % 3 + 1), absl::Milliseconds(1600)) << i;
    cluster_.Run(absl::Milliseconds(100));
  }
}

TEST_F(PauseTest, WhoIsThenToldToLeaveLeavesForGood) {
  const int other = cluster_.Leader() % 3 + 1;
  const NodeId id = cluster_.node(other).id();
  // Its disk keeps it from going at once.
  cluster_.CutOff(other);
  cluster_.Deliver(other, LeaveRequested{.comes_back = true});
  cluster_.Deliver(other, LeaveRequested());
  cluster_.Reconnect(other);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(other); }));
  EXPECT_FALSE(cluster_.node(cluster_.Leader()).consensus().IsVoter(id));
}

// There may be more than are told in one step.
TEST_F(PauseTest, AllHoldersAreToldBeforeItGoes) {
  const int node = cluster_.Leader() % 3 + 1;
  for (int i = 0; i < 1200; ++i) {
    cluster_.Submit(node, Try(absl::StrCat("k", i), absl::Hours(1)));
  }
  cluster_.Run(absl::Seconds(1));
  ASSERT_EQ(cluster_.node(node).client().held_count(), 1200u);
  cluster_.CutOff(node);  // so that its time runs out
  cluster_.Deliver(node, LeaveRequested{.is_forced = true});
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(node); }));
  EXPECT_EQ(cluster_.notices().size(), 1200u);
}

// Programs that are members of their own live through a restart of all voters,
// as long as it takes less than their sessions.
TEST_F(PauseTest, AHolderThatLivesOnKeepsItsLock) {
  cluster_.Start(4, {1});
  ASSERT_TRUE(cluster_.RunUntil(
      [this] { return cluster_.node(4).client().has_session(); }));
  const Answer held = cluster_.Ask(4, Try("a", absl::Hours(1)));
  ASSERT_EQ(held.outcome, Outcome::kOk);
  ASSERT_FALSE(cluster_.node(1).consensus().IsVoter(cluster_.node(4).id()));
  for (const int node : {1, 2, 3}) cluster_.Kill(node);
  cluster_.Run(absl::Seconds(2));
  for (const int node : {1, 2, 3}) {
    cluster_.StartWithDisk(node, cluster_.DiskOf(node), KeepLog);
  }
  cluster_.Run(absl::Seconds(30));
  EXPECT_EQ(cluster_.node(4).client().held_count(), 1u);
  const Answer refused = cluster_.Ask(1, Try("a"));
  EXPECT_EQ(refused.outcome, Outcome::kHeld);
  EXPECT_EQ(refused.token, held.token);
  EXPECT_GT(cluster_.Ask(1, Try("b")).token, held.token);
}

// There is nothing to come back with.
TEST(LeaveTest, WhoKeepsNoLogLeavesForGood) {
  TestCluster cluster;
  StartThree(cluster);
  const NodeId id = cluster.node(3).id();
  cluster.Deliver(3, LeaveRequested{.comes_back = true});
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.has_left(3); }));
  EXPECT_FALSE(cluster.node(1).consensus().IsVoter(id));
}

}  // namespace
}  // namespace cachalot
