#ifndef ENGINE_REQUESTS_READ_QUEUE_H_
#define ENGINE_REQUESTS_READ_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "engine/core/node_core.h"
#include "engine/requests/watches.h"

namespace cachalot {

// The reads and watches that wait at a leader. A read is answered once a quorum
// has confirmed the leader (engine/consensus/README.md, rule 2).
class ReadQueue {
 public:
  // `from` may be this node. REQUIRES: it leads; `read` is not an order.
  void AddRead(NodeCore& core, NodeId from, Read&& read);
  // Answers the reads that are confirmed and the watches that are due, as many
  // as fit into the turn.
  void AnswerReads(NodeCore& core);
  // A snapshot has replaced the events for which they wait.
  void DropWatches();

  size_t size() const { return reads_.size(); }
  const Watches& watches() const { return watches_; }
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void CarryOutRead(NodeCore& core, NodeId from, const Read& read);
  std::pair<NodeId, Read> TakeOpenRead(uint64_t number);

  // As leader: reads that wait for proof of leadership, by the number that this
  // node gave them, and who asked. At most Portions::proposals_per_turn of
  // other nodes.
  absl::btree_map<uint64_t, std::pair<NodeId, Read>> reads_;
  // Who asked them, and the numbers that those gave them.
  absl::btree_set<std::pair<NodeId, uint64_t>> open_reads_;
  // Those that are proven and not answered yet, in the order of the proofs.
  std::deque<uint64_t> ready_reads_;
  // The number of the last read. Rises by one.
  uint64_t last_read_ = 0;
  Watches watches_;
};

}  // namespace cachalot

#endif  // ENGINE_REQUESTS_READ_QUEUE_H_
