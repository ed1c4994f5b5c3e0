#ifndef ENGINE_HOLDER_STRANDED_LOCKS_H_
#define ENGINE_HOLDER_STRANDED_LOCKS_H_

#include <map>
#include <utility>
#include <vector>

#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// A release that a holder has yet to send of its own accord.
struct OwedRelease {
  ReleaseRequest body;
  bool is_portable = false;
  FastInstant give_up_at;  // when the lease has ended anyway
};

// The locks that a holder had in the clusters that it has left. Only the
// cluster that has granted a lock can release it (README.md, H6).
class StrandedLocks {
 public:
  // Ignores a lock that is not portable, which ends with its member's session.
  void Add(ClusterId cluster, OwedRelease release);
  // Removes and returns those of `cluster`.
  std::vector<OwedRelease> Take(ClusterId cluster);
  void Expire(FastInstant now);

  bool empty() const { return by_end_.empty(); }

 private:
  std::multimap<FastInstant, std::pair<ClusterId, OwedRelease>> by_end_;
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_STRANDED_LOCKS_H_
