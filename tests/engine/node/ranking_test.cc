// Who gets a vote (R12) and when a feature is enabled (R13), in whole clusters.

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/node/node.h"
#include "engine/types/command.h"
#include "engine/types/options.h"
#include "engine/wire/codec.h"
#include "gtest/gtest.h"
#include "tests/engine/testing/test_cluster.h"

namespace cachalot {
namespace {

using Kind = std::function<void(NodeOptions&)>;
using Numbers = std::set<int>;

void Application(NodeOptions& /*options*/) {}
void Agent(NodeOptions& options) { options.is_agent = true; }
void Durable(NodeOptions& options) {
  options.is_agent = options.keeps_log = true;
}
void WithDefaultDirectory(NodeOptions& options) {
  options.is_agent = options.keeps_log = options.may_vanish = true;
}
void DurableReplica(NodeOptions& options) {
  options.keeps_log = options.may_vanish = true;
}
void Declining(NodeOptions& options) { options.vote = VotePolicy::kNever; }
// UpgradeTest covers the waiting period.
void WithFeature(NodeOptions& options) {
  options.features = kNextFeatures;
  options.finalize_after = absl::Milliseconds(1);
}
void WithoutFeature(NodeOptions& options) { options.features = kAllFeatures; }

class RankingTest : public testing::Test {
 protected:
  // Node 1 bootstraps the cluster if it is the first to start.
  void Start(const Numbers& nodes, const Kind& kind) {
    for (const int node : nodes) {
      std::vector<int> seeds(started_.begin(), started_.end());
      std::erase(seeds, node);
      cluster_.Start(node, seeds.empty() ? std::vector{node} : seeds, kind);
      started_.insert(node);
    }
  }

  void Leave(int node) {
    cluster_.Deliver(node, LeaveRequested());
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(node); },
                                  absl::Seconds(2)));
    cluster_.Kill(node);
  }

  Node& leader() { return cluster_.node(cluster_.Leader()); }

  // By their addresses, whether they run or not.
  Numbers Voters() {
    if (cluster_.Leader() == 0) return {};
    if (!leader().consensus().configuration_settled()) return {};
    Numbers voters;
    for (const Voter& voter : leader().consensus().configuration().voters) {
      voters.insert(voter.address.ip.back());
    }
    return voters;
  }

  // The voters after the cluster has had time for every change.
  Numbers SettledVoters() {
    cluster_.Run(absl::Seconds(8));
    return Voters();
  }

  bool Grants(int node) {
    return cluster_.Ask(node, Wait("key", absl::Seconds(5))).outcome ==
           Outcome::kOk;
  }

  TestCluster cluster_;
  Numbers started_;
};

TEST_F(RankingTest, ApplicationsVoteAmongThemselves) {
  Start({1, 2, 3}, Application);
  EXPECT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
}

TEST_F(RankingTest, OneAgentOutlivesItsApplications) {
  for (const Kind& agent : {Kind(Agent), Kind(Durable)}) {
    cluster_ = TestCluster();
    started_.clear();
    Start({1}, agent);
    Start({2, 3}, Application);
    EXPECT_EQ(SettledVoters(), (Numbers{1}));
    cluster_.Kill(2);
    cluster_.Kill(3);
    EXPECT_TRUE(Grants(1));
  }
}

TEST_F(RankingTest, ADurableApplicationAloneInItsZoneGetsTheLogAndAVote) {
  const auto in_zone = [](const char* zone, bool is_agent) {
    return [=](NodeOptions& options) {
      options.keeps_log = true;
      options.is_agent = is_agent;
      options.zone = zone;
      options.consensus.voters_max = 3;
      options.consensus.portions.learners = 2;
    };
  };
  Start({1, 2, 3}, in_zone("a", true));
  Start({4, 5}, in_zone("b", true));
  ASSERT_EQ(SettledVoters().size(), 3);
  Start({6}, in_zone("c", false));
  EXPECT_TRUE(SettledVoters().contains(6));
}

TEST_F(RankingTest, APreferredMemberDoesNotWaitBehindTheVoterOfItsZone) {
  for (const int node : {1, 2, 3, 4}) {
    Start({node}, [node](NodeOptions& options) {
      Durable(options);
      options.zone = std::to_string(node % 3);
      options.vote = node == 4 ? VotePolicy::kPrefer : VotePolicy::kAuto;
      options.consensus.voters_max = 1;
      options.consensus.portions.learners = 2;
    });
  }
  EXPECT_EQ(SettledVoters(), (Numbers{4}));
}

TEST_F(RankingTest, ARestartedAgentFindsItsVoteFree) {
  Start({1, 2, 3}, Agent);
  Start({4, 5, 6, 7}, Application);
  ASSERT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
  Leave(3);
  EXPECT_EQ(SettledVoters().size(), 1);
  Start({3}, Agent);
  EXPECT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
}

TEST_F(RankingTest, AgentsTakeTheVotesOfApplications) {
  Start({1, 2, 3, 4, 5}, Application);
  ASSERT_EQ(SettledVoters().size(), 5);
  Start({6}, Agent);
  // One agent does not become the single point of failure.
  const Numbers voters = SettledVoters();
  EXPECT_EQ(voters.size(), 5);
  EXPECT_TRUE(voters.contains(6));
  Start({7, 8}, Agent);
  EXPECT_EQ(SettledVoters(), (Numbers{6, 7, 8}));
  EXPECT_TRUE(Grants(1));
}

TEST_F(RankingTest, AnAgentBecomesALearnerBeforeManyApplications) {
  Start({1}, Application);
  for (int node = 2; node <= 24; ++node) Start({node}, Application);
  ASSERT_EQ(SettledVoters().size(), 5);
  Start({25}, Agent);
  EXPECT_TRUE(SettledVoters().contains(25));
}

TEST_F(RankingTest, ApplicationsKeepTheClusterWhileItsOnlyAgentRestarts) {
  Start({1}, Agent);
  Start({2, 3, 4}, Application);
  ASSERT_EQ(SettledVoters(), (Numbers{1}));
  Leave(1);
  EXPECT_EQ(SettledVoters(), (Numbers{2, 3, 4}));
  Start({1}, [](NodeOptions& options) {
    options.is_agent = options.is_own_seed = true;
  });
  EXPECT_EQ(SettledVoters(), (Numbers{1}));
}

TEST_F(RankingTest, AMemberInACrashLoopDisplacesNoVoter) {
  Start({1, 2, 3}, Application);
  ASSERT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
  for (int start = 0; start < 4; ++start) {
    Start({4}, Agent);
    EXPECT_FALSE(cluster_.RunUntil([&] { return Voters().contains(4); },
                                   absl::Seconds(2)));
    cluster_.Kill(4);
  }
}

TEST_F(RankingTest, ADurableClusterGivesNoVoteToAMemberWithoutADisk) {
  Start({1, 2, 3}, Durable);
  Start({4, 5}, Agent);
  ASSERT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
  cluster_.Kill(3);
  cluster_.Run(absl::Seconds(70));
  EXPECT_EQ(Voters(), (Numbers{1, 2, 3}));
  EXPECT_EQ(leader().FindSurvival().lacking_log_count(), 0);
}

TEST_F(RankingTest, MembersThatMayVanishCostNoQuorum) {
  for (const Kind& kind : {Kind(DurableReplica), Kind(WithDefaultDirectory)}) {
    cluster_ = TestCluster();
    started_.clear();
    Start({1, 2, 3}, Durable);
    Start({4, 5}, kind);
    EXPECT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
    for (const int node : {3, 4, 5}) cluster_.Kill(node);
    cluster_.Run(absl::Seconds(2));
    EXPECT_TRUE(Grants(1));
  }
}

TEST_F(RankingTest, ASpareSoonReplacesAnAgentWithADefaultDirectory) {
  Start({1, 2, 3}, WithDefaultDirectory);
  ASSERT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
  EXPECT_EQ(leader().FindSurvival().lacking_log_count(), 0);
  cluster_.Kill(3);
  Start({4}, WithDefaultDirectory);
  EXPECT_EQ(SettledVoters(), (Numbers{1, 2, 4}));
}

TEST_F(RankingTest, AClusterIsConvertedOneAgentAtATime) {
  Start({1, 2, 3}, Agent);
  ASSERT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
  for (const int node : {1, 2, 3}) {
    Leave(node);
    Start({node}, Durable);
    ASSERT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
    for (const int asked : {1, 2, 3}) {
      EXPECT_EQ(cluster_.node(asked).FindSurvival().lacking_log_count(),
                3 - node);
    }
  }
  for (const int node : {1, 2, 3}) {
    cluster_.Kill(node);
    Start({node}, Agent);
    ASSERT_TRUE(
        cluster_.RunUntil([&] { return AllVote(cluster_, {1, 2, 3}); }));
  }
  EXPECT_EQ(leader().FindSurvival().lacking_log_count(), 0);
}

TEST_F(RankingTest, EveryVoterKnowsThatADiskHangs) {
  Start({1, 2, 3}, Durable);
  ASSERT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
  const auto all_say = [this](uint64_t deaths) {
    return cluster_.RunUntil([&] {
      return cluster_.node(1).FindSurvival().deaths == deaths &&
             cluster_.node(2).FindSurvival().deaths == deaths &&
             cluster_.node(3).FindSurvival().deaths == deaths;
    });
  };
  const int follower = cluster_.Leader() % 3 + 1;
  cluster_.HangDisk(follower);
  EXPECT_TRUE(all_say(0));
  cluster_.FreeDisk(follower);
  EXPECT_TRUE(all_say(1));
}

TEST_F(RankingTest, AMemberThatDeclinesNeverVotes) {
  Start({1, 2}, Application);
  Start({3, 4}, Declining);
  EXPECT_EQ(SettledVoters(), (Numbers{1}));
  EXPECT_TRUE(Grants(3));
}

TEST_F(RankingTest, AVoterThatRestartsAndDeclinesLosesItsVote) {
  Start({1, 2, 3, 4}, Durable);
  const Numbers voters = SettledVoters();
  const int voter = *voters.rbegin();
  cluster_.StartWithDisk(voter, cluster_.DiskOf(voter),
                         [](NodeOptions& options) {
                           Durable(options);
                           Declining(options);
                         });
  Numbers others = {1, 2, 3, 4};
  others.erase(voter);
  EXPECT_EQ(SettledVoters(), others);
}

TEST_F(RankingTest, APreferredMemberDisplacesAnEqualOne) {
  Start({1, 2, 3}, Agent);
  ASSERT_EQ(SettledVoters(), (Numbers{1, 2, 3}));
  Start({4}, [](NodeOptions& options) {
    Agent(options);
    options.vote = VotePolicy::kPrefer;
  });
  const Numbers voters = SettledVoters();
  EXPECT_EQ(voters.size(), 3);
  EXPECT_TRUE(voters.contains(4));
}

TEST_F(RankingTest, AFounderCannotDecline) {
  const NodeOptions options = {.address = TestCluster::AddressOf(1),
                               .bootstrap = true,
                               .vote = VotePolicy::kNever};
  EXPECT_TRUE(absl::IsInvalidArgument(Validate(options)));
}

TEST_F(RankingTest, AFeatureWaitsForEveryCopyOfTheLog) {
  Start({1}, WithoutFeature);
  Start({2, 3, 4}, WithFeature);
  ASSERT_EQ(SettledVoters().size(), 3);
  const int heir = *Voters().rbegin();
  const TransferLeaderRequest transfer = {.to = cluster_.node(heir).id()};
  ASSERT_EQ(cluster_.Ask(1, transfer).outcome, Outcome::kOk);
  cluster_.Run(absl::Seconds(2));
  EXPECT_EQ(leader().consensus().configuration().features, kAllFeatures);

  Leave(1);
  ASSERT_EQ(SettledVoters(), (Numbers{2, 3, 4}));
  for (const int node : {2, 3, 4}) {
    EXPECT_EQ(cluster_.node(node).consensus().configuration().features,
              kNextFeatures);
  }
}

TEST_F(RankingTest, TheFirstGrantOfAClusterHasItsClient) {
  Start({1}, WithFeature);
  const AcquireRequest acquire = {.key = "k",
                                  .ttl = absl::Minutes(1),
                                  .wait = absl::Minutes(1),
                                  .client = SharedBytes("ann")};
  ASSERT_EQ(cluster_.Ask(1, acquire).outcome, Outcome::kOk);
  EXPECT_EQ(cluster_.Ask(1, GetRequest{.key = "k"}).locks.at(0).client, "ann");
}

TEST_F(RankingTest, AMemberWithoutAnEnabledFeatureIsServedWithoutTheLog) {
  Start({1, 2}, WithFeature);
  ASSERT_EQ(SettledVoters(), (Numbers{1}));
  Start({3}, WithoutFeature);
  EXPECT_EQ(SettledVoters(), (Numbers{1}));
  EXPECT_EQ(cluster_.node(3).consensus().last_index(), LogIndex());
  EXPECT_TRUE(Grants(3));
}

// The leader may make a member a learner before it has heard its profile.
TEST_F(RankingTest, EntriesAreRefusedByAMemberThatLacksTheirFeatures) {
  Start({1}, WithFeature);
  cluster_.Run(absl::Seconds(4));
  Start({2}, WithFeature);
  Start({3}, WithoutFeature);
  std::vector<Envelope> appends;
  cluster_.filter = [&](int, const Address&, const std::string& bytes) {
    Envelope envelope = Decode(bytes).value();
    if (std::holds_alternative<Append>(envelope.message)) {
      appends.push_back(std::move(envelope));
    }
    return true;
  };
  cluster_.Run(absl::Seconds(2));
  cluster_.filter = nullptr;
  ASSERT_FALSE(appends.empty());
  const uint64_t refused = cluster_.node(3).stats().other_version;
  for (Envelope& append : appends) {
    append.to = cluster_.node(3).id();
    cluster_.Deliver(3, FrameReceived{.from = TestCluster::AddressOf(1),
                                      .bytes = Encode(append)});
  }
  EXPECT_EQ(cluster_.node(3).stats().other_version, refused + appends.size());
  EXPECT_EQ(cluster_.node(3).consensus().last_index(), LogIndex());
}

TEST_F(RankingTest, ALogWithAnUnknownFeatureIsNotOpened) {
  Start({1}, WithFeature);
  ASSERT_EQ(SettledVoters(), (Numbers{1}));
  const absl::Status status =
      Node::Create({.address = TestCluster::AddressOf(1)}, cluster_.NowAt(),
                   cluster_.DiskOf(1))
          .status();
  EXPECT_NE(status.message().find("feature"), std::string::npos) << status;
}

}  // namespace
}  // namespace cachalot
