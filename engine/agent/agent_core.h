#ifndef ENGINE_AGENT_AGENT_CORE_H_
#define ENGINE_AGENT_AGENT_CORE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/agent/access.h"
#include "engine/agent/agent_outbox.h"
#include "engine/agent/call_table.h"
#include "engine/agent/client_table.h"
#include "engine/agent/custody.h"
#include "engine/agent/node_call.h"
#include "engine/agent/notice_board.h"
#include "engine/agent/shares.h"
#include "engine/base/shared_bytes.h"
#include "engine/base/unrecorded.h"

namespace cachalot {

// Pure functions that need libraries which the engine does not have.
struct DriverFunctions {
  // Never zero. Nobody can choose another name and secret with the same result.
  // Required if the agent has other clients than the embedder.
  uint64_t (*digest)(absl::string_view name, uint64_t secret) = nullptr;
  // Says which rule the client `name` lacks. May be null.
  std::string (*explain_denial)(absl::string_view name,
                                const Need& need) = nullptr;
};

struct CustodianOptions {
  LeaseOptions lease;  // the node's
  AgentLimits limits;
  // Random. Makes the Portable::attempt of an acquire without an idempotency
  // key.
  uint64_t salt = 0;
  SharedBytes embedder;  // its AcquireRequest::client
  Unrecorded<DriverFunctions> functions;
};

// The tables that all parts of a Custodian share, and the changes that concern
// several tables at once. Between steps:
//
// - Each call, grant and connection in use is counted in `shares`.
// - ClientConnection::bound has the grants that are bound to that connection.
// - A closed connection stays in `clients` while it is in use or pinned.
struct AgentCore {
  explicit AgentCore(const CustodianOptions& given);

  // Charges the call to its caller, and pins its connections. With `after`, the
  // call is deferred until that call has been answered.
  RequestId Begin(NodeCall&& call, Request&& body, RequestId after = {});
  // Removes the call and its charge. Its connections stay pinned, so that the
  // answer can still use them, until Finish().
  NodeCall Take(RequestId request, const Answer& answer);
  void Finish(RequestId request, const NodeCall& call);
  void Withdraw(RequestId request) { calls.Withdraw(request, outbox); }

  // Both do nothing if there is no such connection.
  void Pin(ConnectionId id);
  void Unpin(ConnectionId id);
  // To be called after a change of `client`, which this may remove.
  void Settle(ClientConnection& client) {
    clients.Settle(client, shares, outbox);
  }
  // Has the grants of this connection swept at `at`, if its program has gone.
  void SweepIfGone(ConnectionId id, SlowInstant at);

  // `id` may be none, in these two.
  void Bind(Custody& custody, ConnectionId id);
  void NameBy(Custody& custody, ConnectionId id);

  // These two make a promise (README.md, A1).
  void ReplyHeld(const ReplyTo& to, Answer&& answer, Custody& custody);
  void ReplyPromise(const ReplyTo& to, Custody& custody, bool tells_revocation);

  CustodianOptions options;
  Now now;      // of the current step
  NodeId node;  // of the last session
  ClientTable clients;
  CustodyTable grants;
  CallTable calls;
  Shares shares;
  NoticeBoard board;
  AgentOutbox outbox;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_AGENT_CORE_H_
