#include "engine/base/chunked_map.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/random.h"
#include "gtest/gtest.h"

namespace cachalot {
namespace {

// So large that a chunk has the fewest entries, and never a short string.
using Long = std::pair<std::string, std::array<char, 256>>;
using Pairs = std::vector<std::pair<uint64_t, Long>>;

Long LongOf(uint64_t number) {
  return {std::string(20, 'x') + std::to_string(number), {}};
}

template <typename Iterator>
Pairs ListOf(Iterator next, Iterator end) {
  Pairs pairs;
  for (; next != end; ++next) pairs.emplace_back(*next);
  return pairs;
}

TEST(ChunkedMapTest, AgreesWithAStandardMap) {
  Random random(1, "map");
  ChunkedMap<uint64_t, Long> map;
  std::map<uint64_t, Long> model;
  uint64_t highest = 0;
  for (uint64_t step = 0; step < 60'000; ++step) {
    // It grows and drains in turns, at its ends or anywhere.
    const bool adds = random.Below(10) < (step / 500 % 2 == 0 ? 7 : 2);
    uint64_t key = highest - random.Below(std::min<uint64_t>(highest + 1, 400));
    if (random.Below(4) < step / 1000 % 5) {
      key = adds || model.empty() ? highest += 2 : model.begin()->first;
    }
    if (adds) {
      const auto [value, is_new] = map.TryEmplace(key, LongOf(step));
      ASSERT_EQ(is_new, model.try_emplace(key, LongOf(step)).second);
      ASSERT_EQ(value, model.at(key));
    } else {
      const auto node = model.extract(key);
      ASSERT_EQ(map.Take(key),
                node.empty() ? std::nullopt : std::optional(node.mapped()));
    }
    ASSERT_EQ(map.size(), model.size());
    ASSERT_EQ(map.contains(key + 1), model.contains(key + 1));
    if (step % 97 != 0 && !model.empty()) continue;
    ASSERT_EQ(ListOf(map.begin(), map.end()),
              ListOf(model.begin(), model.end()));
    ASSERT_EQ(ListOf(map.After(key), map.end()),
              ListOf(model.upper_bound(key), model.end()));
  }
}

TEST(ChunkedMapTest, ACopyIsIndependentAndAMoveLeavesNothing) {
  ChunkedMap<uint64_t, Long> map;
  for (uint64_t key = 0; key < 100; ++key) map.Put(key, LongOf(key));
  map.Erase(0);
  map.Put(1, LongOf(7));
  ChunkedMap<uint64_t, Long> copy = map;
  map.Erase(1);
  EXPECT_EQ(copy.front().second, LongOf(7));
  const Pairs all = ListOf(copy.begin(), copy.end());
  EXPECT_EQ(copy.TakeAll(), all);
  EXPECT_TRUE(copy.empty());
  copy = std::move(map);
  EXPECT_EQ(copy.size(), 98);
  EXPECT_TRUE(map.empty());  // NOLINT(*use-after-move,*cplusplus.Move)
}

TEST(ChunkedMapTest, AnErasedValueIsDestroyedAtOnce) {
  const auto shared = std::make_shared<int>();
  ChunkedMap<int, std::shared_ptr<int>> map;
  for (int key = 0; key < 10; ++key) map.Put(key, shared);
  for (const int key : {0, 3, 8}) map.Erase(key);
  EXPECT_EQ(shared.use_count(), 8);
}

// Counts the values that exist, also those that were moved from.
struct Counted {
  Counted() { ++alive; }
  Counted(Counted&& /*other*/) noexcept { ++alive; }
  Counted& operator=(Counted&&) = default;
  ~Counted() { --alive; }

  static inline int alive = 0;
};

// One lock in a thousand is held for long.
TEST(ChunkedMapTest, EntriesThatStayDoNotKeepAChunkEach) {
  ChunkedMap<int, Counted> map;
  for (int burst = 0; burst < 200'000; burst += 1000) {
    for (int i = 0; i < 1000; ++i) map.TryEmplace(burst + i);
    for (int i = 0; i < 999; ++i) map.Erase(burst + i);
  }
  EXPECT_EQ(map.size(), 200);
  EXPECT_LT(Counted::alive, 2000);
}

}  // namespace
}  // namespace cachalot
