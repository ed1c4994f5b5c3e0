#ifndef ENGINE_AGENT_HOLDER_REQUESTS_H_
#define ENGINE_AGENT_HOLDER_REQUESTS_H_

#include <string>

#include "engine/agent/agent_core.h"
#include "engine/agent/client_request.h"
#include "engine/agent/grant_keeper.h"
#include "engine/agent/renewals.h"
#include "engine/agent/requesting_client.h"

namespace cachalot {

// Serves one request about a grant that exists: it finds the grant, checks that
// the client holds it (README.md, A4), and renews, promises, writes or
// releases. It has no state, and lasts for one request. A request that is not
// the holder's changes no grant.
class HolderRequests {
 public:
  HolderRequests(const RequestingClient& requester, GrantKeeper& keeper)
      : requester_(requester), core_(requester.core), keeper_(keeper) {}

  void Serve(GrantRequest&& request);
  void Serve(RenewBatch&& request);
  void Serve(PassLock&& request);
  void Serve(CancelAcquire&& request);
  void Serve(VerifyToken&& request);

  static void OnAnswer(AgentCore& core, const NodeCall& call, WriteCall& write,
                       Answer&& answer);
  static void OnAnswer(AgentCore& core, const NodeCall& call, LocateCall locate,
                       const Answer& answer);
  static void OnAnswer(AgentCore& core, const NodeCall& call, VerifyCall verify,
                       Answer&& answer);

 private:
  void ServeHere(GrantRequest&& request, Custody& custody);
  void ServeElsewhere(GrantRequest&& request);
  void Renew(GrantRequest::Renew&& how, Custody& custody);
  // Applies the binding that a renewal asks for. False if it is refused.
  bool Rebind(GrantTerms::Binding binding, Custody& custody);
  // Binds the grant to the requester's program.
  void Adopt(Custody& custody);
  void Check(Custody& custody);
  void AwaitLoss(bool or_revocation, Custody& custody);
  void Release(GrantRequest::Release&& how, Custody& custody);
  void Write(std::string&& key, GrantRequest::Write&& write,
             const Custody& custody);
  void Unbind(Custody& custody);

  bool HasLiveBinding(const Custody& custody) const {
    return keeper_.leases().HasLiveBinding(core_, custody);
  }
  Renewals renewals() const { return {core_, keeper_}; }

  const RequestingClient& requester_;
  AgentCore& core_;
  GrantKeeper& keeper_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_HOLDER_REQUESTS_H_
