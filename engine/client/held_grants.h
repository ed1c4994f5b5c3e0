#ifndef ENGINE_CLIENT_HELD_GRANTS_H_
#define ENGINE_CLIENT_HELD_GRANTS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/base/chunked_map.h"
#include "engine/base/recycling_map.h"
#include "engine/client/client_core.h"
#include "engine/client/outstanding_requests.h"
#include "engine/types/action.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"

namespace cachalot {

// A grant that its caller has received.
struct HeldGrant {
  bool is_revoked() const { return !revoke_reason.empty(); }

  RequestId request;  // of the acquire
  std::string key;
  FencingToken token;
  bool is_portable = false;
  bool is_lent = false;   // as in AcquireRequest
  absl::Duration ttl;     // of the grant, or of its last answered renewal
  FastInstant lease_end;  // of the local validity of its own lease
  Belief belief = Belief::kHeld;  // in the last notification
  FastInstant next_check = FastInstant::Never();
  std::string revoke_reason;
};

// The grants of a session, their local validity, and the notifications to their
// holders. A grant that expires is released through `requests`.
//
// Invariants:
//  - A grant is valid while both its own lease and the session are. Its
//    `lease_end` never moves to an earlier time, and a lost grant stays lost.
//  - A holder is notified of a loss before the release is sent (README.md,
//    lemma 5).
//  - Each grant has one timer, for its own lease. The session's end is in none
//    of them, so that a keep-alive does not touch each of 100,000 grants.
class HeldGrants {
 public:
  void Add(ClientCore& core, OutstandingRequests& requests, FastInstant now,
           const Requester& caller, const Acquire& acquire, FencingToken token,
           FastInstant lease_end);
  // These two may find that the grant has expired, and remove it.
  void Extend(ClientCore& core, OutstandingRequests& requests, FastInstant now,
              HeldGrant& grant, absl::Duration ttl, FastInstant sent_at);
  // The holder keeps it until it releases it, or until the lease ends.
  void MarkRevoked(ClientCore& core, OutstandingRequests& requests,
                   FastInstant now, HeldGrant& grant,
                   const std::string& reason);
  // Repeats the grant's state to its holder. The caller may add to the notice.
  static NotifyHolder& Notify(ClientCore& core, const HeldGrant& grant);

  // These notify the holders, and release nothing.
  void Lose(ClientCore& core, FencingToken token, LossReason reason,
            absl::string_view text = {});
  void LoseAll(ClientCore& core, LossReason reason);
  // Loses some, because the session is ending. The rest is due at
  // NextDeadline().
  void LoseBatch(ClientCore& core, FastInstant now, LossReason reason);
  // Whether a client may still count on a lock that has expired, or that
  // LoseBatch() has lost. Closing the session would free that lock too early.
  // This call and LoseAll() reset it.
  bool TakeLostLentGrant() {
    return std::exchange(has_lost_lent_grant_, false);
  }

  // Notifies the holders if the session has become suspect, or certain again.
  void FollowSession(ClientCore& core, OutstandingRequests& requests,
                     FastInstant now);
  // REQUIRES: the session is not ending.
  void FireTimers(ClientCore& core, OutstandingRequests& requests,
                  FastInstant now);
  FastInstant NextDeadline(const ClientSession& session) const;

  // Null if there is no such grant.
  HeldGrant* Find(absl::string_view key, FencingToken token);
  const HeldGrant* Find(FencingToken token) const;
  const RecyclingMap<FencingToken, HeldGrant>& all() const { return grants_; }
  void CheckInvariants(const ClientSession& session) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void Recheck(ClientCore& core, OutstandingRequests& requests, FastInstant now,
               HeldGrant& grant);
  void Expire(ClientCore& core, OutstandingRequests& requests, FastInstant now,
              const HeldGrant& grant);
  void RecheckBatch(ClientCore& core, OutstandingRequests& requests,
                    FastInstant now);

  RecyclingMap<FencingToken, HeldGrant> grants_;
  // By HeldGrant::next_check.
  ChunkedMap<std::pair<FastInstant, FencingToken>, std::monostate> timers_;
  bool is_session_suspect_ = false;  // as of the last FollowSession()
  // When the next batch is rechecked or lost; never if none is left.
  FastInstant next_batch_ = FastInstant::Never();
  FencingToken recheck_from_;  // the first grant of that batch
  bool has_lost_lent_grant_ = false;
};

}  // namespace cachalot

#endif  // ENGINE_CLIENT_HELD_GRANTS_H_
