#include "engine/storage/backup_file.h"

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "engine/storage/memory_file.h"
#include "engine/types/ids.h"
#include "gtest/gtest.h"
#include "tests/runner/from_hex.h"

namespace cachalot {
namespace {

Backup Sample() {
  return {.memory = {.cluster = {2, 2},
                     .tokens_seen = FencingToken(1234),
                     .is_lost = true},
          .values = {{"cron/nightly", "2026-01-01"},
                     {std::string("\0k", 2), "\xff"}}};
}

// Sample() in format 5.
constexpr char kFormat5[] =
    "43616368616c6f74206261636b75700a050000008a0000000000000043616368616c6f74"
    "206d656d6f72790a04000000060400000100000000000000020000000000000002000000"
    "00000000d204000000000000000000000000000000000000000000000000000000000000"
    "00000000000000000000000000000000006f726465727300000000000000000000000000"
    "00000000000000000000000000007da20c95f28d96840c0000000000000063726f6e2f6e"
    "696768746c790a00000000000000323032362d30312d30310200000000000000006b0100"
    "000000000000ff594a8de90d768b61";

TEST(BackupFileTest, FormatFiveIsRead) {
  const absl::StatusOr<Backup> backup =
      DecodeBackup("orders", FromHex(kFormat5));
  ASSERT_TRUE(backup.ok()) << absl::BytesToHexString(
      EncodeBackup("orders", Sample()));
  EXPECT_EQ(backup->memory, Sample().memory);
  EXPECT_EQ(backup->values, Sample().values);
}

TEST(BackupFileTest, WithoutValuesItIsAMemoryFile) {
  const std::string bytes = EncodeMemory("orders", Sample().memory);
  EXPECT_EQ(EncodeBackup("orders", {.memory = Sample().memory}), bytes);
  EXPECT_EQ(DecodeBackup("orders", bytes).value().memory, Sample().memory);
}

TEST(BackupFileTest, EveryCutAndEveryChangedByteIsRefused) {
  const std::string bytes = EncodeBackup("orders", Sample());
  ASSERT_EQ(DecodeBackup("orders", bytes).value().values, Sample().values);
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string changed = bytes;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(DecodeBackup("orders", changed).ok()) << i;
    EXPECT_FALSE(DecodeBackup("orders", bytes.substr(0, i)).ok()) << i;
  }
  EXPECT_TRUE(
      absl::IsFailedPrecondition(DecodeBackup("other", bytes).status()));
}

TEST(BackupFileTest, TellsTheNameOfAnotherCluster) {
  std::string name;
  EXPECT_FALSE(
      DecodeBackup("other", EncodeBackup("orders", Sample()), &name).ok());
  EXPECT_EQ(name, "orders");
}

TEST(BackupFileTest, ContinuesOnlyAKnownPositionOfTheSameCluster) {
  Backup former = Sample();
  Backup next = Sample();
  next.memory.votes.configured_at = LogIndex(9);
  EXPECT_FALSE(Continues(next, former));
  EXPECT_TRUE(Continues(next, {.memory = former.memory})) << "no values";
  former.memory.votes.configured_at = LogIndex(5);
  EXPECT_TRUE(Continues(next, former));
  next.memory.cluster = {3, 3};
  EXPECT_FALSE(Continues(next, former));
}

}  // namespace
}  // namespace cachalot
