#include "engine/storage/journal.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "engine/types/saved_state.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/world/crashing_files.h"
#include "tests/engine/storage/change_generator.h"
#include "tests/engine/storage/memory_generator.h"

namespace cachalot {
namespace {

using sim::CrashingFiles;
using testing::HasSubstr;

constexpr char kCluster[] = "orders";
constexpr uint64_t kSalt = 0x5a17;
constexpr size_t kHeader = 48;  // bytes

// As a driver does.
absl::StatusOr<SavedState> Recover(CrashingFiles& disk) {
  const absl::StatusOr<JournalContents> contents =
      ReadJournalFile(kCluster, disk.last(), disk.files()[disk.last()].synced);
  if (!contents.ok()) return contents.status();
  return contents->state;
}

// A process that saves, and whose machine loses power.
class JournalTest : public testing::Test {
 protected:
  void Begin(SavedState state = {}, uint64_t salt = kSalt) {
    journal_.emplace(kCluster, std::move(state), disk_.last(), salt);
    Save({});
  }
  void Save(std::vector<StateChange> changes) {
    const JournalWrite write = journal_->Add(changes);
    disk_.Write(write);
    disk_.Sync(write);
    disk_.Write(journal_->NoteSynced());
  }
  void SaveEntry(std::string payload, uint64_t index) {
    Save({{.first = LogIndex(index),
           .entries = {{.payload = SharedBytes(std::move(payload))}}}});
  }
  // The successor takes the file's place; `removes_others`: no power is lost
  // before the old file is removed.
  void GoOver(JournalSuccessor successor, bool removes_others = true) {
    std::string bytes = successor.Encode();
    bytes += journal_->CatchUp(successor).bytes;
    disk_.Name(successor.number(), std::move(bytes), removes_others);
    journal_->GoOver();
  }
  std::string& Bytes() { return disk_.files().rbegin()->second.written; }
  // Of the last record.
  size_t End() { return Bytes().size() - kJournalRoomBytes; }
  absl::StatusOr<JournalContents> Read() {
    return ReadJournalFile(kCluster, disk_.last(), Bytes());
  }
  void ExpectRefused(absl::StatusCode code, const std::string& text) {
    const absl::Status status = Read().status();
    EXPECT_EQ(status.code(), code) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(text));
  }

  CrashingFiles disk_;
  std::optional<Journal> journal_;
};

// --- Loss of power -----------------------------------------------------------

TEST_F(JournalTest, WhatWasSyncedIsThereAfterAnyCrash) {
  uint64_t successors = 0;
  for (uint64_t seed = 1; seed <= 400; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    Random random(seed);
    disk_ = CrashingFiles();
    SavedState state;
    for (int process = 1; process <= 4; ++process) {
      Begin(state, random.Next());
      std::vector<SavedState> states = {state};
      size_t synced = 0;
      std::optional<JournalSuccessor> successor;
      for (uint64_t writes = random.Between(1, 30); writes > 0; --writes) {
        std::vector<StateChange> changes;
        for (uint64_t i = random.Below(4); i > 0; --i) {
          changes.push_back(DrawChange(state, random));
          state.Apply(changes.back());
          states.push_back(state);
        }
        const JournalWrite write = journal_->Add(changes);
        EXPECT_EQ(TextOf(journal_->state()), TextOf(states.back()));
        if (write.bytes.empty()) continue;
        disk_.Write(write);
        if (writes == 1) break;  // it is cut off
        if (random.Chance(1, 10)) {
          journal_->NoteFailed();
          continue;
        }
        disk_.Sync(write);
        synced = states.size() - 1;
        disk_.Write(journal_->NoteSynced());
        if (successor.has_value() && !journal_->IsWanted(*successor)) {
          successor.reset();
        }
        if (journal_->wants_successor()) {
          successor = journal_->BeginSuccessor();
        } else if (successor.has_value() && random.Chance(1, 3)) {
          const bool is_cut_off = random.Chance(1, 4);
          GoOver(*std::exchange(successor, std::nullopt), !is_cut_off);
          ++successors;
          if (is_cut_off) break;
        }
      }
      disk_.Crash(random);
      const absl::StatusOr<SavedState> found = Recover(disk_);
      ASSERT_TRUE(found.ok()) << found.status();
      const std::optional<size_t> at = FindState(states, *found);
      ASSERT_TRUE(at.has_value()) << "a state that never was";
      ASSERT_GE(*at, synced) << "what was synced is lost";
      state = *found;
    }
  }
  EXPECT_GT(successors, 200u);
}

// With many locks a snapshot is long, and saves would wait for it.
TEST_F(JournalTest, ASnapshotIsWrittenBesideTheSaves) {
  Begin();
  const auto snapshot_at = [](uint64_t index) {
    return Snapshot{.index = LogIndex(index),
                    .table = absl::Cord(std::string(100000, 't'))};
  };
  Save({{.snapshot = Snapshot()}});
  SaveEntry("first", 1);
  SaveEntry("second", 2);
  const size_t end = End();
  Save({{.snapshot = snapshot_at(2),
         .first = LogIndex(3),
         .entries = {{.payload = SharedBytes("third")}}}});
  EXPECT_LT(End() - end, 1000);
  ASSERT_TRUE(journal_->wants_successor());
  JournalSuccessor successor = journal_->BeginSuccessor();
  EXPECT_FALSE(journal_->wants_successor());
  SaveEntry("fourth", 4);
  EXPECT_EQ(Read().value().state.entries.size(), 4);
  GoOver(std::move(successor));
  SaveEntry("fifth", 5);
  EXPECT_FALSE(journal_->wants_successor());
  EXPECT_EQ(disk_.files().size(), 1);
  EXPECT_EQ(Read().value().state.snapshot, snapshot_at(2));
  EXPECT_EQ(Read().value().state.entries.size(), 3);
}

TEST_F(JournalTest, ASnapshotThatCameInPartsIsNotWrittenAgain) {
  Begin();
  Snapshot snapshot = {.index = LogIndex(9)};
  for (const char letter : {'a', 'b', 'c'}) {
    SnapshotPart part = {
        .snapshot = snapshot, .offset = snapshot.table.size(), .total = 30000};
    part.snapshot.table = std::string(10000, letter);
    snapshot.table.Append(part.snapshot.table);
    Save({{.parts = {part}}});
    Begin(Read().value().state);  // the next process
  }
  const JournalWrite write =
      journal_->Add({{.snapshot = snapshot, .drops_log = true}});
  EXPECT_LT(write.bytes.size(), 200);
  disk_.Write(write);
  EXPECT_EQ(Read().value().state.snapshot, snapshot);
  EXPECT_FALSE(Read().value().state.incoming.has_value());
}

TEST_F(JournalTest, ALargeStateIsEncodedInPieces) {
  Begin({.snapshot = Snapshot()});
  std::string table;
  for (int i = 0; i < 800'000; ++i) absl::StrAppend(&table, i);
  for (uint64_t i = 1; i <= 12; ++i) SaveEntry(table.substr(i, 400'000), i);
  Save({{.snapshot =
             Snapshot{.index = LogIndex(1), .table = absl::Cord(table)}}});
  const JournalSuccessor successor = journal_->BeginSuccessor();
  JournalSuccessor copy = successor;
  for (std::string piece; !(piece = copy.EncodeMore()).empty();) {
    EXPECT_LT(piece.size(), size_t{3} << 20);
  }
  GoOver(successor);
  EXPECT_TRUE(TextOf(Read().value().state) == TextOf(journal_->state()));
}

TEST_F(JournalTest, AWriteThatWasCutOffIsTold) {
  Begin();
  const size_t end = End();
  disk_.Write(journal_->Add({{.term = Term(3)}}));
  std::fill(Bytes().begin() + static_cast<ptrdiff_t>(end) + 30, Bytes().end(),
            0);
  const JournalContents contents = Read().value();
  EXPECT_EQ(contents.state.term, Term());
  EXPECT_EQ(contents.unfinished_bytes, 30);
}

// --- Damage ------------------------------------------------------------------

TEST_F(JournalTest, EachDamagedBitOfWhatWasSyncedIsSeen) {
  Begin();
  SaveEntry("first", 1);
  SaveEntry("second", 2);
  const std::string whole = Bytes();
  const std::string state = TextOf(journal_->state());
  size_t refused = 0;
  for (size_t bit = 0; bit < 8 * whole.size(); ++bit) {
    Bytes() = whole;
    Bytes()[bit / 8] =
        static_cast<char>(Bytes()[bit / 8] ^ static_cast<char>(1 << bit % 8));
    const auto contents = Read();
    if (contents.ok()) {
      // Of the last mark, of which nobody needs more.
      ASSERT_EQ(TextOf(contents->state), state) << bit;
    } else {
      ++refused;
    }
  }
  EXPECT_GE(refused, 8 * (End() - kHeader));
}

// As by a copy that was interrupted.
TEST_F(JournalTest, AFileThatWasCutShortIsNoWriteThatWasCutOff) {
  Begin();
  SaveEntry(std::string(300, '\0'), 1);
  SaveEntry("second", 2);
  for (size_t size = End(); size >= kHeader && !HasFailure(); --size) {
    SCOPED_TRACE(size);
    Bytes().resize(size);
    ExpectRefused(absl::StatusCode::kDataLoss, "an incomplete copy");
  }
}

// No record says that it was synced, but the file would have no name otherwise.
TEST_F(JournalTest, DamageInTheBeginningIsSeenWithoutAMark) {
  disk_.Write(Journal(kCluster, {}, 0, kSalt).Add({}));
  ++Bytes()[End() - 1];
  ExpectRefused(absl::StatusCode::kDataLoss, "onward is corrupt");
}

TEST_F(JournalTest, AWriteThatNeverReachedTheDiskIsSeen) {
  Begin();
  const size_t begin = End();
  SaveEntry(std::string(2000, 'a'), 1);
  const size_t end = End();
  SaveEntry(std::string(2000, 'b'), 2);
  Bytes().replace(begin, end - begin, end - begin, '\0');
  ExpectRefused(absl::StatusCode::kDataLoss,
                absl::StrCat("the data from byte ", begin, " onward"));
}

TEST_F(JournalTest, AWriteThatWentElsewhereIsSeen) {
  Begin();
  const size_t first = End();
  SaveEntry("first", 1);
  const size_t second = End();
  SaveEntry("other", 2);
  SaveEntry("third", 3);
  Bytes().replace(second, second - first,
                  Bytes().substr(first, second - first));
  ExpectRefused(absl::StatusCode::kDataLoss,
                absl::StrCat("the data from byte ", second, " onward"));
}

// Who can take locks can write into the log what looks like a record.
TEST_F(JournalTest, ARecordInAPayloadIsNotBelieved) {
  Begin();
  const std::string state = TextOf(journal_->state());
  Journal forger(kCluster, {}, 0, /*salt=*/0);
  forger.Add({{.first = LogIndex(1),
               .entries = {{.payload = SharedBytes(std::string(9000, 'f'))}}}});
  const std::string forged = forger.NoteSynced().bytes;
  std::string payload;
  for (int shift = 0; shift < 8; ++shift) {
    payload += forged + std::string(1, 'x');
  }
  const size_t end = End();
  disk_.Write(journal_->Add(
      {{.first = LogIndex(1),
        .entries = {{.payload = SharedBytes(std::move(payload))}}}}));
  Bytes()[end] = '\0';  // it was cut off
  EXPECT_EQ(TextOf(Read().value().state), state);
}

TEST_F(JournalTest, WhatIsNoJournalIsRefused) {
  Begin();
  const std::string whole = Bytes();
  Bytes() = "{\"term\": 1}";
  ExpectRefused(absl::StatusCode::kInvalidArgument, "is not a journal");
  Bytes() = whole;
  const absl::Status renamed =
      ReadJournalFile(kCluster, disk_.last() + 1, Bytes()).status();
  EXPECT_EQ(renamed.code(), absl::StatusCode::kInvalidArgument) << renamed;
  const std::string header =
      Resealed(WithNumber(whole.substr(0, kHeader), 16, 8, kJournalFormat + 1));
  Bytes().replace(0, kHeader, header);
  ExpectRefused(absl::StatusCode::kUnimplemented, "another version");
}

TEST_F(JournalTest, TheJournalOfAnotherClusterIsRefused) {
  SavedState state;
  state.memory = Memory{.starts = 1};
  Begin(state);
  const absl::Status status =
      ReadJournalFile("billing", disk_.last(), Bytes()).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition) << status;
}

// --- Files -------------------------------------------------------------------

TEST_F(JournalTest, OneFileIsLeftAndItIsNotMuchLongerThanTheState) {
  Begin();
  const std::string payload(size_t{1} << 20, 'p');
  for (uint64_t i = 1; i <= 100; ++i) {
    SaveEntry(payload, 1);  // the one before is dropped
    if (journal_->wants_successor()) GoOver(journal_->BeginSuccessor());
    ASSERT_EQ(disk_.files().size(), 1);
  }
  EXPECT_LT(End(), size_t{70} << 20);
  EXPECT_EQ(Read().value().state.entries.size(), 1);
}

}  // namespace
}  // namespace cachalot
