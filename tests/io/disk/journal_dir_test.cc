#include "io/disk/journal_dir.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/os/forked_child.h"

namespace {

std::atomic<int> syncs = 0;  // calls of fdatasync()

}  // namespace

// In front of the C library's.
extern "C" int fdatasync(int fd) {
  ++syncs;
  return fsync(fd);
}

namespace cachalot {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;
using testing::UnorderedElementsAre;

StateChange EntryAt(uint64_t index, std::string payload) {
  return {.first = LogIndex(index),
          .entries = {{.payload = SharedBytes(std::move(payload))}}};
}

class JournalDirTest : public testing::Test {
 protected:
  JournalDirTest() {
    std::string folder = absl::StrCat(testing::TempDir(), "/journal.XXXXXX");
    dir_ = mkdtemp(folder.data());
  }
  ~JournalDirTest() override { fs::remove_all(dir_); }

  absl::StatusOr<std::unique_ptr<JournalDir>> Open() {
    return JournalDir::Open(dir_.string(), "orders",
                            {.salt = ++opened_, .syncs = syncs_});
  }
  // The payloads that the next process would find.
  std::vector<std::string> Found() {
    std::vector<std::string> payloads;
    const std::unique_ptr<JournalDir> journal = Open().value();
    for (const Entry& entry : journal->state().entries) {
      payloads.emplace_back(entry.payload.view());
    }
    return payloads;
  }
  std::vector<std::string> Files() const {
    std::vector<std::string> names;
    for (const fs::directory_entry& file : fs::directory_iterator(dir_)) {
      names.push_back(file.path().filename().string());
    }
    return names;
  }
  void Damage(const std::string& name, std::streamoff offset) const {
    std::fstream file(dir_ / name,
                      std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(offset);
    file.put('!');
  }

  fs::path dir_;
  uint64_t opened_ = 0;
  bool syncs_ = true;
};

TEST_F(JournalDirTest, TheNextProcessFindsWhatWasSaved) {
  EXPECT_FALSE(JournalDir::HasFiles(dir_.string()).value());
  for (uint64_t i = 1; i <= 4; ++i) {
    const std::unique_ptr<JournalDir> journal = Open().value();
    EXPECT_EQ(journal->state().entries.size(), 2 * (i - 1));
    ASSERT_TRUE(journal->Save({EntryAt(2 * i - 1, "a")}).ok());
    ASSERT_TRUE(journal->Save({EntryAt(2 * i, "b")}).ok());
    EXPECT_THAT(Files(), ElementsAre(absl::StrCat("journal.", i)));
  }
  EXPECT_THAT(Found(), ElementsAre("a", "b", "a", "b", "a", "b", "a", "b"));
  EXPECT_TRUE(JournalDir::HasFiles(dir_.string()).value());
}

// Not even if there is an older one: that lacks what was promised since.
TEST_F(JournalDirTest, AFileWithItsNameIsNeverTakenForUnfinished) {
  ASSERT_TRUE(Open().value()->Save({EntryAt(1, "a")}).ok());
  fs::copy(dir_ / "journal.1", dir_ / "old");
  ASSERT_TRUE(Open().value()->Save({EntryAt(2, "b")}).ok());
  fs::rename(dir_ / "old", dir_ / "journal.1");
  for (const uintmax_t size : {200u, 20u, 0u}) {
    fs::resize_file(dir_ / "journal.2", size);
    EXPECT_TRUE(absl::IsDataLoss(Open().status())) << size;
  }
}

// A process that was killed has left it, and it may be what fills the disk.
TEST_F(JournalDirTest, WhatIsUnfinishedGoesBeforeSomethingIsWritten) {
  ASSERT_TRUE(Open().value()->Save({EntryAt(1, "a")}).ok());
  std::ofstream(dir_ / "journal.7.new") << std::string(1 << 20, 'x');
  const std::unique_ptr<JournalDir> journal = Open().value();
  fs::create_directory(dir_ / "journal.2");  // so that the save fails
  EXPECT_FALSE(journal->Save({EntryAt(2, "b")}).ok());
  EXPECT_THAT(Files(), UnorderedElementsAre("journal.1", "journal.2"));
  fs::remove(dir_ / "journal.2");
  EXPECT_TRUE(journal->Save({}).ok());
  EXPECT_THAT(Found(), ElementsAre("a", "b"));
}

StateChange SnapshotAt(uint64_t index) {
  return {.snapshot = Snapshot{.index = LogIndex(index),
                               .table = absl::Cord(std::string(99, 't'))}};
}

// An embedding program may change its directory, or give up the right to read
// the path.
TEST_F(JournalDirTest, OldFilesAreFoundFromAnywhere) {
  const fs::path before = fs::current_path();
  fs::current_path(dir_.parent_path());
  const std::unique_ptr<JournalDir> journal =
      JournalDir::Open(dir_.filename().string(), "orders", {}).value();
  fs::current_path(before);
  ASSERT_TRUE(journal->Save({SnapshotAt(0)}).ok());
  ASSERT_TRUE(journal->Save({EntryAt(1, "a"), SnapshotAt(1)}).ok());
  journal->AwaitSuccessor();
  ASSERT_TRUE(journal->Save({EntryAt(2, "b")}).ok());
  EXPECT_THAT(Files(), ElementsAre("journal.2"));
}

// One that lives on would keep the room of a file that was removed.
TEST_F(JournalDirTest, AChildHasNoneOfItsFiles) {
  const std::unique_ptr<JournalDir> journal = Open().value();
  ASSERT_TRUE(journal->Save({EntryAt(1, "a")}).ok());
  const auto in_child = [&] {
    int files = 0;
    for (const auto& fd : fs::directory_iterator("/proc/self/fd")) {
      std::error_code error;
      if (fs::read_symlink(fd.path(), error).filename() == "journal.1") ++files;
    }
    return files;
  };
  ForkedChild child = ForkedChild::Start(in_child).value();
  EXPECT_EQ(child.Wait(), 0);
}

// They may have the descriptor and the inode that a file of the journal had.
TEST_F(JournalDirTest, AChildHasTheFilesOfTheProgram) {
  ASSERT_TRUE(Open().value()->Save({EntryAt(1, "a")}).ok());
  std::vector<std::ifstream> files;
  for (int i = 0; i < 4; ++i) files.emplace_back(dir_ / "journal.1");
  const auto in_child = [&] {
    int closed = 0;
    for (std::ifstream& file : files) closed += file.get() != 'C';
    return closed;
  };
  ForkedChild child = ForkedChild::Start(in_child).value();
  EXPECT_EQ(child.Wait(), 0);
}

TEST_F(JournalDirTest, ASnapshotGoesToTheNextFileBesideTheSaves) {
  const std::unique_ptr<JournalDir> journal = Open().value();
  ASSERT_TRUE(journal->Save({SnapshotAt(0)}).ok());
  ASSERT_TRUE(journal->Save({EntryAt(1, "a"), EntryAt(2, "b")}).ok());
  ASSERT_TRUE(journal->Save({SnapshotAt(2)}).ok());
  ASSERT_TRUE(journal->Save({EntryAt(3, "c")}).ok());
  journal->AwaitSuccessor();
  ASSERT_TRUE(journal->Save({EntryAt(4, "d")}).ok());
  EXPECT_THAT(Files(), ElementsAre("journal.2"));
  ASSERT_TRUE(journal->Save({EntryAt(5, "e")}).ok());
  EXPECT_THAT(Found(), ElementsAre("c", "d", "e"));
}

TEST_F(JournalDirTest, AFileThatAPersonHasLinkedStaysWhole) {
  const std::string large(3 << 20, 'a');
  {
    const std::unique_ptr<JournalDir> journal = Open().value();
    ASSERT_TRUE(journal->Save({SnapshotAt(0), EntryAt(1, large)}).ok());
    fs::create_hard_link(dir_ / "journal.1", dir_ / "kept");
    ASSERT_TRUE(journal->Save({SnapshotAt(1)}).ok());
    journal->AwaitSuccessor();
    ASSERT_TRUE(journal->Save({EntryAt(2, "b")}).ok());
  }
  EXPECT_THAT(Files(), UnorderedElementsAre("kept", "journal.2"));
  EXPECT_GT(fs::file_size(dir_ / "kept"), large.size());
}

// Nothing was saved since the journal went over to it.
TEST_F(JournalDirTest, DamageInTheNextFileIsNoWriteThatWasCutOff) {
  {
    const std::unique_ptr<JournalDir> journal = Open().value();
    ASSERT_TRUE(journal->Save({SnapshotAt(0)}).ok());
    ASSERT_TRUE(journal->Save({EntryAt(1, "a"), EntryAt(2, "b")}).ok());
    ASSERT_TRUE(journal->Save({SnapshotAt(2)}).ok());
    journal->AwaitSuccessor();
    ASSERT_TRUE(journal->Save({EntryAt(3, std::string(4000, 'c'))}).ok());
  }
  ASSERT_THAT(Files(), ElementsAre("journal.2"));
  Damage("journal.2", 3000);
  EXPECT_TRUE(absl::IsDataLoss(Open().status())) << Open().status();
}

TEST_F(JournalDirTest, ANextFileThatWasNotFinishedMeansNothing) {
  {
    const std::unique_ptr<JournalDir> journal = Open().value();
    ASSERT_TRUE(journal->Save({SnapshotAt(0), EntryAt(1, "a")}).ok());
    ASSERT_TRUE(journal->Save({SnapshotAt(1), EntryAt(2, "b")}).ok());
  }
  EXPECT_THAT(Files(), ElementsAre("journal.1"));
  fs::copy(dir_ / "journal.1", dir_ / "journal.2.new");
  EXPECT_THAT(Found(), ElementsAre("a", "b"));
  ASSERT_TRUE(Open().value()->Save({EntryAt(3, "c")}).ok());
  EXPECT_THAT(Files(), ElementsAre("journal.2"));
}

TEST_F(JournalDirTest, DamageIsRefusedAndLeftAsItIs) {
  {
    const std::unique_ptr<JournalDir> journal = Open().value();
    ASSERT_TRUE(journal->Save({EntryAt(1, "a")}).ok());
    ASSERT_TRUE(journal->Save({EntryAt(2, "b")}).ok());
  }
  Damage("journal.1", 60);
  const absl::Status status = Open().status();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss) << status;
  EXPECT_THAT(std::string(status.message()),
              StartsWith(absl::StrCat(dir_.string(), "/journal.1 is damaged")));
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("other members may depend on it"));
  EXPECT_THAT(Files(), ElementsAre("journal.1"));
}

// What a save waits for, but for the first one of each file.
TEST_F(JournalDirTest, ASaveWaitsForTheDiskUnlessToldNotTo) {
  for (const bool waits : {true, false}) {
    syncs_ = waits;
    const std::unique_ptr<JournalDir> journal = Open().value();
    ASSERT_TRUE(journal->Save({}).ok());
    const int before = syncs;
    ASSERT_TRUE(journal->Save({EntryAt(1, "a")}).ok());
    EXPECT_EQ(syncs - before, waits ? 1 : 0);
  }
}

// A person did, before an upgrade or after damage.
TEST_F(JournalDirTest, WhatAPersonPutThereStays) {
  ASSERT_TRUE(Open().value()->Save({EntryAt(1, "a")}).ok());
  for (const char* const name :
       {"journal.1.bak", "journal.1.bad.new", "journal.old", "journal.01"}) {
    fs::copy(dir_ / "journal.1", dir_ / name);
  }
  ASSERT_TRUE(Open().value()->Save({EntryAt(2, "b")}).ok());
  EXPECT_THAT(Files(),
              UnorderedElementsAre("journal.2", "journal.1.bak", "journal.old",
                                   "journal.1.bad.new", "journal.01"));
}

// What was there before the damage is not taken for the present state, should
// the process end before all is put aside.
TEST_F(JournalDirTest, WhatIsPutAsideIsNotRead) {
  ASSERT_TRUE(Open().value()->Save({EntryAt(1, "a")}).ok());
  fs::copy(dir_ / "journal.1", dir_ / "old");
  ASSERT_TRUE(Open().value()->Save({EntryAt(2, "b")}).ok());
  fs::rename(dir_ / "old", dir_ / "journal.1");
  Damage("journal.2", 100);
  ASSERT_EQ(Open().status().code(), absl::StatusCode::kDataLoss);
  fs::create_directory(dir_ / "damaged-7-journal.1");  // in the way
  EXPECT_FALSE(JournalDir::PutAside(dir_.string(), "damaged-7").ok());
  EXPECT_EQ(Open().status().code(), absl::StatusCode::kDataLoss);
  fs::remove(dir_ / "damaged-7-journal.1");
  ASSERT_TRUE(JournalDir::PutAside(dir_.string(), "damaged-7").ok());
  EXPECT_THAT(Files(), UnorderedElementsAre("damaged-7-journal.1",
                                            "damaged-7-journal.2"));
  EXPECT_THAT(Found(), IsEmpty());
  ASSERT_TRUE(Open().value()->Save({EntryAt(1, "c")}).ok());
  EXPECT_THAT(Found(), ElementsAre("c"));
}

StateChange MemberOf(uint64_t cluster) {
  return {.identity = Identity{.node = {.high = 1, .low = cluster},
                               .cluster = {.high = 1, .low = cluster}},
          .drops_log = true};
}

TEST_F(JournalDirTest, TheLogOfAClusterThatWasGivenUpIsSetAside) {
  const std::unique_ptr<JournalDir> journal = Open().value();
  ASSERT_TRUE(journal->Save({MemberOf(1)}).ok());
  ASSERT_TRUE(journal->Save({EntryAt(1, "a")}).ok());
  ASSERT_TRUE(journal->Save({MemberOf(2), EntryAt(1, "b")}).ok());
  EXPECT_THAT(Files(), UnorderedElementsAre("given-up-journal.1", "journal.2"));
  EXPECT_THAT(Found(), ElementsAre("b"));
  // It is whole: a person can look at it elsewhere.
  const fs::path elsewhere = dir_ / "elsewhere";
  fs::create_directory(elsewhere);
  fs::copy(dir_ / "given-up-journal.1", elsewhere / "journal.1");
  const auto old = JournalDir::Open(elsewhere.string(), "orders", {});
  ASSERT_TRUE(old.ok()) << old.status();
  EXPECT_EQ((*old)->state().entries.size(), 1u);
  fs::remove_all(elsewhere);
  // The last one stays.
  ASSERT_TRUE(journal->Save({MemberOf(3)}).ok());
  EXPECT_THAT(Files(), UnorderedElementsAre("given-up-journal.2", "journal.3"));
  // Also if it cannot get its new name.
  ASSERT_TRUE(journal->Save({EntryAt(1, "c")}).ok());
  fs::create_directory(dir_ / "given-up-journal.3");
  ASSERT_TRUE(journal->Save({MemberOf(4)}).ok());
  EXPECT_THAT(Files(),
              UnorderedElementsAre("given-up-journal.2", "given-up-journal.3",
                                   "journal.3", "journal.4"));
}

TEST_F(JournalDirTest, AGivenUpLogIsSetAsideByTheNextProcessIfNeedBe) {
  {
    const std::unique_ptr<JournalDir> journal = Open().value();
    ASSERT_TRUE(journal->Save({MemberOf(1)}).ok());
    ASSERT_TRUE(journal->Save({EntryAt(1, "a")}).ok());
    ASSERT_TRUE(journal->Save({MemberOf(2), EntryAt(1, "b")}).ok());
  }
  // As if it had been killed before.
  fs::rename(dir_ / "given-up-journal.1", dir_ / "journal.1");
  ASSERT_TRUE(Open().value()->Save({EntryAt(2, "c")}).ok());
  EXPECT_THAT(Files(), UnorderedElementsAre("given-up-journal.1", "journal.3"));
  // An older file of the same cluster is not.
  fs::copy(dir_ / "journal.3", dir_ / "journal.2");
  ASSERT_TRUE(Open().value()->Save({EntryAt(3, "d")}).ok());
  EXPECT_THAT(Files(), UnorderedElementsAre("given-up-journal.1", "journal.4"));
}

// What the next process does first, if the last one ended its membership.
StateChange NoMember(bool has_left) {
  return {.identity = Identity(),
          .memory = Memory{.cluster = {.high = 1, .low = 1},
                           .has_given_up = !has_left,
                           .has_left = has_left}};
}

TEST_F(JournalDirTest, TheLogOfAClusterThatGoesOnIsNotSetAside) {
  for (const bool has_left : {true, false}) {
    ASSERT_TRUE(Open().value()->Save({MemberOf(1), EntryAt(1, "a")}).ok());
    ASSERT_TRUE(Open().value()->Save({NoMember(has_left)}).ok());
    const std::vector<std::string> files = Files();
    EXPECT_EQ(files.size(), has_left ? 1u : 2u);
  }
}

// A process that may write no long files stands for a full disk.
TEST_F(JournalDirTest, AFullDiskIsToldAndHeals) {
  signal(SIGXFSZ, SIG_IGN);
  const std::unique_ptr<JournalDir> journal = Open().value();
  ASSERT_TRUE(journal->Save({EntryAt(1, "a")}).ok());
  rlimit limit;
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &limit), 0);
  const rlimit none = {0, limit.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &none), 0);
  std::vector<absl::Status> failed;
  failed.push_back(journal->Save({EntryAt(2, "b")}));
  failed.push_back(journal->Save({EntryAt(3, "c")}));
  failed.push_back(journal->Save({}));
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &limit), 0);
  for (const absl::Status& status : failed) {
    EXPECT_EQ(status.code(), absl::StatusCode::kResourceExhausted) << status;
    EXPECT_THAT(std::string(status.message()), HasSubstr(dir_.string()));
  }
  EXPECT_THAT(Found(), ElementsAre("a")) << "as before";
  ASSERT_TRUE(journal->Save({}).ok());
  EXPECT_THAT(Found(), ElementsAre("a", "b", "c"));
}

// There may be room for a few more entries, and not for all once more.
TEST_F(JournalDirTest, AfterAFullDiskTheSameFileGoesOn) {
  signal(SIGXFSZ, SIG_IGN);
  const std::unique_ptr<JournalDir> journal = Open().value();
  ASSERT_TRUE(journal->Save({EntryAt(1, "a")}).ok());
  rlimit limit;
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &limit), 0);
  const rlimit little = {1 << 20, limit.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &little), 0);
  const std::string large(1 << 20, 'b');
  const absl::Status first = journal->Save({EntryAt(2, large)});
  const absl::Status second = journal->Save({EntryAt(3, "c")});
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &limit), 0);
  EXPECT_EQ(first.code(), absl::StatusCode::kResourceExhausted) << first;
  EXPECT_EQ(second.code(), absl::StatusCode::kResourceExhausted) << second;
  EXPECT_THAT(Found(), ElementsAre("a")) << "as before";
  ASSERT_TRUE(journal->Save({EntryAt(4, "d")}).ok());
  EXPECT_THAT(Found(), ElementsAre("a", large, "c", "d"));
  EXPECT_THAT(Files(), ElementsAre("journal.1"));
}

}  // namespace
}  // namespace cachalot
