#ifndef ENGINE_REQUESTS_TABLE_ORDERS_H_
#define ENGINE_REQUESTS_TABLE_ORDERS_H_

#include <optional>
#include <vector>

#include "engine/core/node_core.h"
#include "engine/types/action.h"
#include "engine/types/event.h"

namespace cachalot {

// RaiseTokensRequest and EndQuarantineRequest. Both travel with this node's
// OpenSession, the one command that works during a quarantine and that raises
// the tokens in every release. They are repeated until their effect is seen.
class TableOrders {
 public:
  // False if the request is of another kind.
  bool Submit(const NodeCore& core, const RequestSubmitted& event,
              Actions& actions);
  // To be called after each step. `has_values`: this node has yet to restore
  // values, and the quarantine must not end before that.
  void Fire(NodeCore& core, bool has_values, Actions& actions);
  // The node gives up its cluster. No order may reach the next one.
  void Abandon(Actions& actions);
  FastInstant NextDeadline() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Order {
    RequestId request;
    std::optional<FencingToken> floor;  // nothing: it ends the quarantine
    FastInstant next_send;
    FastInstant answer_by;
  };

  std::vector<Order> orders_;  // at most limits::kOrdersMax
};

}  // namespace cachalot

#endif  // ENGINE_REQUESTS_TABLE_ORDERS_H_
