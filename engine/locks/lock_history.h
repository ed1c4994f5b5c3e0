#ifndef ENGINE_LOCKS_LOCK_HISTORY_H_
#define ENGINE_LOCKS_LOCK_HISTORY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "engine/types/cluster_time.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/lock_event.h"
#include "engine/types/request.h"

namespace cachalot {

// The latest events of all locks. Each node that applies the log keeps them,
// and each event has the same place on all of them, so a watch goes on at the
// next leader. They are not part of a snapshot.
//
// A ring whose memory is used again: once it is full, a grant or a release
// allocates nothing here. A copyable value.
class LockHistory {
 public:
  // How many LastOf() returns at most.
  static constexpr size_t kLastMax = 16;

  // A LockEvent whose texts are borrowed.
  struct Event {
    LockEvent::Kind kind = LockEvent::Kind::kGranted;
    absl::string_view key;
    FencingToken token;
    absl::string_view member;
    absl::string_view owner;
    Demand demand;
    absl::string_view text;
  };

  // Keeps `capacity` events, above 0, of the entries after `applied`.
  explicit LockHistory(size_t capacity, LogIndex applied = {})
      : capacity_(capacity), begin_{applied.Next()}, next_{applied} {}

  // REQUIRES: `index` rises from call to call.
  void BeginEntry(LogIndex index, ClusterTime time) {
    next_ = {index};
    time_ = time;
  }
  // REQUIRES: its texts are within engine/types/limits.h.
  void Add(const Event& event);

  // After all events so far.
  EventPlace end() const { return {next_.index.Next()}; }
  // Whether all events from there on are kept.
  bool Reaches(EventPlace from) const {
    return begin_ <= from && from <= end();
  }
  // How many are kept from there on.
  size_t CountFrom(EventPlace from) const { return ring_.size() - Find(from); }
  void VisitKeys(
      EventPlace from,
      absl::FunctionRef<void(EventPlace, absl::string_view)> visit) const;

  // One page of the events that `watch` asks for, in `cluster` at `time`.
  LockEvents Read(const WatchRequest& watch, ClusterId cluster,
                  ClusterTime time) const;
  // The last events of one lock, the oldest first.
  std::vector<LockEvent> LastOf(absl::string_view key, ClusterTime time) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Kept {
    EventPlace place;
    ClusterTime time;
    FencingToken token;
    Demand demand;
    LockEvent::Kind kind = LockEvent::Kind::kGranted;
    // Where the key, the member, the owner and the text end in `bytes`.
    std::array<uint16_t, 4> ends = {};
    std::vector<char> bytes;

    absl::string_view key() const { return {bytes.data(), ends[0]}; }
    LockEvent ToEvent(ClusterTime now) const;
  };

  // 0 is the oldest.
  const Kept& At(size_t number) const {
    return ring_[(oldest_ + number) % ring_.size()];
  }
  // The number of the first that is not before `from`.
  size_t Find(EventPlace from) const;

  size_t capacity_;
  std::vector<Kept> ring_;
  size_t oldest_ = 0;  // in ring_
  EventPlace begin_;   // no event from here on is forgotten
  // Of the next event of the last entry.
  EventPlace next_;
  ClusterTime time_;
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_LOCK_HISTORY_H_
