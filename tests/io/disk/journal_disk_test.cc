// The journal's files on a disk that fails, and whose machine loses power at
// any call. The simulator draws the same of bytes (sim/world/crashing_files.h);
// here the driver itself is at work.

#include <stdlib.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/saved_state.h"
#include "gtest/gtest.h"
#include "io/disk/journal_dir.h"
#include "tests/engine/storage/change_generator.h"
#include "tests/io/testing/failing_disk.h"

namespace cachalot {
namespace {

namespace fs = std::filesystem;

constexpr uint64_t kSeeds = 60;
constexpr int kProcesses = 4;  // one after another

// All states of a process, and which of them it was told to be safe.
struct Past {
  std::vector<SavedState> states;
  size_t saved = 0;
};

// Saves changes by chance until the power is lost.
Past SaveUntilLoss(FailingDisk& disk, JournalDir& journal, Random& random) {
  Past past = {.states = {journal.state()}};
  for (uint64_t saves = random.Between(1, 30); saves > 0; --saves) {
    std::vector<StateChange> changes;
    SavedState state = past.states.back();
    for (uint64_t i = random.Below(4); i > 0; --i) {
      changes.push_back(DrawChange(state, random));
      // So that files have to grow.
      if (!changes.back().entries.empty() && random.Chance(1, 20)) {
        changes.back().entries[0].payload =
            SharedBytes(std::string(270'000, 'l'));
      }
      state.Apply(changes.back());
      past.states.push_back(state);
    }
    const bool is_saved = journal.Save(changes).ok();
    if (disk.has_lost_power()) return past;
    if (is_saved) past.saved = past.states.size() - 1;
    journal.AwaitSuccessor();
    if (disk.has_lost_power()) return past;
  }
  disk.LosePower();
  return past;
}

TEST(JournalDiskTest, WhatWasSavedIsThereAfterAnyLossOfPower) {
  std::string folder =
      absl::StrCat(fs::canonical(testing::TempDir()).string(), "/disk.XXXXXX");
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  uint64_t failures = 0;
  size_t saved = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Random random(seed, "journal");
    const fs::path start = fs::path(folder) / absl::StrCat(seed);
    ASSERT_TRUE(fs::create_directory(start));
    std::string directory = start.string();
    SavedState state;
    Past past = {.states = {state}};
    for (int process = 1; process <= kProcesses; ++process) {
      SCOPED_TRACE(absl::StrCat("seed ", seed, ", process ", process));
      absl::StatusOr<std::unique_ptr<JournalDir>> journal =
          JournalDir::Open(directory, "orders", {.salt = random.Next()});
      ASSERT_TRUE(journal.ok()) << journal.status();
      const std::optional<size_t> found =
          FindState(past.states, (*journal)->state());
      ASSERT_TRUE(found.has_value()) << "a state that never was";
      ASSERT_GE(*found, past.saved) << "what was saved is lost";
      const std::string left = absl::StrCat(start.string(), ".", process);
      FailingDisk disk(directory, random.Next());
      disk.FailOneIn(random.Chance(1, 2) ? random.Between(3, 40) : 0);
      disk.LosePowerAfter(random.Below(120), left);
      past = SaveUntilLoss(disk, **journal, random);
      failures += disk.failures();
      saved += past.saved;
      journal->reset();
      directory = left;
    }
  }
  fs::remove_all(folder);
  EXPECT_GT(failures, kSeeds);
  EXPECT_GT(saved, 10 * kSeeds);
}

TEST(JournalDiskTest, AFileThatWasGrowingDoesNotLookCutShort) {
  const fs::path folder = fs::canonical(testing::TempDir()) / "growing";
  const StateChange large = {
      .first = LogIndex(1),
      .entries = {{.payload = SharedBytes(std::string(300'000, 'l'))}}};
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    ASSERT_TRUE(fs::create_directories(folder / "live"));
    FailingDisk disk(folder / "live", seed);
    const auto journal =
        JournalDir::Open(folder / "live", "orders", {}).value();
    ASSERT_TRUE(journal->Save({}).ok());
    disk.LosePowerAfter(seed % 4, folder / "left");
    ASSERT_TRUE(journal->Save({large}).ok());
    const auto next = JournalDir::Open(folder / "left", "orders", {});
    EXPECT_TRUE(next.ok()) << "seed " << seed << ": " << next.status();
    fs::remove_all(folder);
  }
}

}  // namespace
}  // namespace cachalot
