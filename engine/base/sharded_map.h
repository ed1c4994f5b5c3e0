#ifndef ENGINE_BASE_SHARDED_MAP_H_
#define ENGINE_BASE_SHARDED_MAP_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

namespace cachalot {

// A hash table for what may be many. One that is whole moves all that it has
// when it grows: with 200,000 locks a node would answer nobody for 200 ms. This
// one grows in 64 parts, each at another time: the last has almost twice as
// many as the first. Parts of one size would all grow at once, since the hashes
// of numbers that follow each other are spread evenly. Until it first has 2,048
// entries it is one table, which is faster.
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
    if (empty()) return nullptr;
    auto& shard = ShardOf(key);
    const auto found = shard.find(key);
    return found == shard.end() ? nullptr : &found->second;
  }
  template <typename Lookup>
  const Value* Find(const Lookup& key) const {
    return const_cast<ShardedMap*>(this)->Find(key);
  }

  // Adds Value(arguments...) if there is none, and says whether it did.
  template <typename... Arguments>
  std::pair<Value&, bool> TryEmplace(const Key& key, Arguments&&... arguments) {
    if (size_ == kSplitAt && shards_.empty()) Split();
    const auto [place, is_new] =
        ShardOf(key).try_emplace(key, std::forward<Arguments>(arguments)...);
    size_ += is_new ? 1 : 0;
    return {place->second, is_new};
  }
  // In place of what was there, if there was.
  Value& Put(const Key& key, Value value) {
    const auto [place, is_new] = TryEmplace(key, std::move(value));
    if (!is_new) place = std::move(value);  // NOLINT(*use-after-move)
    return place;
  }
  template <typename Lookup>
  void Erase(const Lookup& key) {
    size_ -= ShardOf(key).erase(key);
  }
  // Removes the value and returns it.
  template <typename Lookup>
  std::optional<Value> Take(const Lookup& key) {
    auto& shard = ShardOf(key);
    const auto found = shard.find(key);
    if (found == shard.end()) return std::nullopt;
    std::optional<Value> value(std::move(found->second));
    shard.erase(found);
    --size_;
    return value;
  }
  // Empties it; what was there, in the order of the keys.
  std::vector<std::pair<Key, Value>> TakeAll() {
    std::vector<std::pair<Key, Value>> all;
    all.reserve(size_);
    shards_.push_back(std::move(whole_));
    for (auto& shard : shards_) {
      std::move(shard.begin(), shard.end(), std::back_inserter(all));
    }
    *this = ShardedMap();
    std::sort(all.begin(), all.end(),
              [](const auto& a, const auto& b) { return a.first < b.first; });
    return all;
  }

 private:
  using Table = absl::flat_hash_map<Key, Value>;

  static constexpr size_t kShards = 64;
  static constexpr size_t kSplitAt = 2048;

  void Split() {
    shards_.resize(kShards);
    for (auto& [key, value] : std::exchange(whole_, {})) {
      ShardOf(key).emplace(key, std::move(value));
    }
  }

  // By the upper bits: the tables use the lower ones. If they are the fraction
  // x of 1, the part is the fraction log2(1 + x) of all, which is close to x +
  // 0.34 x (1 - x).
  template <typename Lookup>
  Table& ShardOf(const Lookup& key) {
    if (shards_.empty()) return whole_;
    constexpr uint64_t kOne = uint64_t{1} << 16;
    const auto hash = static_cast<uint64_t>(whole_.hash_function()(key));
    const uint64_t x = hash >> 48;
    const uint64_t bend = x * (kOne - x) / kOne * 34 / 100;
    return shards_[static_cast<size_t>((x + bend) * kShards / kOne)];
  }

  Table whole_;  // empty once there are shards
  std::vector<Table> shards_;
  size_t size_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_BASE_SHARDED_MAP_H_
