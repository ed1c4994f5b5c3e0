#ifndef ENGINE_AGENT_CLIENT_GATE_H_
#define ENGINE_AGENT_CLIENT_GATE_H_

#include <string>
#include <vector>

#include "engine/agent/access.h"
#include "engine/agent/agent_core.h"
#include "engine/agent/agent_event.h"
#include "engine/agent/ownership.h"

namespace cachalot {

// Decides who the sender of a request is, and whether the access rules allow
// the request (README.md, A4 and A7). Every request passes through it, and the
// other parts see only what it has admitted. Between steps:
//
// - No recorded field of the agent has a client's secret, only its digest.
// - ClientConnection::is_unrestricted follows from the rules in force.
class ClientGate {
 public:
  void OnConnected(AgentCore& core, ClientConnected&& connected) const;
  // The new rules also apply to the connections that are open.
  void OnAccessChanged(AgentCore& core, AccessChanged&& access);

  // Derives the request's holder, and replaces its secrets by digests. Does
  // nothing if the request is sealed already.
  static void Seal(AgentCore& core, ClientConnection& client,
                   RequestReceived& received);
  // Whether the agent is to serve a sealed request. Otherwise the request has
  // been refused, or passed to the driver.
  bool Admit(AgentCore& core, ClientConnection& client,
             RequestReceived& received) const;
  Claimant Identify(const ClientConnection& client,
                    const ClientRequest& request) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  bool Allows(const ClientConnection& client, const Need& need) const;
  bool AllowsEverything(const ClientConnection& client) const;
  // Empty if the request is allowed. Sets LeaseRequest::denial in a batch.
  std::string Screen(AgentCore& core, const ClientConnection& client,
                     ClientRequest& request) const;
  std::vector<std::string> ListScopes(const ClientConnection& client) const;

  AccessChanged access_;  // at first, no client may do anything
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_CLIENT_GATE_H_
