#ifndef ENGINE_AGENT_CLIENT_REQUEST_H_
#define ENGINE_AGENT_CLIENT_REQUEST_H_

// What a client can ask of a Custodian. LocalRequest is the encoding of these,
// and of the requests that an agent's driver answers.

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/grant_terms.h"
#include "engine/agent/protocol.h"
#include "engine/types/request.h"

namespace cachalot {

struct AcquireLock {
  AcquireRequest lock;
  // The Custodian fills in who asks, and the scope.
  GrantTerms terms;
  // If not empty, a notice with this idempotency key has the outcome. See
  // LocalRequest::in_background.
  std::string background_key;
};

// Gives up an acquire whose outcome the client does not know.
struct CancelAcquire {
  std::string key;
  uint64_t attempt = 0;
};

// A request of the holder of one grant.
struct GrantRequest {
  // Moves a portable grant here. A ttl of zero means that of the grant.
  struct Renew {
    GrantTerms terms;
    Boxed<SharedRenewal> shared;
  };
  // Asks for a promise.
  struct Check {};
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
};

// Moves a portable grant here, and makes it another holder's.
struct PassLock {
  std::string key;
  FencingToken token;
  GrantTerms terms;  // with the new secret and holder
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
};

struct ClientRequest {
  uint64_t id = 0;      // for the reply
  uint64_t secret = 0;  // LocalRequest::secret
  // Portable::holder. Zero unless the client can move its locks.
  uint64_t holder = 0;
  std::variant<AcquireLock, CancelAcquire, GrantRequest, PassLock, RenewBatch,
               AwaitNotices, WithdrawWait, WatchRequest, VerifyToken,
               ClusterRequest>
      what;
};

// A request of the embedder, whose id is that of its answer. `max_hold`: the
// member renews the lock for so long; nothing: the member does not.
ClientRequest EmbeddedAcquire(RequestId id, AcquireRequest&& lock,
                              std::optional<absl::Duration> max_hold,
                              bool must_progress = false);

// Whether it is for the Custodian.
bool IsClientRequest(const LocalRequest& request);
// Whether ToClientRequest() needs a holder for it.
inline bool IsPortable(const LocalRequest& request) {
  return request.is_portable ||
         request.operation == LocalOperation::kRenewMany ||
         request.operation == LocalOperation::kRenewShared;
}
// REQUIRES: IsClientRequest(request), and `holder` is not zero exactly if
// IsPortable(request). `new_holder` is that of LocalRequest::new_secret.
ClientRequest ToClientRequest(LocalRequest&& request, uint64_t holder,
                              uint64_t new_holder = 0);

}  // namespace cachalot

#endif  // ENGINE_AGENT_CLIENT_REQUEST_H_
