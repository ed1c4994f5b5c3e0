#ifndef ENGINE_LOCKS_KEY_INDEX_H_
#define ENGINE_LOCKS_KEY_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/locks/slots.h"

namespace cachalot {

// Finds the slot of a lock by the hash of its key, with linear probing. It
// stores no key, so it is small and grows without reading a lock. A large index
// is divided into parts that grow separately, so that no insertion takes long.
//
// Hashes differ between processes, which keeps clients from choosing keys that
// collide. The index cannot be walked, so no result depends on them.
class KeyIndex {
 public:
  static uint32_t HashOf(absl::string_view key);

  size_t size() const { return size_; }

  // The slot with this hash for which `has_key(slot)` is true.
  template <typename HasKey>
  std::optional<LockSlot> Find(uint32_t hash, const HasKey& has_key) const {
    if (size_ == 0) return std::nullopt;
    const Part& part = parts_[PartOf(hash)];
    for (size_t i = part.Wrap(hash); part.cells[i].hash != 0;
         i = part.Wrap(i + 1)) {
      const Cell& cell = part.cells[i];
      if (cell.hash == hash && has_key(cell.slot)) return cell.slot;
    }
    return std::nullopt;
  }

  // REQUIRES: `hash` is not zero, and `slot` is not in the index.
  void Add(uint32_t hash, LockSlot slot);
  // REQUIRES: `slot` was added with this hash.
  void Remove(uint32_t hash, LockSlot slot);

 private:
  struct Cell {
    uint32_t hash = 0;  // zero: the cell is free
    LockSlot slot{};
  };
  struct Part {
    std::vector<Cell> cells = std::vector<Cell>(16);  // a power of two
    size_t used = 0;

    size_t Wrap(size_t place) const { return place & (cells.size() - 1); }
    void Add(Cell cell);
    void Grow();
  };

  // By the upper bits, because a part uses the lower ones.
  size_t PartOf(uint32_t hash) const {
    return static_cast<size_t>(uint64_t{hash} * parts_.size() >> 32);
  }
  void Divide();

  std::vector<Part> parts_;
  size_t size_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_KEY_INDEX_H_
