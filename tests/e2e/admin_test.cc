#include <csignal>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "nlohmann/json.hpp"
#include "tools/base/child_process.h"
#include "tools/dev/harness/agent_cluster.h"

// What an operator does to three agents that run: transfer-leader, kick, stop,
// recover.

namespace cachalot::tools {
namespace {

using nlohmann::json;
using testing::HasSubstr;
using Reply = AgentCluster::Reply;

constexpr absl::Duration Patience() { return absl::Seconds(30); }

class AdminTest : public testing::Test {
 protected:
  void SetUp() override {
    absl::StatusOr<AgentCluster> cluster =
        AgentCluster::Create({.size = 3, .session_ttl = absl::Seconds(4)});
    ASSERT_TRUE(cluster.ok()) << cluster.status();
    cluster_.emplace(*std::move(cluster));
    ASSERT_TRUE(cluster_->StartAll().ok());
    for (int i = 0; i < 3; ++i) {
      const absl::Status status = cluster_->AwaitVoters(i, Patience());
      ASSERT_TRUE(status.ok()) << status;
    }
    leader_ = FindLeader();
  }

  Reply Ask(int agent, std::vector<std::string> command) {
    return cluster_->Ask(agent, std::move(command), Patience());
  }
  int FindLeader() {
    const Reply reply = Ask(0, {"members"});
    for (const json& member : reply.body["members"]) {
      if (member["role"] != "leader") continue;
      for (int i = 0; i < 3; ++i) {
        if (member["name"] == AgentCluster::NameOf(i)) return i;
      }
    }
    ADD_FAILURE() << "no leader among " << reply.text;
    return 0;
  }
  int ExitCodeOf(int agent) {
    return cluster_->ProcessOf(agent)
        .Wait(absl::Now() + Patience())
        .value()
        .value;
  }
  // All that it has printed, once it has ended.
  std::string LogOf(int agent) {
    std::string log;
    while (const auto line = cluster_->ProcessOf(agent).ReadLine(absl::Now())) {
      log += *line + "\n";
    }
    return log;
  }

  std::optional<AgentCluster> cluster_;
  int leader_ = 0;
};

TEST_F(AdminTest, LeadershipGoesWhereItIsSent) {
  const int heir = (leader_ + 1) % 3;
  const int other = (leader_ + 2) % 3;
  const Reply held = Ask(other, {"try", "job", "--ttl", "1h"});
  ASSERT_EQ(held.exit_status.value, 0) << held.text;
  const Reply moved =
      Ask(other, {"transfer-leader", AgentCluster::NameOf(heir)});
  ASSERT_EQ(moved.exit_status.value, 0) << moved.text;
  EXPECT_EQ(moved.body["member"], AgentCluster::NameOf(heir));
  EXPECT_GT(moved.body["term"], 1);
  EXPECT_EQ(FindLeader(), heir);
  const Reply again =
      Ask(other, {"transfer-leader", AgentCluster::NameOf(heir)});
  EXPECT_EQ(again.exit_status.value, 1) << again.text;
  EXPECT_THAT(again.text, HasSubstr("is already the leader"));
  EXPECT_EQ(Ask(leader_, {"transfer-leader"}).exit_status.value, 0);
  EXPECT_NE(FindLeader(), heir);
  EXPECT_EQ(Ask(other, {"transfer-leader", "nobody"}).exit_status.value, 1);
  // Nobody has lost anything.
  EXPECT_EQ(Ask(heir, {"try", "job"}).body["holder"]["token"], held.body["token"]);
}

TEST_F(AdminTest, WhoIsKickedEndsAndMayComeBack) {
  const int kicked = (leader_ + 1) % 3;
  const int other = (leader_ + 2) % 3;
  ASSERT_EQ(Ask(kicked, {"try", "job", "--ttl", "2s"}).exit_status.value, 0);
  const std::string name = AgentCluster::NameOf(kicked);
  const Reply itself = Ask(kicked, {"kick", name});
  EXPECT_EQ(itself.exit_status.value, 1) << itself.text;
  const Reply reply = Ask(other, {"kick", name});
  ASSERT_EQ(reply.exit_status.value, 0) << reply.text;
  EXPECT_EQ(reply.body["member"], name);
  EXPECT_EQ(Ask(other, {"lock", "job", "--wait", "10s"}).exit_status.value, 0);
  EXPECT_EQ(ExitCodeOf(kicked), 0);
  EXPECT_THAT(LogOf(kicked), HasSubstr("kicked out of the cluster"));
  ASSERT_TRUE(cluster_->Start(kicked).ok());
  EXPECT_TRUE(cluster_->AwaitVoters(kicked, Patience()).ok());
}

// A process that hangs keeps its locks until its leases end, and the answer
// says until when.
TEST_F(AdminTest, TheVoteOfAProcessThatHangsGoesAtOnceAndItsLocksLater) {
  const int hangs = (leader_ + 1) % 3;
  const int other = (leader_ + 2) % 3;
  ASSERT_EQ(Ask(hangs, {"try", "job", "--ttl", "8s"}).exit_status.value, 0);
  cluster_->ProcessOf(hangs).Signal(SIGSTOP);
  const Reply reply = Ask(other, {"kick", AgentCluster::NameOf(hangs)});
  ASSERT_EQ(reply.exit_status.value, 0) << reply.text;
  EXPECT_GT(reply.body["remaining_ms"], 500);
  EXPECT_LE(reply.body["remaining_ms"], 4000);
  EXPECT_EQ(Ask(other, {"try", "job"}).exit_status.value, 1) << "held yet";
  EXPECT_EQ(Ask(other, {"lock", "job", "--wait", "20s"}).exit_status.value, 0);
  // When it goes on it hears of it.
  cluster_->ProcessOf(hangs).Signal(SIGCONT);
  EXPECT_EQ(ExitCodeOf(hangs), 0);
}

TEST_F(AdminTest, StopAndKickSayThatTheirBoundExcludesPortableLocks) {
  const auto say = [&](int agent, std::vector<std::string> words) {
    words.insert(words.begin(), cluster_->program());
    words.insert(words.end(), {"--agent", cluster_->SocketOf(agent)});
    absl::StatusOr<ChildProcess> child = ChildProcess::Start(std::move(words));
    return child.ok() ? child->Finish(absl::Now() + Patience()).output
                      : child.status().ToString();
  };
  const int stopped = (leader_ + 1) % 3;
  ASSERT_EQ(Ask(stopped, {"try", "job", "--ttl", "1h"}).exit_status.value, 0);
  EXPECT_THAT(say(stopped, {"stop"}), HasSubstr("excludes portable locks"));
  EXPECT_THAT(say(leader_, {"kick", AgentCluster::NameOf(stopped)}),
              HasSubstr("excludes portable locks"));
}

TEST_F(AdminTest, StopIsACrashThatSaysWhatItCosts) {
  const int stopped = (leader_ + 1) % 3;
  const int other = (leader_ + 2) % 3;
  ASSERT_EQ(Ask(stopped, {"try", "job", "--ttl", "1h"}).exit_status.value, 0);
  const Reply reply = Ask(stopped, {"stop"});
  ASSERT_EQ(reply.exit_status.value, 0) << reply.text;
  EXPECT_EQ(reply.body["remaining_ms"], 4000);
  EXPECT_EQ(ExitCodeOf(stopped), 0);
  EXPECT_EQ(Ask(other, {"try", "job"}).exit_status.value, 1) << "held yet";
  // Two of three votes are left: both are needed, once it is known.
  ASSERT_TRUE(Eventually("a death that is noticed", Patience(), [&] {
                const Reply status = Ask(other, {"status"});
                return status.body["survival"]["deaths"] == 0;
              }).ok());
  const Reply refused = Ask(other, {"stop"});
  EXPECT_EQ(refused.exit_status.value, 1) << refused.text;
  EXPECT_THAT(refused.text, HasSubstr("quorum"));
  EXPECT_EQ(Ask(other, {"stop", "--force"}).exit_status.value, 0);
  EXPECT_EQ(ExitCodeOf(other), 0);
}

// The next agent needs the ports and the state directory.
TEST_F(AdminTest, WhenLeaveReturnsTheAgentHasEnded) {
  const int leaver = (leader_ + 1) % 3;
  ASSERT_EQ(Ask(leaver, {"leave"}).exit_status.value, 0);
  EXPECT_TRUE(cluster_->ProcessOf(leaver).Wait(absl::Now()).has_value());
  EXPECT_TRUE(cluster_->Start(leaver).ok());
}

// Two of three machines are gone for good.
TEST_F(AdminTest, ASurvivorRecoversWhenItIsToldTo) {
  const int survivor = (leader_ + 1) % 3;
  const Reply held = Ask(survivor, {"try", "job", "--ttl", "1h"});
  ASSERT_EQ(held.exit_status.value, 0);
  const Reply refused = Ask(survivor, {"recover", "--yes"});
  EXPECT_EQ(refused.exit_status.value, 1) << refused.text;
  EXPECT_THAT(refused.text, HasSubstr("has a leader"));
  std::vector<int> dead;
  for (int i = 0; i < 3; ++i) {
    if (i == survivor) continue;
    cluster_->ProcessOf(i).Signal(SIGKILL);
    dead.push_back(i);
  }
  ASSERT_TRUE(Eventually("a loss that is noticed", Patience(), [&] {
                const Reply status = Ask(survivor, {"status"});
                return status.body["outage"]["kind"] == "majority_lost";
              }).ok());
  const Reply plan = Ask(survivor, {"recover"});
  ASSERT_EQ(plan.exit_status.value, 0) << plan.text;
  EXPECT_FALSE(plan.body["is_done"]);
  EXPECT_THAT(plan.text, HasSubstr(AgentCluster::NameOf(dead[0])));
  EXPECT_THAT(plan.text, HasSubstr("would abandon the old cluster"));
  const Reply done = Ask(survivor, {"recover", "--yes"});
  ASSERT_EQ(done.exit_status.value, 0) << done.text;
  EXPECT_TRUE(done.body["is_done"]);
  ASSERT_TRUE(
      Eventually("the end of the quarantine", Patience(), [&] {
        return Ask(survivor, {"end-quarantine", "--yes"}).exit_status.value ==
               0;
      }).ok());
  const Reply next =
      Ask(survivor, {"lock", "job", "--wait", "25s", "--ttl", "1h"});
  ASSERT_EQ(next.exit_status.value, 0) << next.text;
  // They were not gone after all.
  for (const int i : dead) ASSERT_TRUE(cluster_->Start(i).ok());
  for (const int i : dead) {
    const absl::Status status = cluster_->AwaitVoters(i, Patience());
    EXPECT_TRUE(status.ok()) << status;
  }
  EXPECT_EQ(Ask(dead[0], {"try", "job"}).exit_status.value, 1) << "held";
}

TEST_F(AdminTest, ASurvivorThatRecoversMissesNoFounder) {
  const int survivor = (leader_ + 1) % 3;
  for (int i = 0; i < 3; ++i) {
    if (i != survivor) cluster_->ProcessOf(i).Signal(SIGKILL);
  }
  ASSERT_TRUE(
      Eventually("a recovery that is accepted", Patience(), [&] {
        return Ask(survivor, {"recover", "--yes"}).exit_status.value == 0;
      }).ok());
  ASSERT_TRUE(Eventually("a new cluster", Patience(), [&] {
                const Reply status = Ask(survivor, {"status"});
                EXPECT_THAT(status.text,
                            testing::Not(HasSubstr("all founders")));
                return status.body["has_leader"] == true;
              }).ok());
}

// It waits for the command of `run`, which does not end.
TEST_F(AdminTest, StopEndsAnAgentThatCannotLeave) {
  const int stuck = (leader_ + 1) % 3;
  ASSERT_EQ(Ask(stuck, {"leave"}).exit_status.value, 0);
  ASSERT_TRUE(cluster_->Start(stuck, {"--leave-timeout=1h"}).ok());
  ASSERT_TRUE(cluster_->AwaitVoters(stuck, Patience()).ok());
  absl::StatusOr<ChildProcess> run = ChildProcess::Start(
      {FindCachalot().value(), "run", "job", "--ttl=1h", "--grace=1h",
       "--agent", cluster_->SocketOf(stuck), "--", "sh", "-c",
       "trap '' TERM; echo begun; while :; do sleep 1; done"});
  ASSERT_TRUE(run.ok()) << run.status();
  ASSERT_EQ(run->ReadLine(absl::Now() + Patience()), "begun");
  ChildProcess& agent = cluster_->ProcessOf(stuck);
  const absl::StatusOr<ChildProcess> leave = cluster_->Begin(stuck, {"leave"});
  ASSERT_TRUE(leave.ok()) << leave.status();
  std::optional<std::string> line;
  do {
    line = agent.ReadLine(absl::Now() + Patience());
    ASSERT_TRUE(line.has_value());
  } while (line->find(" leaving: ") == std::string::npos);
  const Reply reply = Ask(stuck, {"stop", "--force"});
  EXPECT_EQ(reply.exit_status.value, 0) << reply.text;
  EXPECT_TRUE(agent.Wait(absl::Now()).has_value());
}

// It has answered, and ends what it runs first.
TEST_F(AdminTest, KickSaysForHowLongAMemberMayTakeToGiveItsLocksBack) {
  const int kicked = (leader_ + 1) % 3;
  absl::StatusOr<ChildProcess> run = ChildProcess::Start(
      {FindCachalot().value(), "run", "job", "--agent",
       cluster_->SocketOf(kicked), "--", "sh", "-c",
       "trap 'sleep 2; exit' TERM; echo begun; while :; do sleep 0.1; done"});
  ASSERT_TRUE(run.ok()) << run.status();
  ASSERT_EQ(run->ReadLine(absl::Now() + Patience()), "begun");
  const absl::StatusOr<CommandResult> result =
      RunCommand({FindCachalot().value(), "kick", AgentCluster::NameOf(kicked),
                  "--agent", cluster_->SocketOf(leader_)},
                 absl::Now() + Patience());
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(result->exit_status.value, 0) << result->output;
  EXPECT_THAT(result->output, HasSubstr("held until it releases them, for "));
}

}  // namespace
}  // namespace cachalot::tools
