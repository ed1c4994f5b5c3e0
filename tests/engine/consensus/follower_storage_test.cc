// What a follower lets into its log, what it saves, and what it then promises.

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "engine/consensus/consensus.h"
#include "gtest/gtest.h"
#include "tests/engine/consensus/lone_consensus.h"
#include "tests/engine/consensus/parts.h"

namespace cachalot {
namespace {

// A part of a table of six bytes.
SnapshotChunk Chunk(uint64_t index, uint64_t offset = 0,
                    const std::string& bytes = "abcdef") {
  return {.term = Term(1),
          .index = LogIndex(index),
          .index_term = Term(1),
          .configuration = Voting({1, 2, 3}),
          .offset = offset,
          .total = 6,
          .bytes = bytes};
}

class FollowerStorageTest : public testing::Test {
 protected:
  FollowerStorageTest() {
    lone_.Restore(1, Voting({1, 2, 3}), {first_});
    lone_.Receive(2, Append{.term = Term(1)});
    lone_.Ignore();
  }
  void CommitFirst() {
    lone_.Receive(
        2, Append{.term = Term(1), .commit = LogIndex(1), .entries = {first_}});
  }
  // Zero if there is no reply.
  uint64_t ReportedBytes() {
    return lone_.Take<SnapshotReply>(2).value_or(SnapshotReply()).received;
  }

  const Entry first_ = CommandEntry(1, "a");
  LoneConsensus lone_;
  Consensus& machine_ = lone_.machine();
};

TEST_F(FollowerStorageTest, DropsImplausibleTermsTimesAndIndexes) {
  constexpr uint64_t kHuge = uint64_t{1} << 61;
  SnapshotChunk of_another_time = Chunk(1);
  of_another_time.time = ClusterTime(5);
  const ConsensusMessage messages[] = {
      Chunk(kHuge), of_another_time, Append{.term = Term(kHuge)},
      Append{.term = Term(1), .entries = {first_, CommandEntry(1, "b", kHuge)}},
      Append{.term = Term(2),
             .entries = {first_, CommandEntry(2, "b"), CommandEntry(1, "c")}}};
  uint64_t count = 0;
  for (const ConsensusMessage& message : messages) {
    lone_.Receive(2, message);
    ASSERT_EQ(machine_.counters().malformed, ++count);
  }
  lone_.Apply();
  EXPECT_EQ(machine_.last_index(), LogIndex(1));
}

TEST_F(FollowerStorageTest, DropsTheSnapshotOfASecondLeader) {
  lone_.Receive(3, Chunk(9));
  EXPECT_EQ(machine_.counters().malformed, 1);
  EXPECT_EQ(machine_.leader(), IdOf(2));
}

TEST_F(FollowerStorageTest, FallsSilentIfItHasLostAcknowledgedEntries) {
  lone_.Receive(2, Append{.term = Term(1), .acknowledged = LogIndex(2)});
  EXPECT_TRUE(machine_.has_lost_entries());
  EXPECT_EQ(lone_.sent_count(), 0);
}

TEST_F(FollowerStorageTest, DoesNotSaveAnEntryThatWasReplacedWithinTheTurn) {
  const Entry second = CommandEntry(1, "b");
  lone_.Receive(2, Append{.term = Term(1),
                          .entries = {first_, second, CommandEntry(1, "old")}});
  lone_.Receive(3, Append{.term = Term(2),
                          .entries = {first_, second, CommandEntry(2, "new")}});
  lone_.SaveAll();
  ASSERT_EQ(lone_.disk().entries.size(), 3);
  EXPECT_EQ(lone_.disk().entries[2].term, Term(2));
}

TEST_F(FollowerStorageTest, NumbersItsSavesAfterThoseOfAFormerIdentity) {
  machine_.NumberSavesFrom(SaveId(7));
  machine_.RequestSave();
  EXPECT_EQ(machine_.saved(), SaveId(7));
  EXPECT_EQ(machine_.PendingSave(), SaveId(8));
}

TEST_F(FollowerStorageTest, AnswersTheFirstRoundsOfANewLeaderWhileItSaves) {
  lone_.Receive(2, Append{.term = Term(1), .read_round = 100});
  lone_.Receive(3, VoteRequest{.term = Term(2), .is_transfer = true});
  lone_.SaveAll();
  machine_.RequestSave();
  lone_.Flush();
  lone_.Receive(3, Append{.term = Term(2), .read_round = 1});
  EXPECT_TRUE(lone_.Take<AppendReply>(3).has_value());
}

TEST_F(FollowerStorageTest, ResumesASnapshotAfterARestart) {
  lone_.Receive(2, Chunk(9, 0, "ab"));
  lone_.Receive(2, Chunk(9, 2, "cd"));
  lone_.SaveAll();
  lone_.CrashAndRestore();
  lone_.Receive(2, Chunk(9, 4, "ef"));
  ASSERT_NE(machine_.arrived_snapshot(), nullptr);
  EXPECT_TRUE(machine_.arrived_snapshot()->table == "abcdef");
}

TEST_F(FollowerStorageTest, AnEmptyChunkCostsNoSave) {
  lone_.Receive(2, Chunk(9, 0, ""));
  EXPECT_FALSE(machine_.NeedsFlush());
}

TEST_F(FollowerStorageTest, SkipsTheRestOfASnapshotThatItsLogCovers) {
  CommitFirst();
  lone_.Receive(2, Chunk(1, 0, "ab"));
  EXPECT_EQ(ReportedBytes(), 6);
}

TEST_F(FollowerStorageTest, KeepsAnArrivedSnapshotUntilTheLogOvertakesIt) {
  lone_.Receive(2, Chunk(1));
  lone_.Receive(2, Chunk(1, 0, "ab"));
  EXPECT_NE(machine_.arrived_snapshot(), nullptr);
  CommitFirst();
  EXPECT_EQ(machine_.arrived_snapshot(), nullptr);
}

TEST_F(FollowerStorageTest, DropsAnArrivedSnapshotWhenItIsElected) {
  lone_.Receive(2, Chunk(9));
  lone_.WinElection({3});
  EXPECT_EQ(machine_.arrived_snapshot(), nullptr);
}

TEST_F(FollowerStorageTest, PromisesNothingUntilAnInstalledSnapshotIsSaved) {
  lone_.Receive(2, Chunk(9));
  lone_.Apply();
  lone_.Flush();
  lone_.Receive(2, Append{.term = Term(1), .read_round = 1});
  EXPECT_EQ(lone_.sent_count(), 0);
  lone_.SaveAll();
  EXPECT_EQ(ReportedBytes(), 6);
}

TEST_F(FollowerStorageTest, ASnapshotReplacesALongerLogThatIsBeingSaved) {
  lone_.Receive(2, Append{.term = Term(1),
                          .entries = {first_, CommandEntry(1, "b"),
                                      CommandEntry(1, "c")}});
  lone_.Flush();
  SnapshotChunk chunk = Chunk(2);
  chunk.term = chunk.index_term = Term(2);
  lone_.Receive(3, chunk);
  lone_.Apply();
  lone_.SaveAll();
  lone_.CrashAndRestore();
  EXPECT_EQ(machine_.last_index(), LogIndex(2));
}

TEST_F(FollowerStorageTest, DecodingASnapshotDoesNotCountAsTheLeadersSilence) {
  lone_.Receive(2, Chunk(9));
  lone_.Pass(machine_.election_timeout());
  lone_.Apply();
  EXPECT_GT(machine_.NextDeadline(), lone_.now() + machine_.election_timeout());
}

}  // namespace
}  // namespace cachalot
