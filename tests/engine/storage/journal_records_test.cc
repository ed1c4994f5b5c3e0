// Which records a journal writes, and into which file.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/storage/journal.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr char kName[] = "orders";

Snapshot SnapshotAt(uint64_t index, absl::string_view table = "table") {
  return {.index = LogIndex(index), .table = absl::Cord(table)};
}

StateChange Appending(uint64_t first, StateChange change = {}) {
  change.first = LogIndex(first);
  change.entries.resize(2);
  return change;
}

// A snapshot at 4, and the entries 5 to 7.
SavedState InitialState() {
  return {.snapshot = SnapshotAt(4),
          .first = LogIndex(5),
          .entries = std::vector<Entry>(3)};
}

bool BeginsAFile(const StateChange& change,
                 const SavedState& state = InitialState()) {
  Journal journal(kName, state, 0, 0);
  journal.Add({});
  journal.NoteSynced();
  return journal.Add({change}).offset == 0;
}

class JournalRecordsTest : public testing::Test {
 protected:
  JournalRecordsTest() { Save({}); }

  void Save(const StateChange& change) {
    const JournalWrite write = journal_.Add({change});
    number_ = write.file;
    file_.resize(static_cast<size_t>(write.offset));
    file_ += write.bytes + journal_.NoteSynced().bytes;
  }
  absl::StatusOr<JournalContents> Read() {
    records_.clear();
    return ReadJournalFile(
        kName, number_, file_ + std::string(kJournalRoomBytes, '\0'),
        [this](const JournalRecord& record) { records_.push_back(record); });
  }
  // What a successor has to catch up on when nothing is saved meanwhile.
  std::string BacklogOfNextSuccessor() {
    JournalSuccessor next = journal_.BeginSuccessor();
    next.Encode();
    return journal_.CatchUp(next).bytes;
  }

  Journal journal_{kName, InitialState(), 0, 77};
  uint64_t number_ = 0;
  std::string file_;
  std::vector<JournalRecord> records_;
};

TEST_F(JournalRecordsTest, ASnapshotBeginsAFileUnlessTheSavedLogLeadsToIt) {
  EXPECT_FALSE(BeginsAFile({.snapshot = SnapshotAt(7)}));
  EXPECT_FALSE(BeginsAFile(Appending(8, {.snapshot = SnapshotAt(9)})));
  EXPECT_TRUE(BeginsAFile({.snapshot = SnapshotAt(8)}));
  EXPECT_TRUE(BeginsAFile({.snapshot = SnapshotAt(7), .drops_log = true}));
  EXPECT_TRUE(BeginsAFile(Appending(9, {.snapshot = SnapshotAt(9)})));
  EXPECT_TRUE(BeginsAFile(Appending(4, {.snapshot = SnapshotAt(5)})));
  EXPECT_TRUE(BeginsAFile({.snapshot = SnapshotAt(1)}, {.entries = {Entry()}}))
      << "the first snapshot";
}

TEST_F(JournalRecordsTest, ANewIdentityBeginsAFile) {
  EXPECT_TRUE(BeginsAFile({.identity = Identity()}));
  EXPECT_TRUE(BeginsAFile({.identity = Identity(), .snapshot = SnapshotAt(7)}));
}

TEST_F(JournalRecordsTest, PartsStandForASnapshotOnlyIfTheyAreAllOfIt) {
  StateChange change = {.snapshot = SnapshotAt(9)};
  change.parts.push_back({{}, SnapshotAt(9, "ta"), 0, 5});
  change.parts.push_back({{}, SnapshotAt(9, "ble"), 2, 5});
  EXPECT_FALSE(BeginsAFile(change));
  change.snapshot = SnapshotAt(10);
  EXPECT_TRUE(BeginsAFile(change));
}

TEST_F(JournalRecordsTest, AnEarlierSnapshotKeepsThePartsOfALaterOne) {
  Save({.parts = {{{}, SnapshotAt(9), 0, 99}}});
  Save({.snapshot = SnapshotAt(8)});
  EXPECT_TRUE(Read().value().state.incoming.has_value());
}

TEST_F(JournalRecordsTest, ANewFileHasTheMemoryAndTheWitnessedVoters) {
  const StateChange change = {.memory = Memory{.starts = 2},
                              .witnessed = {{.id = {1, 1}}}};
  Save(change);
  Save({.snapshot = SnapshotAt(9)});
  EXPECT_EQ(Read().value().state.memory, change.memory);
  EXPECT_EQ(Read().value().state.witnessed, change.witnessed);
}

TEST_F(JournalRecordsTest, SmallEntriesShareARecord) {
  ASSERT_TRUE(Read().ok());
  std::vector<size_t> counts;
  for (const JournalRecord& record : records_) {
    if (record.change.has_value() && !record.change->entries.empty())
      counts.push_back(record.change->entries.size());
  }
  EXPECT_EQ(counts, std::vector<size_t>{3});
}

TEST_F(JournalRecordsTest, ANewFileOvertakesTheSuccessorAndItsBacklog) {
  Save({.snapshot = SnapshotAt(5)});
  const JournalSuccessor overtaken = journal_.BeginSuccessor();
  Save({.term = Term(2)});
  Save(Appending(10, {.snapshot = SnapshotAt(9)}));
  EXPECT_FALSE(journal_.IsWanted(overtaken));
  Save({.snapshot = SnapshotAt(10)});
  EXPECT_EQ(BacklogOfNextSuccessor(), "");
}

TEST_F(JournalRecordsTest, ASuccessorTakesOverAsSyncedAndWithoutABacklog) {
  Save({.snapshot = SnapshotAt(5)});
  JournalSuccessor successor = journal_.BeginSuccessor();
  Save({.term = Term(2)});
  file_ = successor.Encode();
  file_ += journal_.CatchUp(successor).bytes;
  journal_.GoOver();
  Save({.snapshot = SnapshotAt(6)});
  EXPECT_EQ(Read().value().state.term, Term(2));
  const JournalRecord& before_mark = records_.at(records_.size() - 2);
  EXPECT_EQ(before_mark.synced, before_mark.offset);
  EXPECT_EQ(BacklogOfNextSuccessor(), "");
}

TEST_F(JournalRecordsTest, TheRecordsIdentifyAJournalWhoseMagicIsDamaged) {
  file_[0] = 'x';
  EXPECT_EQ(Read().status(),
            absl::DataLossError(
                "is damaged: the data from byte 0 onward is corrupt"));
}

}  // namespace
}  // namespace cachalot
