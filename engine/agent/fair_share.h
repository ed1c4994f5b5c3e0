#ifndef ENGINE_AGENT_FAIR_SHARE_H_
#define ENGINE_AGENT_FAIR_SHARE_H_

#include <cstddef>
#include <cstdint>

#include "absl/container/flat_hash_map.h"

namespace cachalot {

// Divides a bounded resource among callers. Anybody may use the first seven
// eighths. Of the rest, a caller gets a sixteenth of what is still free, so it
// takes many greedy callers to refuse one that has nothing (Choudhury and
// Hahne, "Dynamic Queue Length Thresholds", 1998).
class FairShare {
 public:
  explicit FairShare(size_t capacity) : capacity_(capacity) {}

  bool Admits(uint64_t caller, size_t units = 1) const {
    if (used_ + units <= capacity_ - capacity_ / kReservedPart) return true;
    if (!HasRoom(units)) return false;
    const size_t own = UsedBy(caller);
    return own == 0 || own + units <= (capacity_ - used_) / kFreePart;
  }
  bool HasRoom(size_t units) const { return used_ + units <= capacity_; }
  // May exceed the capacity, for what must not be refused.
  void Take(uint64_t caller, size_t units = 1) {
    used_ += units;
    by_caller_[caller] += units;
  }
  // REQUIRES: `caller` has taken them.
  void Give(uint64_t caller, size_t units = 1) {
    used_ -= units;
    const auto own = by_caller_.find(caller);
    if ((own->second -= units) == 0) by_caller_.erase(own);
  }

  size_t UsedBy(uint64_t caller) const {
    const auto own = by_caller_.find(caller);
    return own == by_caller_.end() ? 0 : own->second;
  }
  size_t used() const { return used_; }
  size_t capacity() const { return capacity_; }
  void set_capacity(size_t capacity) { capacity_ = capacity; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  static constexpr size_t kReservedPart = 8;
  static constexpr size_t kFreePart = 16;

  size_t capacity_;
  size_t used_ = 0;
  absl::flat_hash_map<uint64_t, size_t> by_caller_;  // never walked
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_FAIR_SHARE_H_
