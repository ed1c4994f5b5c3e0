#ifndef ENGINE_CLIENT_LOCK_REQUESTS_H_
#define ENGINE_CLIENT_LOCK_REQUESTS_H_

#include <vector>

#include "engine/client/client_core.h"
#include "engine/client/held_grants.h"
#include "engine/client/outstanding_requests.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// What each lock request means: which command it becomes, and what the reply to
// that command does to the grants and to the caller. It has no state of its
// own, and lives for one event.
class LockRequests {
 public:
  LockRequests(ClientCore& core, OutstandingRequests& requests,
               HeldGrants& grants, FastInstant now)
      : core_(core), requests_(requests), grants_(grants), now_(now) {}

  // REQUIRES: FindFault() finds nothing.
  void Submit(RequestId id, const AcquireRequest& body);
  void Submit(RequestId id, const RenewRequest& body);
  void Submit(RequestId id, const ReleaseRequest& body);
  void Submit(RequestId id, const SetValueRequest& body);
  void Submit(RequestId id, const RevokeRequest& body);

  // One for each of these kinds of Reply. OnAnswered() returns false if the
  // lock table has forgotten an open request, and so will answer no other one.
  bool OnAnswered(const Reply& reply);
  void OnQueued(const Reply& reply);
  void OnMustRelease(const Reply& reply);

 private:
  Requester CallerOf(RequestId id) const;
  absl::Duration PromiseOf(absl::Duration ttl) const;

  bool OnAcquireAnswered(OutstandingRequest& request, const Reply& reply);
  void OnGranted(OutstandingRequest& request, const Reply& reply);
  void OnConflict(OutstandingRequest& request, const Reply& reply);
  void OnRefused(OutstandingRequest& request, const Reply& reply);
  void OnConfirmed(OutstandingRequest& request, const Reply& reply);
  // Finishes the acquire or its confirmation with a grant.
  void HandOut(OutstandingRequest& request, FencingToken token,
               FastInstant lease_end, const std::vector<SharedBytes>& values);
  void OnRenewAnswered(const OutstandingRequest& request, const Reply& reply);
  void OnRenewalRefused(HeldGrant& grant, const Renew& renew);
  void OnReleaseAnswered(const OutstandingRequest& request, const Reply& reply);
  void OnSetValueAnswered(const OutstandingRequest& request,
                          const Reply& reply);
  void OnRevokeAnswered(const OutstandingRequest& request, const Reply& reply);
  void OnWithdrawAnswered(const OutstandingRequest& request,
                          const Reply& reply);

  ClientCore& core_;
  OutstandingRequests& requests_;
  HeldGrants& grants_;
  const FastInstant now_;
};

}  // namespace cachalot

#endif  // ENGINE_CLIENT_LOCK_REQUESTS_H_
