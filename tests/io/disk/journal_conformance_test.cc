// The simulator's disks and the driver's journal: the same changes, saved by
// both, leave the same state to the next process, though calls of the driver
// fail or write less than they should.

#include <stdlib.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "gtest/gtest.h"
#include "io/disk/journal_dir.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/disk.h"
#include "sim/world/instant.h"
#include "tests/engine/storage/change_generator.h"
#include "tests/io/testing/failing_disk.h"

namespace cachalot {
namespace {

namespace fs = std::filesystem;

constexpr uint64_t kSeeds = 30;
constexpr int kProcesses = 4;  // one after another

TEST(JournalConformanceTest, ADirectoryHasWhatASimulatedDiskHas) {
  std::string folder =
      absl::StrCat(fs::canonical(testing::TempDir()).string(), "/same.XXXXXX");
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Random random(seed, "conformance");
    sim::ChoiceSource choices(seed);
    choices.Suppress({"disk"});  // a crash loses nothing that was saved
    sim::Disk disk({}, sim::Chance(&choices, "disk"), /*writes_bytes=*/true);
    const fs::path directory = fs::path(folder) / absl::StrCat(seed);
    ASSERT_TRUE(fs::create_directory(directory));
    std::vector<SavedState> states = {SavedState()};
    SaveId save;
    for (int process = 1; process <= kProcesses; ++process) {
      SCOPED_TRACE(absl::StrCat("seed ", seed, ", process ", process));
      FailingDisk calls(directory.string(), random.Next());
      calls.FailOneIn(seed % 2 == 0 ? 20 : 0);
      const absl::StatusOr<std::unique_ptr<JournalDir>> journal =
          JournalDir::Open(directory.string(), "orders",
                           {.salt = random.Next()});
      ASSERT_TRUE(journal.ok()) << journal.status();
      ASSERT_EQ(FindState(states, (*journal)->state()), states.size() - 1);
      ASSERT_EQ(FindState(states, disk.contents()), states.size() - 1);
      for (uint64_t saves = random.Between(1, 40); saves > 0; --saves) {
        const StateChange change = DrawChange(states.back(), random);
        states.push_back(states.back());
        states.back().Apply(change);
        save = save.Next();
        disk.Save(sim::RealInstant(), {.save = save, .change = change});
        ASSERT_EQ(disk.FinishDue(sim::RealInstant()), save);
        absl::Status saved = (*journal)->Save({change});
        for (int tries = 0; !saved.ok() && tries < 100; ++tries) {
          saved = (*journal)->Save({});
        }
        ASSERT_TRUE(saved.ok()) << saved;
        (*journal)->AwaitSuccessor();
      }
      disk.Crash();
    }
  }
  fs::remove_all(folder);
}

}  // namespace
}  // namespace cachalot
