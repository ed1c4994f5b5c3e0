#include "engine/locks/key_index.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

// Adds and removes random slots, and looks one up after each change.
void CompareWithModel(uint32_t slots,
                      absl::FunctionRef<uint32_t(uint32_t)> hash_of) {
  KeyIndex index;
  std::vector<bool> is_added(slots);
  size_t size = 0;
  Random random(1);
  for (int step = 0; step < 50'000; ++step) {
    const auto changed = static_cast<uint32_t>(random.Below(slots));
    is_added[changed].flip();
    if (is_added[changed]) {
      index.Add(hash_of(changed), LockSlot{changed});
      ++size;
    } else {
      index.Remove(hash_of(changed), LockSlot{changed});
      --size;
    }
    const auto wanted = static_cast<uint32_t>(random.Below(slots));
    const auto is_wanted = [wanted](LockSlot slot) {
      return slot == LockSlot{wanted};
    };
    ASSERT_EQ(index.Find(hash_of(wanted), is_wanted) == LockSlot{wanted},
              is_added[wanted])
        << step;
    ASSERT_EQ(index.size(), size);
  }
}

TEST(KeyIndexTest, KeepsEverySlotWhileItGrowsAndIsDivided) {
  CompareWithModel(20'000, [](uint32_t slot) {
    return KeyIndex::HashOf(absl::StrCat("key-", slot));
  });
}

TEST(KeyIndexTest, TellsKeysWithTheSameHashApart) {
  CompareWithModel(40, [](uint32_t) { return 7U; });
}

TEST(KeyIndexTest, ARunOfCellsMayWrapAroundTheEnd) {
  CompareWithModel(40, [](uint32_t slot) { return 0xfff8 + slot % 16; });
}

}  // namespace
}  // namespace cachalot
