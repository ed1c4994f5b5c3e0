#ifndef ENGINE_AGENT_AGENT_EVENT_H_
#define ENGINE_AGENT_AGENT_EVENT_H_

// The input of Custodian::Step(): what clients, the embedder and the node do.

#include <utility>
#include <variant>

#include "engine/agent/client_request.h"
#include "engine/agent/grant_terms.h"
#include "engine/base/in_place.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/action.h"
#include "engine/types/event.h"

namespace cachalot {

// --- Connections -------------------------------------------------------------

struct ClientConnected {
  ConnectionId connection;
  ClientIdentity identity;
  SharedBytes description;  // AcquireRequest::client
};

// The driver will report the death of this connection's program.
struct LifelineReceived {
  ConnectionId connection;
};

// The process at the other end of this local connection may be a proxy.
struct ProxyDetected {
  ConnectionId connection;
};

// The driver has applied the access rules.
// REQUIRES: the connection is open, and !request.is_for_driver().
struct RequestReceived {
  ConnectionId connection;
  ClientRequest request;
};

// The driver answers a request of this client itself.
struct ClientHeard {
  ConnectionId connection;
  bool greets = false;  // see ClientConnection::greets
};

struct ClientDisconnected {
  ConnectionId connection;
};

// The program is proven dead. REQUIRES: ClientDisconnected came before.
struct ClientDied {
  ConnectionId connection;
};

struct AccessChanged {
  bool trusts_local_users = true;
};

// --- The embedder ------------------------------------------------------------

// Its answer to RenewalDue.
struct ProgressReported {
  FencingToken token;
  bool has_progress = false;  // the holder has worked since the last answer
};

// The holder of this revoked grant has never read its validity, so the member
// need not wait for that holder.
struct ValidityUnread {
  FencingToken token;
};

struct LeaveTerms {
  LossReason reason = LossReason::kLeft;  // that the holders are told
  bool hands_over = false;  // portable grants stay with their holders
  // The process ends, and the embedder's locks with it.
  bool ends_embedder = false;
};

// The member is to leave. The action LeaveRequested follows when its holders
// have had their time. If a leave is pending, only `how` counts.
struct LeaveBegun {
  LeaveTerms terms;
  LeaveRequested how;
};

// Whether the node may answer with LeaveRefused.
inline bool MayBeRefused(const LeaveRequested& how) {
  return !how.comes_back && !how.is_forced;
}

// TurnEnded follows each batch of events, and each deadline. The last four are
// actions of the node.
using AgentEvent =
    std::variant<TurnEnded, ClientConnected, LifelineReceived, ProxyDetected,
                 RequestReceived, ClientHeard, ClientDisconnected, ClientDied,
                 AccessChanged, ProgressReported, ValidityUnread, LeaveBegun,
                 AnswerRequest, NotifyHolder, AnnounceSession, LeaveRefused>;

// A RequestReceived, with one move of the request instead of two.
inline AgentEvent MakeRequestEvent(ConnectionId connection,
                                   ClientRequest&& request) {
  return AgentEvent(std::in_place_type<RequestReceived>, InPlace([&] {
                      return RequestReceived{connection, std::move(request)};
                    }));
}

}  // namespace cachalot

#endif  // ENGINE_AGENT_AGENT_EVENT_H_
