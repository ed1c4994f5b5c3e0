#ifndef ENGINE_AGENT_NODE_CALL_H_
#define ENGINE_AGENT_NODE_CALL_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/agent_outbox.h"
#include "engine/agent/grant_terms.h"
#include "engine/agent/shares.h"
#include "engine/base/boxed.h"
#include "engine/types/request.h"

namespace cachalot {

// A *call* is a request of the agent on its way through the node. Its purpose
// has what the part that began the call needs in order to take the answer.

// --- Of Waits ----------------------------------------------------------------

struct AcquireCall {
  std::string key;
  std::string owner;
  GrantTerms terms;
  // When the acquire is given up, once its client has gone.
  FastInstant withdraw_at = FastInstant::Never();
  // An acquire past its caller's share goes to the node as a try. This is how
  // long its client would have waited.
  std::optional<absl::Duration> denied_wait;
  std::string background_key;  // the idempotency key, if in the background
  // Of an acquire in the background: the connection whose lifeline ends it.
  ConnectionId lifeline;
};

struct WatchCall {};

// --- Of Renewals -------------------------------------------------------------

struct SharedRenewalState {
  SharedRenewal asked;
  std::vector<FencingToken> refused;  // attachments, by this agent
};

// A renewal that a client has asked for. It can take several calls: if the
// grant is elsewhere, a read of its ttl and a move come first.
struct ClientRenewal {
  std::string key;
  std::string owner;
  FencingToken token;
  GrantTerms terms;
  uint64_t former_holder = 0;  // of a PassLock
  Boxed<SharedRenewalState> shared;
};

struct FindTtlCall {
  ClientRenewal renewal;
};

struct MoveCall {
  ClientRenewal renewal;
};

struct RenewCall {
  ClientRenewal renewal;
};

// A renewal that lengthens only the promise.
struct RefreshCall {
  FencingToken token;
  absl::Duration ttl;
};

// A renewal by the member, for a holder that does not renew.
struct KeepRenewedCall {
  std::string key;
  FencingToken token;
  absl::Duration ttl;
};

// --- Of HolderRequests -------------------------------------------------------

struct ReleaseCall {
  std::string key;  // empty if the release is not to be logged
  std::string owner;
  FencingToken token;  // none unless the agent had the grant
};

struct WriteCall {
  std::string key;
  FencingToken token;
  bool may_move = false;  // the grant may go to another agent meanwhile
};

// A read of a lock that this agent does not have.
struct LocateCall {};

struct VerifyCall {};

// --- Of the GrantKeeper and its parts ----------------------------------------

// Of a lock that is still held when the member leaves.
struct RevokeOwnCall {
  FencingToken token;
};

// A page of the grants on a shared lease.
struct ListAttachedCall {
  FencingToken anchor;
};

// A read of a LapsedGrant.
struct FindLapsedCall {
  FencingToken token;
};

// The move of a LapsedGrant to the present session.
struct ReclaimCall {
  std::string key;
  FencingToken token;
  GrantTerms terms;
};

// Any other request. Its answer goes to the client as it is.
struct ClusterCall {};

using CallPurpose =
    std::variant<ClusterCall, AcquireCall, WatchCall, FindTtlCall, MoveCall,
                 RenewCall, RefreshCall, KeepRenewedCall, ReleaseCall,
                 WriteCall, LocateCall, VerifyCall, RevokeOwnCall,
                 ListAttachedCall, FindLapsedCall, ReclaimCall>;

// For whom a call is made.
struct CallOrigin {
  ClientIdentity client;    // whose share and lane it uses
  ConnectionId connection;  // none: the agent makes the call by itself
  ReplyTo to;
};

struct NodeCall {
  CallOrigin origin;
  CallPurpose purpose;
  // Of a renewal that goes to the node as a move, because the node does not
  // have this grant (README.md, A8). Otherwise none.
  FencingToken takes_back;

  // CallTable sets the rest.
  FastInstant asked_at;       // precedes its entry in the log
  bool is_queued = false;     // in its lane, or deferred
  bool is_withdrawn = false;  // only a wait can be

  // Null if the call has another purpose.
  template <typename Purpose>
  Purpose* as() {
    return std::get_if<Purpose>(&purpose);
  }
  template <typename Purpose>
  const Purpose* as() const {
    return std::get_if<Purpose>(&purpose);
  }
  template <typename... Purposes>
  bool is() const {
    return (... || std::holds_alternative<Purposes>(purpose));
  }
  // Whether it may stay open for as long as its client wants.
  bool is_wait() const { return is<AcquireCall, WatchCall>(); }
  // Whether it is an acquire with an idempotency key.
  bool may_be_retried() const {
    return is<AcquireCall>() && as<AcquireCall>()->terms.attempt != 0;
  }
};

// What a call counts against, besides the locks that it may be granted.
struct CallCost {
  Resource resource = Resource::kUpkeep;
  size_t units = 1;
};
CallCost CostOf(const NodeCall& call);

}  // namespace cachalot

#endif  // ENGINE_AGENT_NODE_CALL_H_
