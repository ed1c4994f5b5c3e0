#include "io/disk/value_files.h"

#include <cstdlib>
#include <filesystem>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/disk/snapshot_file.h"

namespace cachalot {
namespace {

using enum Backup::Use;

Backup With(const std::string& value, Backup::Use use = kOrdered) {
  return {{.cluster = {1, 2}, .is_lost = true}, {{"key", value}}, use};
}

StateChange Pending(const Backup& backup) {
  StateChange change;
  change.restore.Make() = backup;
  return change;
}

class ValueFilesTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(folder_); }
  Boxed<Backup> Reopen() { return files_.Open(Memory()).value(); }

  std::string folder_ = testing::TempDir() + "/values.XXXXXX";
  ValueFiles files_{mkdtemp(folder_.data()), "orders"};
};

TEST_F(ValueFilesTest, PendingValuesKeepTheirUseAndStayUntilTheLogIsSaved) {
  for (const Backup::Use use : {kOutdated, kOrdered, kSalvaged}) {
    ASSERT_TRUE(
        files_.SaveAdditions({Pending(With("a", use)), Pending({})}).ok());
    EXPECT_EQ(*Reopen(), With("a", use));
    EXPECT_EQ(std::filesystem::exists(folder_ + "/values"), use == kOrdered);
  }
  files_.SaveRemovals();
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
}

TEST_F(ValueFilesTest, AnOrphanReplacesNoOtherAndIsWrittenOnce) {
  StateChange change = Pending({});
  change.orphans = {With("a"), With("b"), With("a")};
  ASSERT_TRUE(files_.SaveAdditions({change}).ok());
  files_.SaveRemovals();
  EXPECT_EQ(files_.unclaimed().size(), 2U);
}

TEST_F(ValueFilesTest, OfTwoPendingFilesTheSecondBecomesAnOrphan) {
  ASSERT_TRUE(files_.SaveAdditions({Pending(With("a", kSalvaged))}).ok());
  ASSERT_TRUE(SaveSnapshotFile(folder_ + "/values", "orders", With("b")).ok());
  EXPECT_EQ(*Reopen(), With("b"));
  ASSERT_THAT(files_.unclaimed(),
              testing::ElementsAre(testing::HasSubstr("/orphaned-values.")));
  EXPECT_EQ(ReadSnapshotFile(files_.unclaimed()[0], "orders").value(),
            With("a"));
}

}  // namespace
}  // namespace cachalot
