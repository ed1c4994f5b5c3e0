#include "io/disk/kept_memory.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/memory.h"
#include "engine/types/saved_state.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "io/disk/state_dir.h"
#include "io/telemetry/log.h"
#include "io/telemetry/log_event.h"
#include "tests/io/testing/kept_log.h"

namespace {

// Files whose path has this in it cannot be read; null: all can.
const char* unreadable = nullptr;

}  // namespace

// In front of the C library's.
extern "C" ssize_t pread(int fd, void* bytes, size_t size, off_t offset) {
  if (unreadable != nullptr) {
    const std::string path =
        std::filesystem::read_symlink(absl::StrCat("/proc/self/fd/", fd));
    if (path.find(unreadable) != path.npos) {
      errno = EIO;
      return -1;
    }
  }
  return syscall(SYS_pread64, fd, bytes, size, offset);
}

namespace cachalot {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class KeptMemoryTest : public testing::Test {
 protected:
  KeptMemoryTest() {
    std::string folder = absl::StrCat(testing::TempDir(), "/kept.XXXXXX");
    base_ = mkdtemp(folder.data());
  }
  ~KeptMemoryTest() override { std::filesystem::remove_all(base_); }

  MemoryChoice InDirectory() const {
    return {.state_dir = absl::StrCat(base_, "/state"), .cluster = "orders"};
  }
  // As a process leaves it that was in a cluster.
  void Leave() const {
    const auto state =
        StateDir::Open(InDirectory().state_dir, "orders").value();
    Memory memory = state->memory();
    memory.cluster = {1, 2};
    memory.tokens_seen = FencingToken(77);
    ASSERT_TRUE(state->Save(memory).ok());
  }
  MemoryChoice WithLog() const {
    return {.data_dir = InDirectory().state_dir, .cluster = "orders"};
  }
  // As a process leaves it that kept its log, and that `edit` changes.
  void LeaveWithLog(const std::function<void(Memory&)>& edit = {}) {
    KeptMemory kept = Open(WithLog()).value();
    Memory memory = *kept.memory;
    memory.cluster = {1, 2};
    if (edit) edit(memory);
    kept.writer->Save(SaveId(1),
                      {.identity = Identity{.node = {3, 4}, .cluster = {1, 2}},
                       .first = LogIndex(1),
                       .entries = {{.term = Term(7)}},
                       .term = Term(7)});
    kept.writer->Save(SaveId(2), {.memory = memory});
    ASSERT_TRUE(kept.writer->Stop(absl::InfiniteDuration()));
  }
  absl::StatusOr<KeptMemory> Open(const MemoryChoice& choice) {
    return OpenMemory(choice, log_);
  }
  std::vector<LogEvent> Events() {
    log_->Stop(absl::InfiniteDuration());
    std::vector<LogEvent> events;
    for (const LogRecord& record : records_.Records()) {
      events.push_back(record.event);
    }
    return events;
  }

  std::string base_;
  KeptLog records_;
  const std::shared_ptr<Logger> log_ =
      Logger::Create(LogLevel::kDebug, records_.Function()).value();
};

TEST_F(KeptMemoryTest, WithoutADirectoryNothingIsKept) {
  const KeptMemory kept = Open({.cluster = "orders"}).value();
  EXPECT_FALSE(kept.memory.has_value());
  EXPECT_EQ(kept.writer, nullptr);
  EXPECT_FALSE(kept.remembers_cluster());
  EXPECT_THAT(Events(), ElementsAre(LogEvent::kMemoryNone));
}

TEST_F(KeptMemoryTest, WhatTheWriterIsGivenIsThereAtTheNextStart) {
  {
    KeptMemory kept = Open(InDirectory()).value();
    EXPECT_FALSE(kept.remembers_cluster());
    EXPECT_EQ(kept.memory->starts, 1);
    Memory memory = *kept.memory;
    memory.cluster = {1, 2};
    kept.writer->Save(SaveId(1), {.memory = memory});
    EXPECT_TRUE(kept.writer->Stop(absl::InfiniteDuration()));
  }
  const KeptMemory kept = Open(InDirectory()).value();
  EXPECT_TRUE(kept.remembers_cluster());
  EXPECT_EQ(kept.memory->starts, 2);
  EXPECT_THAT(Events(),
              ElementsAre(LogEvent::kMemoryRead, LogEvent::kMemoryRead));
}

TEST_F(KeptMemoryTest, BootstrapIsForAMemoryWithoutACluster) {
  MemoryChoice choice = InDirectory();
  choice.bootstrap = true;
  EXPECT_TRUE(Open(choice).ok());
  Leave();
  const absl::Status refused = Open(choice).status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kInvalidArgument);
  const std::string text(refused.message());
  EXPECT_THAT(text, HasSubstr(choice.state_dir));
  EXPECT_THAT(text, HasSubstr("omit it"));
  EXPECT_THAT(text, HasSubstr("force_bootstrap"));
  choice.bootstrap = false;
  EXPECT_TRUE(Open(choice)->remembers_cluster()) << "nothing was forgotten";
}

// The node overrules it. Should the process die before it has founded another
// cluster, it still remembers this one.
TEST_F(KeptMemoryTest, ForceIsToldAndChangesNothingYet) {
  Leave();
  MemoryChoice choice = InDirectory();
  choice.force_bootstrap = true;
  choice.bootstrap = true;  // says nothing more
  EXPECT_TRUE(Open(choice)->remembers_cluster());
  EXPECT_THAT(Events(),
              ElementsAre(LogEvent::kMemoryRead, LogEvent::kMemoryForced));
}

TEST_F(KeptMemoryTest, ForceNeedsADirectory) {
  EXPECT_EQ(
      Open({.cluster = "orders", .force_bootstrap = true}).status().code(),
      absl::StatusCode::kInvalidArgument);
}

TEST_F(KeptMemoryTest, ADataDirectoryKeepsTheLogToo) {
  LeaveWithLog();
  const KeptMemory kept = Open(WithLog()).value();
  EXPECT_TRUE(kept.keeps_log);
  EXPECT_EQ(kept.memory->starts, 2);
  ASSERT_TRUE(kept.saved.has_value());
  EXPECT_EQ(kept.saved->identity.node, (NodeId{3, 4}));
  EXPECT_EQ(kept.saved->term, Term(7));
  EXPECT_EQ(kept.saved->entries.size(), 1);
  EXPECT_THAT(Events(), ElementsAre(LogEvent::kMemoryRead,
                                    LogEvent::kMemoryRead, LogEvent::kLogRead));
}

TEST_F(KeptMemoryTest, NobodyComesBackWithALogThatItHasGivenUp) {
  const std::vector<std::function<void(Memory&)>> ways = {
      [](Memory& memory) { memory.has_left = true; },
      [](Memory& memory) { memory.has_given_up = true; }};
  for (const auto& way : ways) {
    LeaveWithLog(way);
    EXPECT_FALSE(Open(WithLog())->saved.has_value());
    EXPECT_FALSE(Open(WithLog())->saved.has_value()) << "nor later";
  }
  LeaveWithLog();
  MemoryChoice forced = WithLog();
  forced.force_bootstrap = true;
  EXPECT_FALSE(Open(forced)->saved.has_value());
}

TEST_F(KeptMemoryTest, WhoseLogIsDamagedComesBackWithoutIt) {
  LeaveWithLog([](Memory& memory) {
    memory.votes = {.ids = {{3, 4}}, .voters = {{3, 4}}};
  });
  const std::filesystem::path directory = WithLog().data_dir;
  const auto files = [&] {
    std::vector<std::string> names;
    for (const auto& file : std::filesystem::directory_iterator(directory)) {
      const std::string name = file.path().filename().string();
      if (name.find("journal") != name.npos) names.push_back(name);
    }
    std::sort(names.begin(), names.end());
    return names;
  };
  const std::string damaged = files().at(0);
  std::fstream(directory / damaged, std::ios::in | std::ios::out)
      .seekp(100)
      .put('!');
  {
    const KeptMemory kept = Open(WithLog()).value();
    EXPECT_FALSE(kept.saved.has_value());
    EXPECT_TRUE(kept.remembers_cluster());
    // It has seen no voter end.
    EXPECT_TRUE(kept.memory->votes.ids.empty());
    EXPECT_TRUE(kept.memory->has_given_up);
  }
  EXPECT_THAT(files(), ElementsAre("damaged-2-" + damaged, "journal.1"));
  EXPECT_FALSE(Open(WithLog())->saved.has_value());
  EXPECT_THAT(Events(),
              ElementsAre(LogEvent::kMemoryRead, LogEvent::kLogDamaged,
                          LogEvent::kMemoryRead, LogEvent::kMemoryRead));
}

// An unreadable sector is how most disks die.
TEST_F(KeptMemoryTest, ALogThatCannotBeReadIsDamaged) {
  LeaveWithLog();
  unreadable = "/journal.";
  const absl::StatusOr<KeptMemory> kept = Open(WithLog());
  unreadable = nullptr;
  ASSERT_TRUE(kept.ok()) << kept.status();
  EXPECT_FALSE(kept->saved.has_value());
  EXPECT_TRUE(kept->memory->has_given_up);
}

TEST_F(KeptMemoryTest, AMemoryThatCannotBeReadIsForAPerson) {
  Leave();
  unreadable = "/memory";
  const absl::Status status = Open(InDirectory()).status();
  unreadable = nullptr;
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(status.message()), HasSubstr("move the file away"));
}

// As the text about damage says. The peers would take a process that has the
// number of the last one for a copy of it.
TEST_F(KeptMemoryTest, AMemoryThatWasMovedAwayCostsNoIdentity) {
  LeaveWithLog();
  EXPECT_EQ(Open(WithLog())->memory->starts, 2);
  std::filesystem::remove(std::filesystem::path(WithLog().data_dir) / "memory");
  const KeptMemory kept = Open(WithLog()).value();
  EXPECT_TRUE(kept.saved.has_value());
  EXPECT_EQ(kept.memory->starts, 3);
}

// The peers have heard of processes that the old log does not know of. It must
// not look newer than these.
TEST_F(KeptMemoryTest, AnOldLogBesideANewerMemoryIsAnOldProcess) {
  LeaveWithLog();
  const std::filesystem::path directory = WithLog().data_dir;
  const std::filesystem::path backup = absl::StrCat(base_, "/backup");
  std::filesystem::copy(directory, backup);
  EXPECT_EQ(Open(WithLog())->memory->starts, 2);
  EXPECT_EQ(Open(WithLog())->memory->starts, 3);
  for (const std::filesystem::path& from : {directory, backup}) {
    for (const auto& file : std::filesystem::directory_iterator(from)) {
      const std::filesystem::path name = file.path().filename();
      if (!name.string().starts_with("journal.")) continue;
      if (from == directory) {
        std::filesystem::remove(file.path());
      } else {
        std::filesystem::copy(file.path(), directory / name);
      }
    }
  }
  EXPECT_EQ(Open(WithLog())->memory->starts, 2);
}

// All that it says is in the newer file.
TEST_F(KeptMemoryTest, AnOlderFileMayBeUnreadable) {
  LeaveWithLog();
  const std::filesystem::path directory = WithLog().data_dir;
  ASSERT_FALSE(std::filesystem::exists(directory / "journal.1"));
  std::ofstream(directory / "journal.1") << "old";
  unreadable = "/journal.1";
  const absl::StatusOr<KeptMemory> kept = Open(WithLog());
  unreadable = nullptr;
  ASSERT_TRUE(kept.ok()) << kept.status();
  EXPECT_TRUE(kept->saved.has_value());
}

// A second cluster could follow from it.
TEST_F(KeptMemoryTest, ADamagedLogWithoutItsMemoryIsRefused) {
  LeaveWithLog();
  const std::filesystem::path directory = WithLog().data_dir;
  std::filesystem::remove(directory / "memory");
  for (const auto& file : std::filesystem::directory_iterator(directory)) {
    if (!file.path().filename().string().starts_with("journal.")) continue;
    std::fstream(file.path(), std::ios::in | std::ios::out).seekp(100).put('!');
  }
  for (int i = 0; i < 2; ++i) {
    const absl::Status refused = Open(WithLog()).status();
    EXPECT_EQ(refused.code(), absl::StatusCode::kDataLoss);
    EXPECT_THAT(std::string(refused.message()),
                HasSubstr("move the journal.* files away"));
  }
}

TEST_F(KeptMemoryTest, ALogIsNotLeftBehindByMistake) {
  LeaveWithLog();
  const absl::Status status = Open(InDirectory()).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(std::string(status.message()), HasSubstr("--data-dir"));
  MemoryChoice both = InDirectory();
  both.data_dir = WithLog().data_dir;
  EXPECT_EQ(Open(both).status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_TRUE(Open(WithLog())->saved.has_value());
}

TEST_F(KeptMemoryTest, AMemoryBecomesADataDirectory) {
  Leave();
  const KeptMemory kept = Open(WithLog()).value();
  EXPECT_TRUE(kept.remembers_cluster());
  EXPECT_FALSE(kept.saved.has_value());
}

TEST_F(KeptMemoryTest, TheDirectoryIsFreeWhenTheWriterIsGone) {
  absl::StatusOr<KeptMemory> kept = Open(InDirectory());
  ASSERT_TRUE(kept.ok());
  EXPECT_EQ(Open(InDirectory()).status().code(),
            absl::StatusCode::kAlreadyExists);
  kept->writer.reset();
  EXPECT_TRUE(Open(InDirectory()).ok());
}

}  // namespace
}  // namespace cachalot
