// Files whose checksums match although their contents are invalid, and writes
// that fail.

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/checksum.h"
#include "engine/storage/backup_file.h"
#include "engine/storage/bytes.h"
#include "engine/storage/change_codec.h"
#include "engine/storage/journal.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

constexpr char kName[] = "orders";

Entry EntryOf(size_t bytes) {
  return {.term = Term(1), .payload = SharedBytes(std::string(bytes, 'x'))};
}

Snapshot SnapshotAt(uint64_t index) {
  return {
      .index = LogIndex(index), .term = Term(1), .table = absl::Cord("table")};
}

// Appends a record to a journal whose salt is zero, as README.md describes.
void AppendForged(std::string& file, const StateChange& change) {
  const std::string payload = EncodeChange(kName, change);
  ByteWriter writer;
  writer.Text(absl::string_view("Record\0\0", 8));
  writer.Number(1, 8);
  writer.Number(payload.size(), 8);
  writer.Text(file.substr(file.size() - 8));
  writer.Number(0, 8);
  writer.Text(payload);
  writer.Number(0, (8 - payload.size() % 8) % 8);
  writer.Number(Checksum(writer.bytes()), 8);
  file += writer.Take();
}

// Whether a journal with the entries 1 to 3, and then `change`, can be read.
bool IsReadAfterThreeEntries(const StateChange& change) {
  Journal journal(kName, {.entries = std::vector(3, EntryOf(1))}, 0, 0);
  std::string file = journal.Add({}).bytes;
  AppendForged(file, change);
  return ReadJournalFile(kName, 1, file + std::string(kJournalRoomBytes, '\0'))
      .ok();
}

TEST(FaultyWriterTest, AGapInTheLogIsRefused) {
  const std::vector<std::pair<StateChange, uint64_t>> next_after = {
      {{}, 4},
      {{.identity = Identity()}, 1},
      {{.snapshot = SnapshotAt(2)}, 4},
      {{.snapshot = SnapshotAt(7)}, 8},
      {{.snapshot = SnapshotAt(1), .drops_log = true}, 2}};
  for (auto [change, next] : next_after) {
    change.entries = {EntryOf(1)};
    for (const uint64_t first : {next, next + 1}) {
      change.first = LogIndex(first);
      EXPECT_EQ(IsReadAfterThreeEntries(change), first == next) << first;
    }
  }
}

TEST(FaultyWriterTest, AnImpossibleSnapshotIsRefused) {
  Snapshot crowded = SnapshotAt(2);
  crowded.configuration.voters.resize(99);
  EXPECT_FALSE(IsReadAfterThreeEntries({.snapshot = crowded}));
  EXPECT_FALSE(IsReadAfterThreeEntries({.snapshot = SnapshotAt(UINT64_MAX)}));
  EXPECT_TRUE(IsReadAfterThreeEntries({.parts = {{{}, SnapshotAt(9), 0, 99}}}));
  EXPECT_FALSE(
      IsReadAfterThreeEntries({.parts = {{{}, SnapshotAt(9), 5, 99}}}));
  EXPECT_FALSE(IsReadAfterThreeEntries({.parts = {{{}, SnapshotAt(9), 0, 1}}}));
}

TEST(FaultyWriterTest, ADamagedHeaderIsToldFromAnotherFormat) {
  const std::string file = Journal(kName, {}, 0, 0).Add({}).bytes;
  const auto read = [](const std::string& bytes) {
    return ReadJournalFile(kName, 1, bytes).status().code();
  };
  EXPECT_EQ(read(file.substr(0, 20)), absl::StatusCode::kDataLoss);
  EXPECT_EQ(read(std::string(999, '\0')), absl::StatusCode::kDataLoss);
  const auto in_format = [&](char format) {
    ByteWriter writer;
    writer.Text(file.substr(0, 40).replace(16, 1, 1, format));
    writer.Number(Checksum(writer.bytes()), 8);
    std::string bytes = writer.Take();
    AppendForged(bytes, {});
    return read(bytes);
  };
  EXPECT_EQ(in_format(0), absl::StatusCode::kUnimplemented);
  // Only the first format may end with its last record.
  EXPECT_EQ(in_format(1), absl::StatusCode::kOk);
  EXPECT_EQ(in_format(2), absl::StatusCode::kDataLoss);
}

TEST(FaultyWriterTest, AFailedSuccessorIsTriedAgainLaterAndInPieces) {
  constexpr size_t kMebibyte = size_t{1} << 20;
  Journal journal(kName, {.snapshot = SnapshotAt(0), .entries = {EntryOf(1)}},
                  0, 0);
  EXPECT_FALSE(journal.wants_successor());
  journal.Add({});
  journal.Add({{.snapshot = SnapshotAt(1)}});
  const JournalSuccessor failed = journal.BeginSuccessor();
  journal.Add({{.term = Term(2)}});
  journal.DropSuccessor();
  EXPECT_FALSE(journal.IsWanted(failed));
  EXPECT_FALSE(journal.wants_successor());
  journal.Add({{.first = LogIndex(2),
                .entries = std::vector(20, EntryOf(kMebibyte / 2))}});
  ASSERT_TRUE(journal.wants_successor());
  JournalSuccessor next = journal.BeginSuccessor();
  EXPECT_LT(next.EncodeMore().size(), 2 * kMebibyte);
  next.Encode();
  EXPECT_EQ(journal.CatchUp(next).bytes, "");
}

TEST(FaultyWriterTest, ABackupWithAValueThatNoLockCanHaveIsRefused) {
  const std::string too_long(limits::kValueBytesMax + 1, 'x');
  for (const KeptValue& value :
       KeptValues{{"", "x"}, {too_long, "x"}, {"x", ""}, {"x", too_long}}) {
    EXPECT_THAT(DecodeBackup(kName, EncodeBackup(kName, {.values = {value}}))
                    .status()
                    .ToString(),
                testing::HasSubstr("invalid key or value"));
  }
}

}  // namespace
}  // namespace cachalot
