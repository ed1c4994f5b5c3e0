#ifndef ENGINE_AGENT_AGENT_OUTBOX_H_
#define ENGINE_AGENT_AGENT_OUTBOX_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "engine/agent/agent_action.h"

namespace cachalot {

// Where the reply to a request goes.
struct ReplyTo {
  ConnectionId connection;  // none: nobody waits for it
  uint64_t id = 0;
  // Of one lock of a RenewBatch.
  uint64_t batch = 0;
  uint32_t place = 0;
};

// Collects the actions of one step, and has none between steps. The results of
// a RenewBatch are kept over several steps, until the last result is known.
class AgentOutbox {
 public:
  // A step begins and ends by exchanging the list with its caller's.
  void Swap(AgentActions& actions) { actions_.swap(actions); }

  template <typename Action>
  void Add(Action&& action) {
    actions_.emplace_back(std::forward<Action>(action));
  }
  void Submit(RequestId request, Request&& body);
  // Both tell the embedder.
  void Notify(NotifyHolder&& notice);
  void Notify(RenewalDue due);

  void Send(const ReplyTo& to, AgentReply&& reply);
  void Send(const ReplyTo& to, Answer&& answer);
  void Refuse(const ReplyTo& to, Outcome outcome, std::string text);
  // Returns ReplyTo::batch. REQUIRES: `leases` is not empty.
  uint64_t BeginBatch(const std::vector<LeaseRequest>& leases);

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Batch {
    std::vector<LeaseReport> reports;
    size_t missing = 0;
  };

  // Constructs the result of `make` at the end of the list.
  template <typename Make>
  void Emplace(Make make);
  void AddToBatch(const ReplyTo& to, AgentReply&& reply);

  AgentActions actions_;
  absl::btree_map<uint64_t, Batch> batches_;
  uint64_t last_batch_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_AGENT_OUTBOX_H_
