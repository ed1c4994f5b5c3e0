#ifndef ENGINE_AGENT_LANE_H_
#define ENGINE_AGENT_LANE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "engine/agent/fair_share.h"
#include "engine/types/event.h"

namespace cachalot {

// Limits how many requests of one kind are open at the node. The others wait,
// each caller's in order, and callers take turns. So a caller with a long queue
// does not delay one that has a single request.
class Lane {
 public:
  explicit Lane(size_t open_max) : open_(open_max) {}

  // Whether a request of `caller` may go to the node now.
  bool HasRoomFor(uint64_t caller) const {
    return open_.Admits(caller) && !queues_.contains(caller);
  }
  // REQUIRES: HasRoomFor(caller).
  void Open(uint64_t caller) { open_.Take(caller); }
  void Close(uint64_t caller) { open_.Give(caller); }

  void Enqueue(uint64_t caller, RequestSubmitted&& request) {
    queues_[caller].push_back(std::move(request));
  }
  // Opens the request whose turn it is, if there is room for it.
  std::optional<RequestSubmitted> OpenNext();

  size_t open_count() const { return open_.used(); }
  size_t open_max() const { return open_.capacity(); }
  void set_open_max(size_t open_max) { open_.set_capacity(open_max); }
  bool has_queue() const { return !queues_.empty(); }
  // The caller of the last request that OpenNext() has returned.
  uint64_t last_served() const { return last_served_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  FairShare open_;
  std::map<uint64_t, std::deque<RequestSubmitted>> queues_;
  uint64_t last_served_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_LANE_H_
