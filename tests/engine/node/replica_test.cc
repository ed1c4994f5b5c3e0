#include "engine/core/replica.h"

#include "gtest/gtest.h"
#include "tests/engine/node/part_test.h"

namespace cachalot {
namespace {

using ReplicaTest = PartTest;

TEST_F(ReplicaTest, ReturnsTheRepliesOfEachEntry) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  core_.consensus.Propose(core_.now.slow, "not a command");
  Save();
  const Replica::Applied opened = core_.replica.ApplyNext(core_.consensus);
  ASSERT_EQ(opened.replies.size(), 1);
  EXPECT_EQ(opened.replies[0].session.node, kOther);
  EXPECT_TRUE(core_.replica.ApplyNext(core_.consensus).is_malformed);
  EXPECT_TRUE(core_.consensus.HasAppliedAll());
  EXPECT_EQ(core_.table().session_count(), 1);
}

TEST_F(ReplicaTest, ContinuesWithAnEmptyTableWhenCleared) {
  Lead();
  OpenSessionOf(kOther, absl::Seconds(5));
  Commit();
  core_.replica.Clear(core_.now.slow);
  EXPECT_EQ(core_.table().session_count(), 0);
  EXPECT_EQ(core_.table().applied(), LogIndex());
}

// One chunk, with a table of two pages: `key`, and another lock.
SnapshotChunk SnapshotWith(const std::string& key, LogIndex index) {
  const SessionId session = {{2, 2}, 1};
  LockTable table;
  table.Apply(index, ClusterTime(),
              {BeginTerm{.token_base = FencingToken(1)},
               OpenSession{.session = session, .ttl = absl::Seconds(10)},
               Acquire{.session = session,
                       .sequence = Sequence(1),
                       .key = key,
                       .ttl = absl::Seconds(10)},
               Acquire{.session = session,
                       .sequence = Sequence(2),
                       .key = "z",
                       .ttl = absl::Seconds(10)}});
  table.StartEncoding();
  std::optional<absl::Cord> bytes;
  while (!bytes.has_value()) bytes = table.EncodeMore(1);
  return {.term = Term(1),
          .index = index,
          .index_term = Term(1),
          .configuration = {.voters = {{session.node}}},
          .total = bytes->size(),
          .bytes = static_cast<std::string>(*bytes)};
}

TEST_F(ReplicaTest, AHalfDecodedSnapshotIsNotInstalledAsTheNextOne) {
  core_.options.consensus.portions.locks_per_slice = 1;
  Replica replica(core_.options);
  const auto receive = [&](const ConsensusMessage& message) {
    core_.consensus.Receive(core_.now.slow, kOther, message, core_.out);
  };
  const auto decode_slice = [&] {
    Pass(absl::Milliseconds(1));
    return replica.TakeSnapshot(core_.now.slow, core_.consensus, core_.out);
  };
  receive(SnapshotWith("old", LogIndex(1)));
  ASSERT_FALSE(decode_slice());
  // The log overtakes that snapshot, and another arrives before the next slice.
  receive(Append{
      .term = Term(1), .commit = LogIndex(1), .entries = {{.term = Term(1)}}});
  receive(SnapshotWith("new", LogIndex(9)));
  ASSERT_TRUE(decode_slice() || decode_slice());
  EXPECT_EQ(core_.consensus.applied(), LogIndex(9));
  EXPECT_TRUE(replica.table().Find("new", ClusterTime()).has_value());
  EXPECT_FALSE(replica.table().Find("old", ClusterTime()).has_value());
}

TEST_F(ReplicaTest, PausesBetweenTheSlicesOfATable) {
  core_.options.consensus.portions.locks_per_slice = 1;
  Replica replica(core_.options);
  Receive(2, SnapshotWith("a", LogIndex(1)));
  for (int step = 0; step < 9; ++step)
    EXPECT_FALSE(replica.TakeSnapshot(now(), core_.consensus, core_.out));
  Replica interrupted = replica;
  Pass(absl::Milliseconds(1));
  ASSERT_TRUE(replica.TakeSnapshot(now(), core_.consensus, core_.out));
  EXPECT_EQ(replica.NextDeadline(), kNever);
  for (Replica* const cleared : {&replica, &interrupted}) {
    cleared->Clear(now());
    for (int step = 0; step < 9; ++step) cleared->DestroyOldTables(now());
    EXPECT_EQ(cleared->NextDeadline(), now() + absl::Milliseconds(1));
    for (int step = 0; step < 9; ++step) {
      Pass(absl::Milliseconds(1));
      cleared->DestroyOldTables(now());
    }
    EXPECT_EQ(cleared->NextDeadline(), kNever);
  }
}

TEST_F(ReplicaTest, ADamagedSnapshotMakesRoomForTheNextOne) {
  SnapshotChunk damaged = SnapshotWith("a", LogIndex(1));
  damaged.bytes.assign(damaged.total, 'x');
  Receive(2, damaged);
  Receive(2, SnapshotWith("a", LogIndex(2)));  // ignored meanwhile
  EXPECT_FALSE(core_.replica.TakeSnapshot(now(), core_.consensus, core_.out));
  Receive(2, SnapshotWith("a", LogIndex(1)));
  EXPECT_TRUE(core_.replica.TakeSnapshot(now(), core_.consensus, core_.out));
}

TEST_F(ReplicaTest, TheTableAtTheEndOfTheLogHasUncommittedEntries) {
  has_features_ = false;
  Lead({2, 3});
  core_.consensus.EnableFeatures(now(), kAllFeatures);
  OpenSessionOf(kOther, absl::Seconds(5));
  const LockTable ahead = core_.replica.TableAtEndOf(core_.consensus);
  EXPECT_EQ(ahead.session_count(), 1);
  EXPECT_EQ(core_.table().session_count(), 0);
  EXPECT_NE(ahead.token_step(), core_.table().token_step());
  Commit();
  EXPECT_EQ(ahead.token_step(), core_.table().token_step());
}

TEST_F(ReplicaTest, ReportsWhichEntryBeginsATerm) {
  Lead();
  core_.consensus.Propose(
      now(), EncodeCommands({BeginTerm{.token_base = FencingToken(1)}}));
  OpenSessionOf(kOther, absl::Seconds(5));
  Save();
  EXPECT_TRUE(core_.replica.ApplyNext(core_.consensus).begins_term);
  EXPECT_FALSE(core_.replica.ApplyNext(core_.consensus).begins_term);
}

// Opens a session that takes the locks "1" to "9".
std::vector<LockCommand> NineLocks() {
  const SessionId session = {{2, 2}, 1};
  std::vector<LockCommand> commands = {
      OpenSession{.session = session, .ttl = absl::Seconds(10)}};
  for (uint64_t n = 1; n <= 9; ++n) {
    commands.emplace_back(Acquire{.session = session,
                                  .sequence = Sequence(n),
                                  .key = std::to_string(n),
                                  .ttl = absl::Seconds(10)});
  }
  return commands;
}

TEST_F(ReplicaTest, ReturnsEventsOnRequestUntilTheTableIsReplaced) {
  Lead();
  Apply(NineLocks());
  const auto events = [this](bool with_events) {
    return core_.replica
        .GetLock({.key = "1", .with_events = with_events}, kCluster,
                 core_.table().time())
        .news.events.size();
  };
  EXPECT_EQ(events(false), 0);
  EXPECT_EQ(events(true), 1);
  core_.replica.Clear(now());
  EXPECT_EQ(events(true), 0);
}

TEST_F(ReplicaTest, PausesBetweenTheSlicesOfItsOwnSnapshot) {
  core_.options.consensus.portions.locks_per_slice = 1;
  core_.options.consensus.compact_after_entries = 1;
  core_.options.consensus.compact_keep_entries = 0;
  core_ = NodeCore(core_.options, core_.now, core_.identity);
  Lead();
  Apply(NineLocks());
  Replica& replica = core_.replica;
  for (int step = 0; step < 30; ++step)
    replica.FireSnapshot(now(), core_.consensus);
  EXPECT_EQ(replica.NextDeadline(), now() + absl::Milliseconds(1));
  for (int step = 0; step < 30; ++step) {
    Pass(absl::Milliseconds(1));
    replica.FireSnapshot(now(), core_.consensus);
  }
  EXPECT_EQ(replica.NextDeadline(), kNever);
  EXPECT_FALSE(core_.consensus.wants_compaction());
}

TEST_F(ReplicaTest, TheTableOfARejectedSnapshotIsDestroyedInSlicesToo) {
  SnapshotChunk misnumbered = SnapshotWith("a", LogIndex(9));
  misnumbered.index = LogIndex(1);
  Receive(2, misnumbered);
  EXPECT_FALSE(core_.replica.TakeSnapshot(now(), core_.consensus, core_.out));
  EXPECT_EQ(core_.replica.NextDeadline(), now());
}

}  // namespace
}  // namespace cachalot
