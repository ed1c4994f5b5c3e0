#ifndef ENGINE_AGENT_AGENT_ACTION_H_
#define ENGINE_AGENT_AGENT_ACTION_H_

// The output of Custodian::Step(): what its driver is to do, in order.

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "engine/agent/grant_terms.h"
#include "engine/agent/protocol.h"
#include "engine/types/action.h"
#include "engine/types/event.h"

namespace cachalot {

// The driver drops it if the connection has closed.
struct SendReply {
  ConnectionId connection;
  AgentReply reply;
};

// The driver adds what it knows of the member, and sends it as a reply.
struct SendGreeting {
  ConnectionId connection;
  uint64_t id = 0;
  std::string caller;  // as in Greeting, for these two
  std::vector<std::string> scopes;
};

// An admitted request that the driver answers, such as one for the status.
struct PassToDriver {
  ConnectionId connection;
  ClientRequest request;
};

// The death of the program on this closed connection no longer matters.
struct ForgetClient {
  ConnectionId connection;
};

// The embedder must answer with ProgressReported, or release the grant.
struct RenewalDue {
  FencingToken token;
};

// An answer has the ClientRequest::id of its request, and a notice names its
// grant by the token alone.
using EmbedderEvent = std::variant<AnswerRequest, NotifyHolder, RenewalDue>;

struct TellEmbedder {
  EmbedderEvent event;
};

// A change of a client's lock.
struct LogChange {
  std::string key;
  std::string owner;
  FencingToken token;
  Belief belief = Belief::kLost;
  LossReason reason = LossReason::kNone;
  std::string text;
};

struct LogDenial {
  ConnectionId connection;
  std::string text;
};

// The first three are events for the node.
using AgentAction =
    std::variant<RequestSubmitted, RequestWithdrawn, LeaveRequested, SendReply,
                 SendGreeting, PassToDriver, ForgetClient, TellEmbedder,
                 LogChange, LogDenial>;
using AgentActions = std::vector<AgentAction>;

}  // namespace cachalot

#endif  // ENGINE_AGENT_AGENT_ACTION_H_
