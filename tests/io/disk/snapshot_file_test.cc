#include "io/disk/snapshot_file.h"

#include <stdlib.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/disk/state_dir.h"
#include "io/disk/value_files.h"

namespace cachalot {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

constexpr ClusterId kCluster = {7, 1};
constexpr FencingToken kLast(uint64_t{1} << 50);
constexpr absl::Duration kLongest = absl::Hours(1);

Backup BackupUpTo(FencingToken last) {
  return {.memory = {.cluster = kCluster,
                     .session_ttl_max = kLongest,
                     .tokens_seen = last,
                     .is_lost = true},
          .values = {{"key", "value"}}};
}

class SnapshotFileTest : public testing::Test {
 protected:
  SnapshotFileTest() {
    std::string folder = absl::StrCat(testing::TempDir(), "/snapshot.XXXXXX");
    folder_ = mkdtemp(folder.data());
    EXPECT_TRUE(SaveSnapshotFile(File(), "orders", BackupUpTo(kLast)).ok());
  }
  ~SnapshotFileTest() override { fs::remove_all(folder_); }

  std::string File() const { return folder_ / "snapshot"; }
  std::string Directory() const { return folder_ / "state"; }
  absl::StatusOr<FencingToken> Restore(const std::string& name = "orders") {
    return RestoreSnapshotFile(File(), name, Directory());
  }

  fs::path folder_;
};

TEST_F(SnapshotFileTest, TheNextClusterBeginsAboveAndIsQuarantined) {
  const absl::StatusOr<FencingToken> above = Restore();
  ASSERT_TRUE(above.ok()) << above.status();
  EXPECT_EQ(*above, kLast);
  const Memory memory = StateDir::Open(Directory(), "orders").value()->memory();
  EXPECT_EQ(memory.tokens_seen, *above);
  EXPECT_EQ(memory.cluster, kCluster);
  EXPECT_FALSE(memory.remembers_cluster()) << "it may found another";
  EXPECT_TRUE(memory.is_lost) << "which may have holders yet";
  EXPECT_EQ(memory.session_ttl_max, kLongest) << "for so long";
}

TEST_F(SnapshotFileTest, ALaterOneReplacesIt) {
  const FencingToken later(kLast.number() + 1'000'000);
  ASSERT_TRUE(SaveSnapshotFile(File(), "orders", BackupUpTo(later)).ok());
  const FencingToken above = Restore().value();
  fs::remove_all(Directory());
  ASSERT_TRUE(SaveSnapshotFile(File(), "orders", BackupUpTo(kLast)).ok());
  EXPECT_EQ(above.number() - Restore()->number(), 1'000'000u);
}

// For example /dev/stdout.
TEST_F(SnapshotFileTest, WhatIsNoFileIsLeftAlone) {
  const fs::path link = folder_ / "link";
  fs::create_symlink(File(), link);
  const fs::path pipe = folder_ / "pipe";
  ASSERT_EQ(mkfifo(pipe.c_str(), 0600), 0);
  for (const fs::path& path : {link, pipe}) {
    EXPECT_TRUE(absl::IsInvalidArgument(
        SaveSnapshotFile(path, "orders", BackupUpTo(kLast))));
  }
  EXPECT_TRUE(fs::is_symlink(link));
  EXPECT_TRUE(fs::is_fifo(pipe));
}

TEST_F(SnapshotFileTest, NothingIsOverwrittenAndNothingDamagedBelieved) {
  EXPECT_THAT(std::string(Restore("other").status().message()),
              HasSubstr("orders"));
  std::ofstream(File(), std::ios::app) << "x";
  EXPECT_TRUE(absl::IsDataLoss(Restore().status())) << Restore().status();
  fs::remove(File());
  EXPECT_THAT(std::string(Restore().status().message()), HasSubstr(File()));
  EXPECT_FALSE(fs::exists(Directory()));
  ASSERT_TRUE(SaveSnapshotFile(File(), "orders", BackupUpTo(kLast)).ok());
  ASSERT_TRUE(Restore().ok());
  ASSERT_TRUE(StateDir::Open(Directory(), "orders")
                  .value()
                  ->Save({.cluster = {8, 1}})
                  .ok());
  EXPECT_TRUE(absl::IsAlreadyExists(Restore().status())) << "it is in use";
}

TEST_F(SnapshotFileTest, AnInterruptedRestoreIsNoticedAndCanBeRepeated) {
  const auto pending = [this] {
    return ValueFiles(Directory(), "orders")
        .Open(StateDir::Open(Directory(), "orders").value()->memory());
  };
  ASSERT_EQ(pending().value(), nullptr);
  std::ofstream(Directory() + "/values.new") << "half";
  EXPECT_THAT(std::string(pending().status().message()),
              HasSubstr("interrupted"));
  for (int round = 0; round < 2; ++round) {
    ASSERT_TRUE(Restore().ok());
    EXPECT_EQ(*pending().value(), BackupUpTo(kLast));
  }
}

TEST_F(SnapshotFileTest, AFileThatCannotBeWrittenIsNamed) {
  const std::string nowhere = folder_ / "missing" / "file";
  const absl::Status status =
      SaveSnapshotFile(nowhere, "orders", BackupUpTo(kLast));
  EXPECT_THAT(std::string(status.message()), HasSubstr(nowhere));
}

}  // namespace
}  // namespace cachalot
