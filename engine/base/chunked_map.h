#ifndef ENGINE_BASE_CHUNKED_MAP_H_
#define ENGINE_BASE_CHUNKED_MAP_H_

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

namespace cachalot {

// An ordered map for keys that are mostly added in rising order and removed in
// the same order: request numbers, tokens and deadlines. Both take a few
// comparisons and move nothing, while a B-tree rebalances and a hash table
// rehashes. Any other change moves the entries of one chunk of about 4 KiB.
//
// Pointers and iterators are valid until the next change.
template <typename Key, typename Value>
class ChunkedMap {
  struct Chunk;

 public:
  using Entry = std::pair<Key, Value>;

  class const_iterator {
   public:
    const Entry& operator*() const { return chunk_->begin()[place_]; }
    const_iterator& operator++() { return *this = {chunk_, place_ + 1}; }
    bool operator==(const const_iterator&) const = default;

   private:
    friend ChunkedMap;

    // A place at the end of a chunk means the beginning of the next one.
    const_iterator(const Chunk* chunk, ptrdiff_t place)
        : chunk_(chunk), place_(place) {
      if (place_ == 0 || chunk_->begin() + place_ != chunk_->end()) return;
      ++chunk_;
      place_ = 0;
    }

    const Chunk* chunk_;
    ptrdiff_t place_;
  };

  ChunkedMap() = default;
  ChunkedMap(const ChunkedMap&) = default;
  ChunkedMap& operator=(const ChunkedMap&) = default;
  ChunkedMap(ChunkedMap&& other) noexcept { *this = std::move(other); }
  ChunkedMap& operator=(ChunkedMap&& other) noexcept {
    chunks_ = std::exchange(other.chunks_, {});
    size_ = std::exchange(other.size_, 0);
    return *this;
  }
  ~ChunkedMap() = default;

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // REQUIRES: !empty().
  const Entry& front() const { return *chunks_.front().begin(); }
  const_iterator begin() const { return {chunks_.data(), 0}; }
  const_iterator end() const {
    return {chunks_.data() + (empty() ? 0 : chunks_.size()), 0};
  }
  // The first entry whose key is greater.
  const_iterator After(const Key& key) const {
    if (empty()) return end();
    const Chunk& chunk = chunks_[ChunkOf(key)];
    const Entry* const place = chunk.LowerBound(key);
    return {&chunk, place - chunk.begin() + (chunk.Has(place, key) ? 1 : 0)};
  }

  // Null if there is none.
  const Value* Find(const Key& key) const {
    if (empty()) return nullptr;
    const Chunk& chunk = chunks_[ChunkOf(key)];
    const Entry* const place = chunk.LowerBound(key);
    return chunk.Has(place, key) ? &place->second : nullptr;
  }
  Value* Find(const Key& key) {
    return const_cast<Value*>(std::as_const(*this).Find(key));
  }
  bool contains(const Key& key) const { return Find(key) != nullptr; }

  // Adds Value(arguments...) if there is none, and says whether it did.
  template <typename... Arguments>
  std::pair<Value&, bool> TryEmplace(const Key& key, Arguments&&... arguments) {
    const bool is_last = empty() || chunks_.back().entries.back().first < key;
    if (!is_last) {
      if (Value* const known = Find(key)) return {*known, false};
    }
    Chunk& chunk = MakeRoom(key, is_last);
    ++size_;
    if (!is_last) {
      return {chunk.Insert({key, Value(std::forward<Arguments>(arguments)...)}),
              true};
    }
    Entry& entry = chunk.entries.emplace_back(
        std::piecewise_construct, std::forward_as_tuple(key),
        std::forward_as_tuple(std::forward<Arguments>(arguments)...));
    return {entry.second, true};
  }
  // Replaces what was there, if anything.
  void Put(const Key& key, Value value) {
    TryEmplace(key).first = std::move(value);
  }

  // Removes the value and returns it.
  std::optional<Value> Take(const Key& key) {
    std::optional<Value> value;
    if (empty()) return value;
    const size_t number = ChunkOf(key);
    Chunk& chunk = chunks_[number];
    auto* const place = const_cast<Entry*>(chunk.LowerBound(key));
    if (!chunk.Has(place, key)) return value;
    value.emplace(std::move(place->second));
    chunk.Remove(place);
    --size_;
    if (chunks_.size() > 1 && chunk.size() <= kChunkMax / 2) Merge(number);
    return value;
  }
  void Erase(const Key& key) { Take(key); }
  // Empties the map, and returns what it had in the order of the keys.
  std::vector<Entry> TakeAll() {
    std::vector<Entry> all;
    all.reserve(size_);
    for (Chunk& chunk : chunks_) chunk.MoveTo(all, chunk.removed);
    clear();
    return all;
  }
  void clear() { *this = ChunkedMap(); }

 private:
  static constexpr size_t kChunkMax =
      std::max<size_t>(16, 4096 / sizeof(Entry));

  struct Chunk {
    // All keys of earlier chunks are lower, and none of this one, unless it is
    // the first.
    Key floor;
    // The first so many entries were moved from. They are erased together.
    size_t removed = 0;
    std::vector<Entry> entries;

    size_t size() const { return entries.size() - removed; }
    const Entry* begin() const { return entries.data() + removed; }
    const Entry* end() const { return entries.data() + entries.size(); }
    bool Has(const Entry* place, const Key& key) const {
      return place != end() && place->first == key;
    }
    // REQUIRES: size() > 0.
    const Entry* LowerBound(const Key& key) const {
      if (!(begin()->first < key)) return begin();
      if (entries.back().first < key) return end();
      return std::partition_point(begin(), end(), [&key](const Entry& entry) {
        return entry.first < key;
      });
    }
    auto At(size_t place) {
      return entries.begin() + static_cast<ptrdiff_t>(place);
    }
    Value& Insert(Entry&& entry) {
      const ptrdiff_t place = LowerBound(entry.first) - entries.data();
      return entries.insert(entries.begin() + place, std::move(entry))->second;
    }
    // Closes the gap from the nearer end.
    void Remove(Entry* place) {
      if (size() == 1) {
        entries.clear();
        removed = 0;
      } else if (place - begin() < end() - place) {
        std::move_backward(entries.data() + removed++, place, place + 1);
      } else {
        entries.erase(entries.begin() + (place - entries.data()));
      }
    }
    void Compact() { entries.erase(At(0), At(std::exchange(removed, 0))); }
    // Appends the entries from `place` on to `others`.
    void MoveTo(std::vector<Entry>& others, size_t place) {
      others.insert(others.end(), std::make_move_iterator(At(place)),
                    std::make_move_iterator(entries.end()));
      entries.erase(At(place), entries.end());
    }
  };

  // The number of the chunk to which `key` belongs. REQUIRES: there is one.
  size_t ChunkOf(const Key& key) const {
    if (chunks_.size() == 1 || key < chunks_[1].floor) return 0;
    const auto next = std::partition_point(
        chunks_.begin() + 2, chunks_.end(),
        [&key](const Chunk& chunk) { return !(key < chunk.floor); });
    return static_cast<size_t>(next - chunks_.begin()) - 1;
  }

  // The chunk for a new key, which is above all others if `is_last`.
  Chunk& MakeRoom(const Key& key, bool is_last) {
    if (chunks_.empty()) return chunks_.emplace_back();
    const size_t number = is_last ? chunks_.size() - 1 : ChunkOf(key);
    if (chunks_[number].entries.size() < kChunkMax) return chunks_[number];
    return Split(number, key, is_last);
  }

  [[gnu::noinline]] Chunk& Split(size_t number, const Key& key, bool is_last) {
    Chunk& full = chunks_[number];
    if (full.removed >= kChunkMax / 2) {
      full.Compact();
      return full;
    }
    const size_t middle = full.removed + full.size() / 2;
    Chunk upper = {.floor = is_last ? key : full.entries[middle].first};
    upper.entries.reserve(kChunkMax);
    if (!is_last) full.MoveTo(upper.entries, middle);
    chunks_.insert(chunks_.begin() + static_cast<ptrdiff_t>(number) + 1,
                   std::move(upper));
    return chunks_[ChunkOf(key)];
  }

  // Keeps any two neighbours more than half full together, so that a few
  // entries that stay do not keep a chunk each.
  void Merge(size_t number) {
    const auto fits = [this](size_t lower) {
      return lower + 1 < chunks_.size() &&
             chunks_[lower].size() + chunks_[lower + 1].size() <= kChunkMax / 2;
    };
    if (chunks_[number].size() > 0) {
      if (fits(number)) {
        ++number;
      } else if (number == 0 || !fits(number - 1)) {
        return;
      }
      chunks_[number - 1].Compact();
      chunks_[number].MoveTo(chunks_[number - 1].entries,
                             chunks_[number].removed);
    }
    chunks_.erase(chunks_.begin() + static_cast<ptrdiff_t>(number));
  }

  // None is empty, unless it is the only one.
  std::vector<Chunk> chunks_;
  size_t size_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_BASE_CHUNKED_MAP_H_
