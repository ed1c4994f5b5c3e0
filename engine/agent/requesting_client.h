#ifndef ENGINE_AGENT_REQUESTING_CLIENT_H_
#define ENGINE_AGENT_REQUESTING_CLIENT_H_

#include <cstddef>
#include <string>
#include <utility>

#include "engine/agent/agent_core.h"
#include "engine/agent/ownership.h"

namespace cachalot {

// The client whose request is being served. It lasts for one step.
struct RequestingClient {
  void Reply(AgentReply&& reply) const {
    core.outbox.Send(to, std::move(reply));
  }
  void Refuse(Outcome outcome, std::string text) const {
    core.outbox.Refuse(to, outcome, std::move(text));
  }
  // Refuses the request, and returns false, unless its caller's share has room.
  bool Admit(Resource resource, size_t units = 1) const;
  // Admits a call that is no wait, and begins it.
  void Ask(CallPurpose&& purpose, Request&& body) const;

  CallOrigin origin() const { return {client.identity, client.id, to}; }
  // The embedder's grants and those of other clients are invisible to each
  // other. Null if there is none.
  Custody* FindGrant(FencingToken token) const;
  // Adds who asks to the terms that the client has chosen.
  GrantTerms Complete(GrantTerms terms) const;

  AgentCore& core;
  ClientConnection& client;
  ReplyTo to;
  Claimant claimant;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_REQUESTING_CLIENT_H_
