#ifndef ENGINE_BASE_SHARDED_MAP_H_
#define ENGINE_BASE_SHARDED_MAP_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace cachalot {

// A hash table for what may be many. One that is whole moves all that it has
// when it grows: with 200,000 locks a node would answer nobody for 200 ms. This
// one grows in 64 parts, each at another time: the last has almost twice as
// many as the first. Parts of one size would all grow at once, since the hashes
// of numbers that follow each other are spread evenly.
//
// Looked up and never walked, so nothing can depend on the order of hashes.
template <typename Key, typename Value>
class ShardedMap {
 public:
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Null if there is none. Valid until the next change.
  template <typename Lookup>
  Value* Find(const Lookup& key) {
    auto& shard = shards_[ShardOf(key)];
    const auto found = shard.find(key);
    return found == shard.end() ? nullptr : &found->second;
  }
  template <typename Lookup>
  const Value* Find(const Lookup& key) const {
    return const_cast<ShardedMap*>(this)->Find(key);
  }

  // In place of what was there, if there was.
  void Put(const Key& key, Value value) {
    auto& shard = shards_[ShardOf(key)];
    const size_t before = shard.size();
    shard.insert_or_assign(key, std::move(value));
    size_ += shard.size() - before;
  }
  template <typename Lookup>
  void Erase(const Lookup& key) {
    size_ -= shards_[ShardOf(key)].erase(key);
  }
  // Empties it; what was there, in the order of the keys.
  std::vector<std::pair<Key, Value>> TakeAll() {
    std::vector<std::pair<Key, Value>> all;
    all.reserve(size_);
    for (auto& shard : shards_) {
      std::move(shard.begin(), shard.end(), std::back_inserter(all));
      shard.clear();
    }
    size_ = 0;
    std::sort(all.begin(), all.end(),
              [](const auto& a, const auto& b) { return a.first < b.first; });
    return all;
  }

 private:
  static constexpr size_t kShards = 64;

  // By the upper bits: the tables use the lower ones. If they are the fraction
  // x of 1, the part is the fraction log2(1 + x) of all, which is close to x +
  // 0.34 x (1 - x).
  template <typename Lookup>
  size_t ShardOf(const Lookup& key) const {
    constexpr uint64_t kOne = uint64_t{1} << 16;
    const auto hash = static_cast<uint64_t>(shards_[0].hash_function()(key));
    const uint64_t x = hash >> 48;
    const uint64_t bend = x * (kOne - x) / kOne * 34 / 100;
    return static_cast<size_t>((x + bend) * kShards / kOne);
  }

  std::array<absl::flat_hash_map<Key, Value>, kShards> shards_;
  size_t size_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_BASE_SHARDED_MAP_H_
