#include "sim/recovery/election.h"

#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "gtest/gtest.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/judge/judge.h"
#include "sim/run/mistakes.h"
#include "sim/run/parts.h"
#include "sim/run/plan.h"
#include "sim/world/choices.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

// The leader has begun to hand all votes to a voter that is then forced out.
class InterruptedHandoverTest : public testing::Test {
 protected:
  const NodeId heir_ = {1, 1};
  const NodeId leader_ = {2, 2};
  const NodeId follower_ = {3, 3};
  const Configuration before_ = {.voters = {{heir_}, {leader_}, {follower_}}};
  const Configuration joint_ = {.voters = {{heir_}},
                                .outgoing = before_.voters};
};

TEST_F(InterruptedHandoverTest, TheChangeInOneLogBlocksEveryElection) {
  EXPECT_FALSE(CanElect({{leader_, Term(2), LogIndex(72), joint_},
                         {follower_, Term(2), LogIndex(71), before_}}));
}

TEST_F(InterruptedHandoverTest, ALaterTermOutvotesTheChange) {
  EXPECT_TRUE(CanElect({{leader_, Term(2), LogIndex(72), joint_},
                        {follower_, Term(3), LogIndex(71), before_}}));
}

TEST_F(InterruptedHandoverTest, TheHeirWouldHaveCompletedIt) {
  EXPECT_TRUE(CanElect({{leader_, Term(2), LogIndex(72), joint_},
                        {heir_, Term(2), LogIndex(51), before_}}));
}

// Three durable founders, of which one is enough to vote.
Plan PlanOfOneVote() {
  Plan plan = Plan::ForMistakes(
      {.all_found = true, .mistakes = {MistakeTrial::Mistake::kAllLeave}});
  plan.trial = {};
  for (HostOptions& host : plan.hosts) host.node.consensus.voters_max = 1;
  return plan;
}

// The two that remain are a quorum of the committed voters, so the cluster
// seems able to go on.
TEST(InterruptedHandoverRunTest, TheOperatorRecoversTheCluster) {
  const Plan plan = PlanOfOneVote();
  ChoiceSource choices(1);
  World world(plan.world, &choices);
  for (const HostOptions& host : plan.hosts) world.AddHost(host);
  Judge judge(plan.judge);
  Simulation simulation(&world, &judge);
  const Parts parts(plan, &choices, &simulation);
  for (const HostId host : world.hosts()) world.Start(host);
  simulation.Wait(absl::Seconds(10));
  const auto find = [&](auto is_wanted) {
    for (const HostId host : world.hosts()) {
      if (is_wanted(*world.node(host))) return host;
    }
    return HostId();
  };

  const HostId leader = find([](const Node& node) {
    return node.consensus().role() == Consensus::Role::kLeader;
  });
  ASSERT_NE(leader, HostId());
  world.Leave(leader);
  const Consensus& consensus = world.node(leader)->consensus();
  ASSERT_TRUE(simulation.WaitUntil(
      {.within = absl::Seconds(1), .interval = absl::Microseconds(1)},
      [&] { return !consensus.configuration().outgoing.empty(); }));
  for (const HostId host : world.hosts()) {
    if (host != leader)
      world.network().Cut(HostAddress(leader), HostAddress(host));
  }
  ASSERT_EQ(consensus.configuration().voters.size(), 1u);
  const HostId heir = find([&](const Node& node) {
    return node.id() == consensus.configuration().voters.front().id;
  });
  const ClusterId cluster = world.node(leader)->identity().cluster;
  world.Crash(heir);
  world.WipeDisk(heir);
  // The leader's next process has the change in its log, and does not lead.
  simulation.Wait(absl::Milliseconds(100));
  world.Crash(leader);
  world.network().MendAll(world.now());
  world.Start(leader);
  simulation.Wait(absl::Seconds(5));
  ASSERT_TRUE(judge.MayGoOn(world, cluster));
  ASSERT_TRUE(IsDeadlocked(world, cluster));

  for (Workload* workload : simulation.workloads()) workload->Stop(world);
  for (Workload* workload : simulation.workloads())
    workload->CheckLiveness(simulation);
  ASSERT_FALSE(simulation.has_failed()) << judge.violations().front().sentence;
  EXPECT_EQ(simulation.excuse(), "");
  EXPECT_EQ(world.fault_counts().At(Fault::kEndedCluster).observed, 0u);
  EXPECT_EQ(world.fault_counts().At(Fault::kRecovery).observed, 1u);
}

}  // namespace
}  // namespace cachalot::sim
