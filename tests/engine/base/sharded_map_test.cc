#include "engine/base/sharded_map.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

TEST(ShardedMapTest, FindsWhatWasPutLastUnderAKey) {
  ShardedMap<std::string, int> map;
  EXPECT_TRUE(map.empty());
  EXPECT_EQ(map.Find("a"), nullptr);
  map.Put("a", 1);
  map.Put("a", 2);
  EXPECT_EQ(map.size(), 1u);
  EXPECT_EQ(*map.Find(absl::string_view("a")), 2);
  map.Erase(absl::string_view("b"));
  EXPECT_EQ(map.size(), 1u);
  map.Erase("a");
  EXPECT_TRUE(map.empty());
  EXPECT_EQ(map.Find("a"), nullptr);
}

TEST(ShardedMapTest, TakeRemovesTheValueBeforeAndAfterTheSplit) {
  for (const int size : {10, 5000}) {
    ShardedMap<int, std::string> map;
    for (int i = 0; i < size; ++i) map.Put(i, absl::StrCat(i));
    EXPECT_EQ(map.Take(7), "7");
    EXPECT_FALSE(map.Take(7).has_value());
    EXPECT_EQ(map.size(), size - 1);
  }
}

// Counts how often one of them is moved.
struct Mover {
  explicit Mover(uint64_t* count) : moves(count) {}
  Mover(Mover&& other) noexcept : moves(other.moves) { ++*moves; }
  Mover& operator=(Mover&& other) noexcept = default;

  uint64_t* moves;
};

// Or a node would answer nobody meanwhile.
TEST(ShardedMapTest, GrowsALittleAtATimeWhateverTheKeys) {
  constexpr uint64_t kMany = 300'000;
  constexpr uint64_t kTurn = 128;
  for (const uint64_t step : {uint64_t{1}, uint64_t{1} << 16}) {
    ShardedMap<uint64_t, Mover> map;
    uint64_t moves = 0;
    uint64_t most = 0;
    for (uint64_t i = 1; i <= kMany; ++i) {
      map.Put(i * step, Mover(&moves));
      if (i % kTurn == 0) most = std::max(most, std::exchange(moves, 0));
    }
    EXPECT_LT(most, kMany / 10) << "keys " << step << " apart";
  }
}

TEST(ShardedMapTest, HasManyAndGivesThemBackInOrder) {
  constexpr uint64_t kMany = 10000;
  ShardedMap<uint64_t, std::string> map;
  for (uint64_t i = kMany; i > 0; --i) map.Put(i, absl::StrCat(i));
  ASSERT_EQ(map.size(), kMany);
  for (uint64_t i = 1; i <= kMany; ++i) {
    ASSERT_NE(map.Find(i), nullptr);
    EXPECT_EQ(*map.Find(i), absl::StrCat(i));
  }
  const std::vector<std::pair<uint64_t, std::string>> all = map.TakeAll();
  EXPECT_TRUE(map.empty());
  ASSERT_EQ(all.size(), kMany);
  for (uint64_t i = 0; i < kMany; ++i) EXPECT_EQ(all[i].first, i + 1);
}

}  // namespace
}  // namespace cachalot
