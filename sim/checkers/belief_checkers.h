#ifndef SIM_CHECKERS_BELIEF_CHECKERS_H_
#define SIM_CHECKERS_BELIEF_CHECKERS_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/action.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/request.h"
#include "sim/checkers/complaint.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// No belief outlives its lease, by the judge's own arithmetic: lemmas 2, 3 and
// 4 of engine/client/README.md. A lease of `ttl` that was given by an entry
// stamped at the instant T lasts at least until T + ttl / (1 + rho), however
// fast the grantors' clocks, and no holder may believe in it for longer. Only
// the log and real time enter, not when requests were sent or answered.
class LeaseEnds {
 public:
  explicit LeaseEnds(int64_t rate_bound_ppm)
      : rate_bound_ppm_(rate_bound_ppm) {}

  // An entry stamped at `stamped` gave or prolonged a lease; without a token:
  // the session's.
  void ObserveLease(const SessionId& session, const FencingToken& token,
                    absl::Duration ttl, RealInstant stamped);
  // The grant is over.
  void ObserveEnd(const FencingToken& token) { grants_.erase(token); }

  // The session's node believes in the grant until `until`. It may not if the
  // session is over.
  Complaint CheckBelief(absl::string_view key, const SessionId& session,
                        const FencingToken& token, RealInstant until) const;
  // A node promises the holder of a portable grant the time until `until`. That
  // may outlast the session, but not the lease.
  Complaint CheckPromise(absl::string_view key, const FencingToken& token,
                         RealInstant until) const;
  // Nor a quarantine of `ttl_max` that begins with the last committed entry,
  // which was stamped at `stamped` (P5).
  Complaint CheckQuarantine(absl::string_view key, RealInstant until,
                            absl::Duration ttl_max, RealInstant stamped) const;

 private:
  RealInstant EndOf(absl::Duration ttl, RealInstant stamped) const;

  int64_t rate_bound_ppm_;
  struct GrantLease {
    SessionId session;
    RealInstant end;
  };

  absl::btree_map<SessionId, RealInstant> sessions_;
  absl::btree_map<FencingToken, GrantLease> grants_;
};

// The facts at the moment when a holder was told that its lock is lost.
struct LossFacts {
  FastInstant now;  // on the holder's clock
  bool was_released = false;
  bool has_left = false;    // it was asked to
  bool was_kicked = false;  // the cluster has agreed on that
  bool dissolved = false;   // the node gave up its cluster
  // By the committed table the grant holds its lock.
  bool is_granted = false;
  std::string revoke_reason;  // in the table; empty: it is not revoked
};

// What one process told its callers of their locks: each grant begins with an
// answer and ends with one notice, whose reason is true; in between, HELD and
// SUSPECT alternate.
class CallersBeliefs {
 public:
  struct Held {
    std::string key;
    FencingToken token;
    SessionId session;  // the holder's
    Demand demand;
    std::vector<FencingToken> holding;  // when it asked for the lock
    Belief belief = Belief::kHeld;
    FastInstant until = FastInstant::Never();  // when it was last observed
    std::vector<KeyDemand> also;
    bool is_portable = false;  // then the node's belief protects nothing
    bool was_revoked = false;

    // What it has of that lock; null: nothing.
    const Demand* FindDemand(absl::string_view lock) const;
  };
  using ByRequest = absl::btree_map<RequestId, Held>;

  Complaint ObserveGrant(RequestId request, absl::string_view key,
                         const FencingToken& token, const SessionId& session,
                         const Demand& demand = {},
                         std::vector<FencingToken> holding = {},
                         std::vector<KeyDemand> also = {},
                         bool is_portable = false);
  Complaint ObserveNotice(const NotifyHolder& notice, const LossFacts& facts);
  // At `now` on its clock the node believes until `until`. That may be later
  // than before, but a belief that has ended stays ended, and belief ends with
  // the session. A caller whose belief has ended has been told, or
  // `is_being_told`.
  Complaint ObserveBelief(RequestId request, const FencingToken& token,
                          const SessionId& session, FastInstant until,
                          FastInstant now, bool is_being_told = false);

  bool IsPortable(RequestId request) const {
    const auto found = held_.find(request);
    return found != held_.end() && found->second.is_portable;
  }
  const ByRequest& held() const { return held_; }

 private:
  ByRequest held_;
};

}  // namespace cachalot::sim

#endif  // SIM_CHECKERS_BELIEF_CHECKERS_H_
