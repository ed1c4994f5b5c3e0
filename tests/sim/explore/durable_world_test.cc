// The world with data directories: its moves, its judge and its walks.

#include "sim/explore/durable_world.h"

#include <cstdint>
#include <sstream>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "engine/wire/codec.h"
#include "engine/wire/message.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/explore/data_directory.h"
#include "sim/explore/durable_judge.h"
#include "sim/explore/durable_walker.h"
#include "sim/explore/moves.h"
#include "sim/explore/value_clients.h"

namespace cachalot::sim {
namespace {

// Each world begins with the value 2, and with copies and a backup that have 1.
class DurableWorldTest : public testing::Test {
 protected:
  void Make(absl::string_view moves) {
    world_ = Play(world_, ParseMoves(moves, world_.host_count()).value());
  }
  std::string Verdict() const {
    const auto& violation = world_.judge().violation();
    return violation.has_value() ? static_cast<std::string>(violation->verdict)
                                 : "";
  }
  const Machine& At(uint64_t host) const {
    return world_.machine(HostId(host));
  }
  ClusterId ClusterAt(uint64_t host) const {
    return At(host).node().identity().cluster;
  }
  // Expects that three machines read `value` in one cluster, within the rules.
  void ExpectServed(uint64_t value) {
    const uint64_t reads = world_.judge().counts().reads;
    Make("read:123");
    EXPECT_EQ(Verdict(), "");
    EXPECT_EQ(world_.judge().counts().reads, reads + 3);
    EXPECT_EQ(world_.judge().FindFloor(ClusterAt(1)), value);
    EXPECT_EQ(ClusterAt(2), ClusterAt(1));
    EXPECT_EQ(ClusterAt(3), ClusterAt(1));
  }

  DurableWorld world_ = BeginDurableWorld({});
  ClusterId first_ = ClusterAt(1);
};

TEST_F(DurableWorldTest, MembersResumeFromReturnedDirectories) {
  const NodeId id = At(1).node().id();
  Make("remove:123");
  EXPECT_FALSE(At(1).directory().HasLog());
  EXPECT_TRUE(At(1).directory().cluster().IsNone());
  Make("return:123,start:123,settle");
  ExpectServed(2);
  EXPECT_EQ(At(1).node().id(), id);
}

TEST_F(DurableWorldTest, AMemberWithoutItsJournalRejoinsUnderAnotherId) {
  const NodeId id = At(2).node().id();
  Make("remove-journal:2");
  EXPECT_FALSE(At(2).directory().HasLog());
  EXPECT_EQ(At(2).directory().cluster(), first_);
  Make("start:2,settle");
  ExpectServed(2);
  EXPECT_NE(At(2).node().id(), id);
}

TEST_F(DurableWorldTest, OneOldCopyExcusesNothing) {
  Make("revert:2,start:2,settle");
  ExpectServed(2);
  EXPECT_EQ(world_.judge().counts().reverted_quorums, 0);
}

TEST_F(DurableWorldTest, ARevertedQuorumExcusesAnOlderValue) {
  Make("revert:123,start:123,settle,read:1");
  EXPECT_EQ(FindWrittenNumber(At(1).node().CollectValues()), 1);
  EXPECT_EQ(Verdict(), "");
}

TEST_F(DurableWorldTest, ACutOffMemberMissesAWrite) {
  Make("cut:3,settle,write:1");
  EXPECT_EQ(FindWrittenNumber(At(3).node().CollectValues()), 2);
  Make("heal,settle");
  ExpectServed(3);
}

TEST_F(DurableWorldTest, RecoverKeepsTheSurvivorsValue) {
  Make("remove:23,settle,recover:1,settle,start:23,settle");
  ExpectServed(2);
  EXPECT_NE(ClusterAt(1), first_);
}

TEST_F(DurableWorldTest, AForcedStartKeepsTheSurvivorsValue) {
  Make("remove:23,force-alone:1");
  ASSERT_NE(At(1).directory().pending, nullptr);
  Make("settle,start:23,settle");
  ExpectServed(2);
  EXPECT_NE(ClusterAt(1), first_);
  EXPECT_EQ(At(1).directory().pending, nullptr);
}

TEST_F(DurableWorldTest, ARestoreBringsTheBackupsValue) {
  Make("restore:123,start:123,settle");
  ExpectServed(1);
}

TEST_F(DurableWorldTest, AMemberThatLeavesEndsItsProcessAndItsLog) {
  Make("leave:3,settle");
  EXPECT_FALSE(At(3).is_up());
  EXPECT_EQ(world_.judge().counts().ended_logs, 1);
  EXPECT_EQ(Verdict(), "");
}

TEST_F(DurableWorldTest, DissolveEndsAUsedNewcomer) {
  world_ = BeginDurableWorld({.has_newcomer = true});
  Make("write:14,join,settle");
  ASSERT_NE(ClusterAt(4), ClusterAt(1));
  Make("dissolve:4,settle");
  EXPECT_EQ(ClusterAt(4), ClusterAt(1));
  EXPECT_FALSE(At(4).directory().orphans.empty());
  EXPECT_EQ(Verdict(), "");
}

// In the following tests the operator acts without telling the judge, to which
// the engine then seems to act by itself.

TEST_F(DurableWorldTest, JudgeReportsALogThatEnds) {
  Make("kill:23,settle");
  world_.Tell(HostId(1), RecoveryOrdered());
  Make("settle");
  EXPECT_EQ(Verdict(), verdict::kLogEnded);
}

TEST_F(DurableWorldTest, JudgeReportsAMerge) {
  world_ = BeginDurableWorld({.has_newcomer = true});
  Make("write:14,join,settle");
  world_.Tell(HostId(1), DissolutionOrdered{ClusterAt(4)});
  Make("settle");
  EXPECT_EQ(Verdict(), verdict::kMerged);
}

TEST_F(DurableWorldTest, JudgeReportsAnOlderValue) {
  for (const HostId host : world_.hosts()) {
    world_.SetDirectory(host, *world_.shelf(host).copy);
  }
  Make("start:123,settle,read:1");
  EXPECT_EQ(Verdict(), verdict::kOlderValue);
}

TEST_F(DurableWorldTest, JudgeReportsFoundersThatRemember) {
  for (const HostId host : world_.hosts()) {
    world_.SetDirectory(host, DataDirectory::Restored(*world_.backup(), false));
  }
  Make("start:123,settle");
  EXPECT_EQ(Verdict(), verdict::kRemembered);
}

TEST_F(DurableWorldTest, JudgeReportsAnotherSource) {
  for (const HostId host : world_.hosts()) {
    world_.SetDirectory(host, DataDirectory::Restored(*world_.backup(), false));
  }
  world_.judge().NoteSuccessorOrdered(At(1), /*source=*/2);
  Make("start:123,settle,read:1");
  EXPECT_EQ(Verdict(), verdict::kOtherSource);
}

TEST_F(DurableWorldTest, JudgeExcusesBlankFoundersThatHearNobody) {
  Make("remove:123,start:123,settle");
  ExpectServed(0);
}

TEST_F(DurableWorldTest, JudgeReportsBlankFoundersThatMustAwaitInit) {
  Make("remove:123,start:123");
  for (const HostId host : world_.hosts()) {
    world_.judge().NoteStart(world_.machine(host), /*awaits_init=*/true);
  }
  const DurableWorld started = world_;
  Make("settle");
  EXPECT_EQ(Verdict(), verdict::kNoInit);

  world_ = started;
  Make("init:2,settle");
  ExpectServed(0);
}

TEST_F(DurableWorldTest, JudgeReportsAFounderThatHasHeardOfACluster) {
  const Envelope introduction = {.cluster = first_,
                                 .from = At(1).node().id(),
                                 .from_address = HostAddress(HostId(1)),
                                 .message = PushPull()};
  Make("remove:123,start:2");
  world_.judge().NoteArrival(At(2),
                             Packet(HostId(1), HostId(2),
                                    /*is_frame=*/true, Encode(introduction)));
  Make("start:13,settle");
  EXPECT_EQ(Verdict(), verdict::kHeard);
}

TEST_F(DurableWorldTest, AWalkStopsAtAViolationAndKeepsTheMovesThatMatter) {
  for (const HostId host : world_.hosts()) {
    world_.SetDirectory(host, *world_.shelf(host).copy);
  }
  const DurableWalkResult result =
      DurableWalker({.walks = 20, .verdict = verdict::kOlderValue}).Run(world_);
  ASSERT_TRUE(result.violation.has_value());
  EXPECT_LE(result.path.size(), 4) << ToString(result.path);
  Make(ToString(result.path));
  EXPECT_EQ(Verdict(), verdict::kOlderValue);
}

TEST_F(DurableWorldTest, OrdersBreakNoRuleWhileDirectoriesStay) {
  const DurableWalkResult result =
      DurableWalker(
          {.walks = 100, .without = {"remove", "remove-journal", "revert"}})
          .Run(world_);
  EXPECT_THAT(result.verdicts, testing::IsEmpty()) << ToString(result.path);
  EXPECT_GT(result.counts.writes, 50);
  EXPECT_GT(result.counts.reads, 100);
  EXPECT_GT(result.counts.bootstraps, 10);
}

TEST_F(DurableWorldTest, WalksDependOnlyOnTheirSeed) {
  const auto count_turns = [this](uint64_t seed) {
    return DurableWalker({.seed = seed, .walks = 3}).Run(world_).turns;
  };
  EXPECT_EQ(count_turns(1), count_turns(1));
  EXPECT_NE(count_turns(1), count_turns(2));
}

TEST(MovesTest, AStoryHasTheMovesTheDecisionsAndTheMachines) {
  std::ostringstream story;
  EXPECT_FALSE(TellMoves({}, ParseMoves("leave:3,settle", 3).value(), story)
                   .has_value());
  EXPECT_THAT(story.str(),
              testing::AllOf(testing::HasSubstr("move leave:3"),
                             testing::HasSubstr("n3 asked to leave"),
                             testing::HasSubstr("n3 is down; stores no log")));
}

TEST(MovesTest, AreReadAsTheyAreWritten) {
  EXPECT_EQ(ToString(ParseMoves("remove:31, run:500,settle,", 3).value()),
            "remove:13,run:500,settle");
}

TEST(MovesTest, AnErrorNamesTheMove) {
  for (const char* text : {"burn:1", "kill", "kill:4", "kill:0", "kill:n1",
                           "run:soon", "run:-1", "settle:1"}) {
    EXPECT_THAT(std::string(ParseMoves(text, 3).status().message()),
                testing::HasSubstr(text));
  }
}

}  // namespace
}  // namespace cachalot::sim
