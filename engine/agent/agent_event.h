#ifndef ENGINE_AGENT_AGENT_EVENT_H_
#define ENGINE_AGENT_AGENT_EVENT_H_

// The input of Custodian::Step(): what clients, the embedder and the node do.

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "engine/agent/access.h"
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
  // For the access rules. The first is the name of its holders. Not empty.
  std::vector<std::string> names;
};

// The driver will report the death of this connection's program.
struct LifelineReceived {
  ConnectionId connection;
};

// The process at the other end of this local connection may be a proxy.
struct ProxyDetected {
  ConnectionId connection;
};

// REQUIRES: the connection is open.
struct RequestReceived {
  ConnectionId connection;
  ClientRequest request;
  // The client can send more requests while this one waits.
  bool is_concurrent = true;
  // The client has closed the connection since. It matters only for a PassLock.
  bool has_hung_up = false;
  bool is_sealed = false;  // see Custodian::Seal()
};

struct ClientDisconnected {
  ConnectionId connection;
};

// The program is proven dead. REQUIRES: ClientDisconnected came before.
struct ClientDied {
  ConnectionId connection;
};

struct AccessChanged {
  std::vector<AccessRule> rules;    // what none of them allows is denied
  bool trusts_local_users = false;  // see Claimant::is_trusted
};

// --- The embedder ------------------------------------------------------------

// Its answer to RenewalDue.
struct ProgressReported {
  FencingToken token;
  bool has_progress = false;  // the holder has worked since the last answer
};

struct LeaveTerms {
  LossReason reason = LossReason::kLeft;  // that the holders are told
  bool hands_over = false;  // portable grants stay with their holders
  // They stay too, except those of a client that still uses this agent after it
  // has had time to move.
  bool lets_clients_move = false;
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
                 RequestReceived, ClientDisconnected, ClientDied, AccessChanged,
                 ProgressReported, LeaveBegun, AnswerRequest, NotifyHolder,
                 AnnounceSession, LeaveRefused>;

// A RequestReceived, with one move of the request instead of two.
inline AgentEvent MakeRequestEvent(ConnectionId connection,
                                   ClientRequest&& request) {
  return AgentEvent(std::in_place_type<RequestReceived>, InPlace([&] {
                      return RequestReceived{connection, std::move(request)};
                    }));
}

}  // namespace cachalot

#endif  // ENGINE_AGENT_AGENT_EVENT_H_
