#ifndef ENGINE_AGENT_CALL_TABLE_H_
#define ENGINE_AGENT_CALL_TABLE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/agent/agent_outbox.h"
#include "engine/agent/grant_terms.h"
#include "engine/agent/lane.h"
#include "engine/agent/node_call.h"
#include "engine/agent/shares.h"
#include "engine/base/recycling_map.h"
#include "engine/types/event.h"

namespace cachalot {

// The unanswered requests of a Custodian to its node. Waits go to the node at
// once, and the others when their lane has room. Between steps, each call is in
// exactly one place: at the node, in its lane, or deferred behind a call that
// takes a grant back.
class CallTable {
 public:
  CallTable(const AgentLimits& limits, absl::Duration queue_timeout)
      : queue_timeout_(queue_timeout),
        upkeep_lane_(limits.upkeep_open),
        reads_open_max_(limits.reads_open),
        read_lane_(std::min(kReadsOpenMin, limits.reads_open)) {}

  // With `after`, the call is deferred until that one has been answered.
  RequestId Add(FastInstant now, NodeCall&& call, Request&& body,
                AgentOutbox& outbox, RequestId after = {});
  // The calls that were deferred until the answer to `request`, in order. Each
  // must be resumed or taken.
  std::vector<RequestSubmitted> TakeDeferred(RequestId request);
  void Resume(FastInstant now, RequestSubmitted&& deferred, RequestId after,
              AgentOutbox& outbox);
  // REQUIRES: there is one, for these four.
  NodeCall Take(RequestId request, const Answer& answer);
  NodeCall& at(RequestId request) { return calls_.at(request); }
  void Withdraw(RequestId request, AgentOutbox& outbox);
  // Nobody awaits this acquire any more, so it is withdrawn at `until`.
  void Detach(RequestId request, FastInstant until);

  // A call that has waited too long in its lane, or none. It stays there unless
  // it is taken.
  RequestId NextLate(FastInstant now);
  // Submits and withdraws what is due.
  void OnTime(FastInstant now, AgentOutbox& outbox);
  FastInstant NextDeadline() const;

  // Null if there is none.
  const NodeCall* Find(RequestId request) const;
  const RecyclingMap<RequestId, NodeCall>& all() const { return calls_; }
  // The open copies of one acquire.
  absl::Span<const RequestId> Copies(uint64_t holder, uint64_t attempt) const;
  // Whether the acquire with these terms, or a retry of it, is open.
  bool HasCopies(const GrantTerms& terms) const {
    return !Copies(terms.holder, terms.attempt).empty();
  }
  uint64_t added() const { return added_; }
  bool HasUpkeepRoom(uint64_t caller) const {
    return upkeep_lane_.HasRoomFor(caller);
  }
  // Whether a withdrawal or a request of a holder has yet to reach the node.
  bool has_backlog() const {
    return !detached_.empty() || upkeep_lane_.has_queue();
  }

  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  static constexpr size_t kReadsOpenMin = 16;

  void Submit(FastInstant now, RequestId request, NodeCall& call,
              Request&& body, RequestId after, AgentOutbox& outbox);
  void AdaptReadWindow(const Answer& answer);
  // Null for a wait.
  Lane* LaneOf(const NodeCall& call);

  absl::Duration queue_timeout_;
  uint64_t added_ = 0;
  RecyclingMap<RequestId, NodeCall> calls_;
  Lane upkeep_lane_;
  size_t reads_open_max_;
  Lane read_lane_;
  // When each call that was queued is late. Some have left their lanes.
  std::deque<std::pair<FastInstant, RequestId>> queue_ends_;
  // By holder and attempt. Never walked.
  absl::flat_hash_map<std::pair<uint64_t, uint64_t>,
                      absl::InlinedVector<RequestId, 1>>
      copies_;
  absl::btree_set<std::pair<FastInstant, RequestId>> detached_;
  std::map<RequestId, std::vector<RequestSubmitted>> deferred_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_CALL_TABLE_H_
