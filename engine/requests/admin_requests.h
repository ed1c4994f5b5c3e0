#ifndef ENGINE_REQUESTS_ADMIN_REQUESTS_H_
#define ENGINE_REQUESTS_ADMIN_REQUESTS_H_

#include <optional>
#include <vector>

#include "engine/core/node_core.h"

namespace cachalot {

// What administrators order: that another voter leads, that a member is
// kicked, or that an upgrade is finalized. The leader carries it out, and
// answers when it is done. To carry out an order again changes nothing, so who
// gets no answer asks again.
class AdminRequests {
 public:
  // `from` may be this node. REQUIRES: it leads; `read` is an order.
  void AddOrder(const NodeCore& core, NodeId from, Read&& read);
  // Advances each order, and answers those that are done or refused.
  void FireOrders(NodeCore& core);
  SlowInstant NextDeadline() const {
    return orders_.empty() ? SlowInstant::Never() : next_order_look_;
  }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // Of a leader: what it was told to do and has not answered yet.
  struct Order {
    NodeId from;  // who asks
    Read read;    // what
    SlowInstant came;
    // Of a transfer that has begun: to whom.
    NodeId heir;
    // When it was found given up, and the leader's last round then.
    std::optional<SlowInstant> ended;
    uint64_t last_round = 0;
    // Of a kick: when it was found committed, and the member was told.
    std::optional<SlowInstant> committed;
  };

  std::optional<ReadResult> CarryOut(NodeCore& core, Order& order);
  std::optional<ReadResult> TransferLeader(NodeCore& core,
                                           const TransferLeaderRequest& what,
                                           Order& order);
  static std::optional<ReadResult> ConfirmFailedTransfer(const NodeCore& core,
                                                         Order& order);
  std::optional<ReadResult> Kick(NodeCore& core, NodeId id, Order& order);
  std::optional<ReadResult> AwaitDeparture(NodeCore& core, NodeId kicked,
                                           Order& order);

  // In the order in which they came; at most limits::kOrdersMax. Dropped when
  // this node steps down: whoever asked asks the next leader.
  std::vector<Order> orders_;
  // When they are looked at again; used while there are any.
  SlowInstant next_order_look_;
};

}  // namespace cachalot

#endif  // ENGINE_REQUESTS_ADMIN_REQUESTS_H_
