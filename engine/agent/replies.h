#ifndef ENGINE_AGENT_REPLIES_H_
#define ENGINE_AGENT_REPLIES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "engine/agent/custody.h"
#include "engine/agent/protocol.h"

namespace cachalot {

// Where the reply to a request goes.
struct ReplyTo {
  ConnectionId connection;  // none: nobody waits for it
  uint64_t id = 0;
  // Of one lock of a kRenewMany.
  uint64_t batch = 0;
  uint32_t place = 0;
};

struct SendReply {
  ConnectionId connection;
  AgentReply reply;
};

// The embedder must answer with Custodian::OnProgress(), or release the grant.
struct RenewalDue {
  FencingToken token;
};

// An answer has the ClientRequest::id of its request, and a notice names its
// grant by the token alone.
using EmbedderEvent = std::variant<AnswerRequest, NotifyHolder, RenewalDue>;

// The replies of an agent that are to be sent. The results of a kRenewMany are
// gathered until the last is known.
class ReplyQueue {
 public:
  void Send(const ReplyTo& to, AgentReply&& reply);
  void Send(const ReplyTo& to, Answer&& answer);
  void Refuse(const ReplyTo& to, Outcome outcome, std::string text);

  // Returns ReplyTo::batch. REQUIRES: `leases` is not empty.
  uint64_t BeginBatch(const std::vector<LeaseRequest>& leases);

  // To be moved from, and cleared.
  std::vector<SendReply>& ready() { return ready_; }
  std::vector<EmbedderEvent>& for_embedder() { return for_embedder_; }

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Batch {
    std::vector<LeaseReport> reports;
    size_t missing = 0;
  };

  std::vector<SendReply> ready_;
  std::vector<EmbedderEvent> for_embedder_;
  absl::btree_map<uint64_t, Batch> batches_;
  uint64_t last_batch_ = 0;
};

// What an agent says of a lock.

// It has ended, for `reason` if that is known.
AgentReply LockNotHeld(LossReason reason = LossReason::kNone,
                       absl::string_view text = {});
// It may last, but this agent does not have it.
AgentReply LockNotHere();
// Its holder must release it.
AgentReply LockRevoked(const Custody& custody, Outcome outcome);

LeaseReport ToLeaseReport(AgentReply&& reply);
AgentReply ToAgentReply(LeaseReport&& report);

}  // namespace cachalot

#endif  // ENGINE_AGENT_REPLIES_H_
