#ifndef ENGINE_AGENT_CLIENT_REQUEST_H_
#define ENGINE_AGENT_CLIENT_REQUEST_H_

// What a client can ask of an agent. A request has this type from the client
// that makes it to the Custodian that serves it; protocol.h has its encoding.

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/agent/grant_terms.h"
#include "engine/base/boxed.h"
#include "engine/types/request.h"

namespace cachalot {

struct AcquireLock {
  AcquireRequest lock;
  // A client chooses `binding`, `renewer` and `hears_revocation`, and the agent
  // fills in the rest.
  GrantTerms terms;
  // Only of a portable request. One that repeats the key of an earlier one
  // replaces it, or gets its grant.
  std::string idempotency_key;
  // The reply only says that the request was accepted, and a notice with its
  // idempotency key has the outcome.
  bool in_background = false;

  // Portable::attempt; zero without an idempotency key.
  uint64_t attempt() const;
};

// Gives up an acquire whose outcome the client does not know. It repeats the
// fields that identify that acquire.
struct CancelAcquire {
  std::string key;
  Demand demand;
  std::vector<KeyDemand> also;
  std::string idempotency_key;

  uint64_t attempt() const;
};

// A request of the holder of one grant.
struct GrantRequest {
  // Moves a portable grant here. A ttl of zero means that of the grant.
  struct Renew {
    GrantTerms terms;
    Boxed<SharedRenewal> shared;
  };
  // Asks for a promise.
  struct Check {
    GrantTerms terms;  // for the batch that it joins; the grant keeps its own
  };
  struct Release {
    std::string heir;
    bool is_lost = false;
  };
  struct Write {
    std::string value;
    bool stays = false;
    uint64_t number = 0;
  };
  // The grant no longer ends with this connection.
  struct Unbind {};
  struct AwaitLoss {
    bool or_revocation = false;
  };

  std::string key;
  FencingToken token;  // none: the grant that `owner` has acquired here
  std::string owner;
  std::variant<Renew, Check, Release, Write, Unbind, AwaitLoss> what;
  // Other keys that the client has named. Only the access rules concern them.
  std::vector<KeyDemand> also;
};

// Moves a portable grant here, and makes it another holder's.
struct PassLock {
  std::string key;
  FencingToken token;
  GrantTerms terms;  // with the new secret and holder
};

// One lock of a RenewBatch.
struct LeaseRequest {
  std::string key;
  FencingToken token;
  absl::Duration ttl;
  std::string denial;  // set by the ClientGate: why it is not allowed
};

// A Renew of each lease, or a Check of those without a ttl.
struct RenewBatch {
  std::vector<LeaseRequest> leases;
  GrantTerms terms;
};

struct AwaitNotices {
  absl::Duration wait;
};

// Ends an acquire or a watch of the same connection.
struct WithdrawWait {
  uint64_t id = 0;
};

// Answered with kNotHeld unless `token` holds `key` at the leader.
struct VerifyToken {
  std::string key;
  FencingToken token;
};

// A read or an administrator's request, which concerns no grant of the client.
struct ClusterRequest {
  Request body;
  // The agent reads a lock, the locks or the members from its own copy, which
  // may be out of date.
  bool is_local = false;
};

struct StatusRequest {};
// Asks for a part of a backup file. At offset zero, the agent makes the backup.
struct BackupRequest {
  uint32_t offset = 0;
  bool with_values = false;
};
struct LeaveRequest {
  bool is_forced = false;  // even if the cluster loses its majority
};
struct StopRequest {
  bool is_forced = false;  // even if the cluster loses its majority
};
struct TransferByName {
  std::string member;  // a name or an id; empty: the leader chooses
};
struct KickByName {
  std::string member;  // a name or an id
};
struct RecoverRequest {
  bool is_confirmed = false;  // otherwise the answer only has the plan
};
struct DissolveRequest {
  std::string into;           // a prefix of the id of the cluster that remains
  bool is_confirmed = false;  // otherwise the answer only has the plan
};
struct InitRequest {};
// A request that the agent's driver answers without the Custodian.
using DriverRequest =
    std::variant<StatusRequest, BackupRequest, LeaveRequest, StopRequest,
                 TransferByName, KickByName, RecoverRequest, DissolveRequest,
                 InitRequest>;

using RequestBody =
    std::variant<AcquireLock, CancelAcquire, GrantRequest, PassLock, RenewBatch,
                 AwaitNotices, WithdrawWait, WatchRequest, VerifyToken,
                 ClusterRequest, DriverRequest>;

struct ClientRequest {
  uint64_t id = 0;  // for the reply
  // If not zero, it proves that two requests are from the same client. Tokens
  // and owners cannot do that, because every list shows them.
  uint64_t secret = 0;
  // Portable::holder. The ClientGate sets it exactly if `is_portable`.
  uint64_t holder = 0;
  RequestBody what;
  // The lock outlives its agent, and may have been acquired at another.
  bool is_portable = false;
  // The driver answers with a Greeting in place of the status.
  bool is_greeting = false;
  // With a `secret`: Greeting::caller of the agent that the client used first,
  // if that differs at this one.
  std::string first_caller;

  // Null if it is of another kind. `Kind` is an alternative of RequestBody, or
  // of a GrantRequest, a ClusterRequest or a DriverRequest.
  template <typename Kind>
  auto* as(this auto&& self) {
    using Tag = std::in_place_type_t<Kind>;
    if constexpr (std::is_constructible_v<RequestBody, Tag>) {
      return std::get_if<Kind>(&self.what);
    } else if constexpr (std::is_constructible_v<DriverRequest, Tag>) {
      return std::get_if<Kind>(std::get_if<DriverRequest>(&self.what));
    } else if constexpr (std::is_constructible_v<Request, Tag>) {
      auto* const outer = std::get_if<ClusterRequest>(&self.what);
      return outer == nullptr ? nullptr : std::get_if<Kind>(&outer->body);
    } else {
      auto* const outer = std::get_if<GrantRequest>(&self.what);
      return outer == nullptr ? nullptr : std::get_if<Kind>(&outer->what);
    }
  }
  template <typename... Kinds>
  bool is() const {
    return (... || (as<Kinds>() != nullptr));
  }

  // The first key that it names. Empty for a batch.
  absl::string_view key() const;
  // None unless it is a GrantRequest.
  FencingToken token() const {
    return is<GrantRequest>() ? as<GrantRequest>()->token : FencingToken();
  }
  bool is_for_driver() const {
    return is<ClusterRequest>() ? as<ClusterRequest>()->is_local
                                : is<DriverRequest>();
  }
};

// A request of the embedder, whose id is that of its answer. `max_hold`: the
// member renews the lock for so long; nothing: the member does not.
ClientRequest EmbeddedAcquire(RequestId id, AcquireRequest&& lock,
                              std::optional<absl::Duration> max_hold,
                              bool must_progress = false);

}  // namespace cachalot

#endif  // ENGINE_AGENT_CLIENT_REQUEST_H_
