#ifndef ENGINE_HOLDER_HOLDER_CALL_H_
#define ENGINE_HOLDER_HOLDER_CALL_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// A request of a LeaseHolder until it has been answered, or a release until it
// is done.
struct HolderCall {
  ClientRequest request;  // each attempt sends a copy of it
  // It names a lock that another process has acquired, and is sent as it is.
  bool is_foreign = false;
  FencingToken granted;  // to an acquire, and not yet confirmed
  FastInstant wait_end;  // of an acquire or a watch
  // When the application is answered at the latest; Never(): it is not.
  FastInstant answer_by = FastInstant::Never();
  // Of a release or cancellation: when the lease has ended anyway.
  FastInstant give_up_at = FastInstant::Never();
  FastInstant due = FastInstant::Never();  // its timer
  uint64_t sent_as = 0;  // to the present agent; zero: it is to be sent
  int retries = 0;
  bool was_sent = false;
  bool was_refused = false;  // a copy was, by an agent that has to undo it
  bool is_in_doubt = false;  // a copy may have had an effect
  std::string refusal;       // why the last copy has failed

  // A foreign call is of no kind, because the holder's rules for its own locks
  // do not apply to it.
  template <typename Kind>
  Kind* as() {
    return is_foreign ? nullptr : request.as<Kind>();
  }
  template <typename... Kinds>
  bool is() const {
    return !is_foreign && request.is<Kinds...>();
  }

  // For how long the agent may withhold its answer.
  absl::Duration wait() const;
  // The request for an attempt at `now`, without its id and its secret.
  ClientRequest Copy(FastInstant now) const;

  bool is_withdrawable() const { return is<AcquireLock, WatchRequest>(); }
  bool is_clean_up() const {
    return is<GrantRequest::Release, CancelAcquire>();
  }
  bool is_immovable_release() const {
    return is<GrantRequest::Release>() && !request.is_portable;
  }
  bool awaits_confirmation() const { return !granted.IsNone(); }
  // Whether each copy would have an effect of its own, unless it has a number.
  bool is_one_off() const {
    return request.is<GrantRequest::Write, RevokeRequest, TransferLeaderRequest,
                      KickRequest>();
  }
  bool is_repeatable() const {
    return is<GrantRequest::Write>()
               ? request.as<GrantRequest::Write>()->number != 0
               : !is_one_off();
  }
  bool has_effect() const {
    return !is<ClusterRequest, WatchRequest>() || is_one_off();
  }
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_HOLDER_CALL_H_
