#ifndef ENGINE_REQUESTS_WATCHES_H_
#define ENGINE_REQUESTS_WATCHES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "engine/locks/lock_history.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/lock_event.h"
#include "engine/types/request.h"

namespace cachalot {

// The watches that wait at a leader for an event, limits::WatchRoundMax() at
// most. Nothing depends on them but how soon a watcher hears: it keeps its own
// cursor, and asks again. An event costs a lookup for each length of a watched
// prefix, however many watches there are. A copyable value.
class Watches {
 public:
  struct Watch {
    NodeId from;
    uint64_t number = 0;  // of its Read
    WatchRequest request;
  };

  // Lets it wait. False if too many do, in all or of its node.
  // REQUIRES: Notice() has seen the history as it is, which has nothing for it.
  bool Add(SlowInstant now, Watch watch);
  // Looks at the events since the last call, and at the time.
  void Notice(SlowInstant now, const LockHistory& history);
  // One that is to be answered. Its cursor has moved past the events of other
  // locks, so that it misses nothing when those are forgotten.
  // REQUIRES: has_due().
  Watch TakeDue();

  bool has_due() const { return !due_.empty(); }
  size_t size() const { return waiting_.size() + due_.size(); }
  SlowInstant NextDeadline() const {
    return deadlines_.empty() ? SlowInstant::Never()
                              : deadlines_.begin()->first;
  }

  // CHECKs that the indexes have exactly the watches that wait.
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  using Id = std::pair<NodeId, uint64_t>;
  using ByKey = absl::btree_map<std::string, absl::btree_set<Id>>;
  struct Waiting {
    WatchRequest request;
    SlowInstant until;
  };

  void WakeAll(const ByKey& by_key, absl::string_view key, EventPlace place);
  void Wake(Id id, EventPlace place);

  absl::btree_map<Id, Waiting> waiting_;
  ByKey by_key_;
  ByKey by_prefix_;
  absl::btree_multiset<size_t> prefix_lengths_;
  absl::btree_map<NodeId, size_t> counts_;  // of waiting_
  absl::btree_set<std::pair<SlowInstant, Id>> deadlines_;
  std::deque<Watch> due_;
  EventPlace seen_;  // no event before it is for one that waits
};

}  // namespace cachalot

#endif  // ENGINE_REQUESTS_WATCHES_H_
