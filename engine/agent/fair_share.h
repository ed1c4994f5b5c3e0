#ifndef ENGINE_AGENT_FAIR_SHARE_H_
#define ENGINE_AGENT_FAIR_SHARE_H_

#include <cstddef>
#include <cstdint>
#include <utility>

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
    Own(caller) += units;
  }
  // REQUIRES: `caller` has taken them.
  void Give(uint64_t caller, size_t units = 1) {
    used_ -= units;
    Own(caller) -= units;
  }

  size_t UsedBy(uint64_t caller) const {
    if (caller == last_.first) return last_.second;
    const auto own = others_.find(caller);
    return own == others_.end() ? 0 : own->second;
  }
  size_t used() const { return used_; }
  size_t capacity() const { return capacity_; }
  void set_capacity(size_t capacity) { capacity_ = capacity; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  static constexpr size_t kReservedPart = 8;
  static constexpr size_t kFreePart = 16;

  size_t& Own(uint64_t caller) {
    if (caller != last_.first) {
      if (last_.second > 0) others_.insert(last_);
      const auto own = others_.extract(caller);
      last_ = {caller, own.empty() ? 0 : own.mapped()};
    }
    return last_.second;
  }

  size_t capacity_;
  size_t used_ = 0;
  // What each caller uses. Requests come in runs of one caller.
  std::pair<uint64_t, size_t> last_;
  absl::flat_hash_map<uint64_t, size_t> others_;  // never walked
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_FAIR_SHARE_H_
