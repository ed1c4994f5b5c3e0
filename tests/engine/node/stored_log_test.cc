// Every reader of a data directory refuses the same damaged logs.

#include "engine/lifecycle/stored_log.h"

#include <string>
#include <vector>

#include "engine/wire/codec.h"
#include "gtest/gtest.h"
#include "tests/engine/node/durable_cluster_test.h"

namespace cachalot {
namespace {

using StoredLogTest = DurableClusterTest;

TEST_F(StoredLogTest, NoReaderAcceptsAnInconsistentLog) {
  StartMembers(2);
  Store(1, "key", "value");
  cluster_.Run(absl::Seconds(1));
  const SavedState whole = cluster_.DiskOf(2);
  ASSERT_GT(whole.snapshot.value_or(Snapshot()).index, LogIndex());
  const std::vector<void (*)(SavedState&, Snapshot&)> damages = {
      [](auto&, auto&) {},
      [](auto& it, auto&) { it.identity.node = NodeId(); },
      [](auto& it, auto&) { it.first = it.first.Next(); },
      [](auto& it, auto&) { it.entries[1].term = Term(9); },
      [](auto& it, auto&) {
        it.entries[1].time = ClusterTime(uint64_t{1} << 60);
      },
      [](auto& it, auto&) {
        it.entries.back().kind = EntryKind::kConfiguration;
      },
      [](auto&, auto& base) { base.table = "no table"; },
      [](auto&, auto& base) { base.time = ClusterTime(); }};
  for (size_t i = 0; i < damages.size(); ++i) {
    SCOPED_TRACE(i);
    SavedState saved = whole;
    Snapshot base = saved.snapshot.value_or(Snapshot());
    damages[i](saved, base);
    saved.snapshot = base;
    EXPECT_EQ(
        Node::Create({.address = TestCluster::AddressOf(2)}, Now(), saved).ok(),
        i == 0);
    EXPECT_EQ(BackupOfStoredLog(saved).ok(), i == 0);
    EXPECT_EQ(PrepareStart(saved, Memory(), {}, /*force_bootstrap=*/true).ok(),
              i == 0);
  }
  EXPECT_FALSE(
      Node::Create({.name = std::string(999, 'n')}, Now(), whole).ok());
}

TEST_F(StoredLogTest, ARestoreMovesOnlyThePastTicksOfJobs) {
  const KeptValues values = {{"cron/ancient", "1960-01-01T00:00:00+00:00"},
                             {"cron/future", "2100-01-01T00:00:00+00:00"},
                             {"cron/past", "2020-01-01T00:00:00+00:00"},
                             {"cron/text", "soon"},
                             {"date", "2020-01-01T00:00:00+00:00"}};
  cluster_.PendingValuesOf(1).Make() = {{.cluster = {9, 9}, .is_lost = true},
                                        values};
  StartEmpty(1);
  for (const auto& [key, value] : values)
    EXPECT_EQ(ValueOf(1, key) != value, key == "cron/past") << key;
}

TEST_F(StoredLogTest, AMemberWhoseDiskHangsLeavesWithoutAGoodbye) {
  StartMembers(2);
  cluster_.HangDisk(2);
  cluster_.Deliver(2, LeaveRequested());
  cluster_.Run(absl::Seconds(1));
  EXPECT_FALSE(cluster_.has_left(2));
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(2); },
                                absl::Seconds(7)));
  for (const MemberInfo& member : cluster_.node(1).Members())
    EXPECT_NE(member.state, MemberState::kLeft);
}

TEST_F(StoredLogTest, AMemberThatLeavesAnEndedClusterRemembersItsSuccessor) {
  StartMembers(2);
  cluster_.CutOff(2);
  const Node& leader = cluster_.node(1);
  const NodeId id = cluster_.node(2).id();
  cluster_.Deliver(2, LeaveRequested{.comes_back = true});
  const ClusterEnded ended = {.successor = {9, 9},
                              .address = TestCluster::AddressOf(9)};
  const Envelope farewell = {.cluster = leader.identity().cluster,
                             .from = leader.id(),
                             .to = id,
                             .from_address = leader.options().address,
                             .message = ended};
  cluster_.Deliver(2, FrameReceived{farewell.from_address, Encode(farewell)});
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.has_left(2); },
                                absl::Milliseconds(100)));
  const Memory& memory = *cluster_.FindMemory(2);
  EXPECT_EQ(memory.cluster, ended.successor);
  EXPECT_EQ(memory.peers.back(), ended.address);
  EXPECT_TRUE(memory.HasGivenUp(id));
}

}  // namespace
}  // namespace cachalot
