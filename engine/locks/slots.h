#ifndef ENGINE_LOCKS_SLOTS_H_
#define ENGINE_LOCKS_SLOTS_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "engine/base/boxed.h"
#include "engine/base/chunked_map.h"

namespace cachalot {

// Indexes into the lock table's pools. The parts of the table refer to each
// other by them, not by pointers, so that a copy of the table is valid. Slots
// are reused and differ between equal tables; nothing that the table says or
// decides may depend on them.
enum class LockSlot : uint32_t {};
enum class SessionSlot : uint32_t {};

// A pool whose values keep their slot and address from Add to Remove.
template <typename Slot, typename Value>
class SlotPool {
 public:
  // A new value, to be filled in at its place.
  Slot Add() {
    if (free_.empty()) {
      if (size_ % kChunk == 0) chunks_.emplace_back().Make();
      return static_cast<Slot>(size_++);
    }
    const Slot slot = free_.back();
    free_.pop_back();
    return slot;
  }

  // REQUIRES: `slot` came from Add and was not removed since. So do the rest.
  void Remove(Slot slot) {
    Value& value = (*this)[slot];
    std::destroy_at(&value);
    std::construct_at(&value);
    Recycle(slot);
  }
  // The same for a value that the caller has emptied: it keeps its memory.
  void Recycle(Slot slot) { free_.push_back(slot); }

  // Destroys up to `limit` values, whatever slots refer to them. True: none is
  // left. From the first call on the pool has no other use.
  bool DestroyMore(size_t limit) {
    size_ -= std::min(size_, limit);
    chunks_.resize((size_ + kChunk - 1) / kChunk);
    return size_ == 0;
  }

  size_t used() const { return size_ - free_.size(); }

  Value& operator[](Slot slot) { return At(static_cast<size_t>(slot)); }
  const Value& operator[](Slot slot) const {
    return At(static_cast<size_t>(slot));
  }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // A power of two: a std::deque divides at each access, which was a tenth of
  // the time of a grant. Small, because the explorer copies many small tables.
  static constexpr size_t kChunk = 4;

  Value& At(size_t i) const { return (*chunks_[i / kChunk])[i % kChunk]; }

  std::vector<Boxed<std::array<Value, kChunk>>> chunks_;
  size_t size_ = 0;         // slots that were ever added
  std::vector<Slot> free_;  // removed, as new, and used again by Add
};

// The same for what is found by order: its first elements.
template <typename Ordered>
bool DestroyMore(Ordered& ordered, size_t limit) {
  auto end = ordered.begin();
  for (; limit > 0 && end != ordered.end(); --limit) ++end;
  ordered.erase(ordered.begin(), end);
  return ordered.empty();
}
template <typename Key, typename Value>
bool DestroyMore(ChunkedMap<Key, Value>& map, size_t limit) {
  for (; limit > 0 && !map.empty(); --limit) map.Erase(Key(map.front().first));
  return map.empty();
}

}  // namespace cachalot

#endif  // ENGINE_LOCKS_SLOTS_H_
