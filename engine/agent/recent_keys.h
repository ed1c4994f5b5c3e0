#ifndef ENGINE_AGENT_RECENT_KEYS_H_
#define ENGINE_AGENT_RECENT_KEYS_H_

#include <cstdint>

#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/checksum.h"
#include "engine/types/instant.h"

namespace cachalot {

// A set of keys that forgets each of them within a second.
class RecentKeys {
 public:
  void Add(FastInstant now, absl::string_view key) {
    if (until_ <= now) {
      sums_.clear();
      until_ = now + absl::Seconds(1);
    }
    sums_.insert(Checksum(key));
  }
  bool Contains(FastInstant now, absl::string_view key) const {
    return now < until_ && sums_.contains(Checksum(key));
  }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  absl::btree_set<uint64_t> sums_;
  FastInstant until_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_RECENT_KEYS_H_
