#include "sim/world/disk.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "gtest/gtest.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/instant.h"

namespace cachalot::sim {
namespace {

constexpr Delay kSlow = {absl::Milliseconds(1), absl::Milliseconds(9)};

SaveState TermOrder(uint64_t save, uint64_t term) {
  SaveState order;
  order.save = SaveId(save);
  order.change.term = Term(term);
  return order;
}

SaveState IdentityOrder(uint64_t save) {
  SaveState order;
  order.save = SaveId(save);
  order.change.identity = Identity{.node = NodeId{1, 1}};
  return order;
}

TEST(DiskTest, FinishesSavesInTheirOrder) {
  ChoiceSource choices(1);
  Disk disk(kSlow, Chance(&choices, "disk"));
  RealInstant last;
  for (uint64_t i = 1; i <= 100; ++i) {
    const RealInstant done = disk.Save(RealInstant(), TermOrder(i, i));
    EXPECT_GE(done, last);
    last = done;
  }
  EXPECT_EQ(disk.FinishDue(last), SaveId(100));
  EXPECT_EQ(disk.contents().term, Term(100));
}

TEST(DiskTest, FinishesNoSaveBeforeItIsDue) {
  ChoiceSource choices(2);
  Disk disk(kSlow, Chance(&choices, "disk"));
  const RealInstant done = disk.Save(RealInstant(), TermOrder(1, 7));
  const RealInstant before = done - absl::Nanoseconds(1);
  EXPECT_EQ(disk.FinishDue(before), std::nullopt);
  EXPECT_EQ(disk.contents().term, Term());
  EXPECT_EQ(disk.FinishDue(done), SaveId(1));
}

TEST(DiskTest, ASaveWaitsForRoomAndForItsBytes) {
  ChoiceSource choices(2);
  Disk disk(Delay{}, Chance(&choices, "disk"));
  disk.set_bytes_per_second(1000);
  disk.Fill(RealInstant() + absl::Seconds(2));
  SaveState order = TermOrder(1, 7);
  order.change.entries = {{.payload = SharedBytes(std::string(500, 'e'))}};
  EXPECT_EQ(disk.Save(RealInstant(), order) - RealInstant(),
            absl::Milliseconds(2500));
}

TEST(DiskTest, KeepsARandomPrefixAtACrash) {
  std::set<uint64_t> kept;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    ChoiceSource choices(seed);
    Disk disk(kSlow, Chance(&choices, "disk"));
    for (uint64_t i = 1; i <= 3; ++i) {
      disk.Save(RealInstant(), TermOrder(i, i));
    }
    disk.Crash();
    EXPECT_EQ(disk.orders_open(), 0u);
    kept.insert(disk.contents().term.value());
  }
  EXPECT_EQ(kept, (std::set<uint64_t>{0, 1, 2, 3}));
}

// The same of the bytes that a journal has: what a crash cuts off is there
// whole or not at all, in the order of the saves.
TEST(DiskTest, BytesThatATornWriteLeavesAreAPrefixToo) {
  std::set<uint64_t> kept;
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    ChoiceSource choices(seed);
    Disk disk(kSlow, Chance(&choices, "disk"), /*writes_bytes=*/true);
    const RealInstant done = disk.Save(RealInstant(), IdentityOrder(1));
    disk.FinishDue(done);
    for (uint64_t i = 2; i <= 4; ++i) {
      SaveState order = TermOrder(i, i);
      order.change.first = LogIndex(i - 1);
      order.change.entries = {
          {.term = Term(i), .payload = SharedBytes(std::string(900, 'e'))}};
      disk.Save(done, order);
    }
    disk.Crash();
    const std::optional<SavedState> found = disk.Kept();
    ASSERT_TRUE(found.has_value());
    const uint64_t term = found->term.value();
    EXPECT_EQ(found->entries.size(), term == 0 ? 0 : term - 1);
    kept.insert(term);
  }
  EXPECT_EQ(kept, (std::set<uint64_t>{0, 2, 3, 4}));
}

TEST(DiskTest, KeepsFinishedSavesAtACrash) {
  ChoiceSource choices(3);
  Disk disk(kSlow, Chance(&choices, "disk"));
  const RealInstant done = disk.Save(RealInstant(), TermOrder(1, 5));
  disk.FinishDue(done);
  disk.Crash();
  EXPECT_EQ(disk.contents().term, Term(5));
}

TEST(DiskTest, KeepsNothingUsefulWithoutAnIdentity) {
  ChoiceSource choices(4);
  Disk disk(Delay{}, Chance(&choices, "disk"));
  disk.FinishDue(disk.Save(RealInstant(), TermOrder(1, 5)));
  EXPECT_FALSE(disk.Kept().has_value());
  disk.FinishDue(disk.Save(RealInstant(), IdentityOrder(2)));
  EXPECT_TRUE(disk.Kept().has_value());
}

TEST(DiskTest, IsEmptyAfterAWipe) {
  ChoiceSource choices(5);
  Disk disk(Delay{}, Chance(&choices, "disk"));
  disk.FinishDue(disk.Save(RealInstant(), IdentityOrder(1)));
  disk.Wipe();
  EXPECT_FALSE(disk.Kept().has_value());
}

}  // namespace
}  // namespace cachalot::sim
