#ifndef ENGINE_AGENT_CUSTODY_H_
#define ENGINE_AGENT_CUSTODY_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/agent/grant_terms.h"
#include "engine/agent/shares.h"
#include "engine/base/chunked_map.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/options.h"
#include "engine/types/request.h"

namespace cachalot {

// One grant that this agent has for a client.
struct Custody {
  // CustodyTable changes the state, always to a later one.
  enum class State : uint8_t {
    // No client has learnt of the grant. It is undone at `release_at`.
    kUnclaimed,
    // It is promised on request, and may be renewed at `renew_at`.
    kHeld,
    // The holder must release it, and is promised nothing beyond `end_by`.
    // Unless it is portable, it is released at `release_at`.
    kRevoked,
    // The same, and its local lease validity has ended.
    kExpired,
  };

  // Who watches its lease (README.md, A8). Only the node can renew it alone,
  // write its value, or keep it while its holder waits.
  enum class Place : uint8_t {
    kNode,
    kAttached,  // it lasts as long as the shared lease `lease`
    // It is on its way to a shared lease or from one, and ends at `expire_at`.
    kDetached,
  };

  // Of the acquire or move. Unless the node has the grant: of the move that
  // takes it back, or none.
  RequestId request;
  std::string key;
  std::string owner;
  FencingToken token;
  GrantTerms terms;
  State state = State::kUnclaimed;
  Place place = Place::kNode;
  bool is_counted_lost = false;  // in GrantKeeper::locks_lost()
  bool is_refreshing = false;    // a RefreshCall is open
  // The agent has moved it here after `bound_to` had ended, so that program may
  // not have been its last holder.
  bool is_reclaimed = false;
  // The embedder has made progress since the last renewal by the member.
  bool has_progress = false;
  uint64_t lease = 0;     // its AgentLease, if it is attached or an anchor
  ConnectionId named_by;  // the last connection that has renewed it
  ConnectionId bound_to;  // may be none; an attached grant follows its anchor
  // Of a grant that is not portable, for a retry of its acquire.
  std::vector<std::string> values;

  FastInstant lease_end;
  // Precedes the entry of the last acquire or renewal that has succeeded.
  FastInstant confirmed_at;
  FastInstant promised_end;    // the latest that a client was told
  SlowInstant promised_until;  // no client counts on the lock after this

  // From kRevoked on: why the holder must release it.
  LossReason revocation = LossReason::kNone;
  std::string revocation_text;
  FastInstant end_by = FastInstant::Never();

  FastInstant renew_at = FastInstant::Never();
  // No renewal by the member reaches beyond this: GrantTerms::max_hold, or one
  // lease after the holder's last sign of life.
  FastInstant renew_until = FastInstant::Never();
  SlowInstant release_at = SlowInstant::Never();
  // The end of a lease that the node does not watch: that of a detached grant,
  // or an anchor's shared lease.
  FastInstant expire_at = FastInstant::Never();

  bool is_portable() const { return terms.is_portable(); }
  bool is_at_node() const { return place == Place::kNode; }
  bool is_attached() const { return place == Place::kAttached; }
  bool is_embedded() const { return terms.client.is_embedder; }
  bool is_unclaimed() const { return state == State::kUnclaimed; }
  bool is_revoked() const { return state >= State::kRevoked; }
};

// The share that its keys count against.
inline Resource ResourceOfGrant(const Custody& custody) {
  return custody.is_at_node() ? Resource::kLocks : Resource::kAttached;
}

// The grants that an agent has for its clients, and what it may promise for
// them (README.md, A1 to A3). Only this class changes the state, place or
// binding of a grant. Between steps, each timer of a grant is in its index, and
// a detached grant has an `expire_at`. Pointers are valid until the next Add()
// or Take().
class CustodyTable {
 public:
  explicit CustodyTable(const LeaseOptions& options);

  void OnSession(const AnnounceSession& session);
  // The options, within the limit of the present session.
  const LeaseOptions& lease() const { return lease_; }

  // REQUIRES: no grant has its token.
  Custody& Add(Custody&& custody);
  Custody Take(FencingToken token);

  // REQUIRES: kUnclaimed or kHeld, for these two.
  void Claim(Custody& custody);
  // Nothing beyond `end_by` is promised from now on.
  void Revoke(Custody& custody, LossReason reason, const std::string& text,
              FastInstant end_by);
  // REQUIRES: it is not portable.
  void Expire(FastInstant now, Custody& custody);
  // Moves its keys to the share of that place. A detached grant is timed here,
  // by its `lease_end`.
  void Place(Custody& custody, Custody::Place place, Shares& shares);
  // For AgentCore::Bind(), which also tells the connections.
  static void Rebind(Custody& custody, ConnectionId id) {
    custody.bound_to = id;
    custody.is_reclaimed = false;
  }

  // Null if there is none.
  Custody* Find(FencingToken token) { return grants_.Find(token); }
  const Custody* Find(FencingToken token) const { return grants_.Find(token); }
  // The grants of `key` that have an owner, oldest first; not the embedder's.
  std::vector<const Custody*> FindOwned(absl::string_view key) const;
  // Only grants that are not portable: the lock table finds the others.
  Custody* FindAttempt(uint64_t holder, uint64_t attempt);
  std::vector<FencingToken> ListTokens() const;
  size_t size() const { return grants_.size(); }

  // The latest end that a promise may have, by what is known now.
  FastInstant PromisableEnd(const Custody& custody) const {
    return std::min(ValidUntil(custody), custody.end_by);
  }
  // Promises what can be promised now, and returns that.
  absl::Duration Promise(const Now& now, Custody& custody);
  // Takes note that another agent may have promised the grant.
  void AllowForOtherPromises(const Now& now, Custody& custody) const;
  // How long ago the grant was confirmed; zero if a renewal would not lengthen
  // its promise, and infinite if the node does not have it.
  absl::Duration Staleness(FastInstant now, const Custody& custody) const;
  absl::Duration promise_max() const {
    return std::max(lease_.promise_max, lease_.session_ttl);
  }
  // The longest promise of any agent.
  absl::Duration validity_max() const { return validity_max_; }
  FastInstant session_end() const { return session_end_; }
  // When all promises for grants that end with the session have ended.
  SlowInstant session_promised_until() const { return session_promised_until_; }

  // These two do nothing unless the member is to renew the grant. The renewal
  // is due when between a quarter and a third of the lease has passed, which
  // leaves time for several tries; a retry after a twelfth.
  void ScheduleRenewal(Custody& custody, FastInstant lease_start);
  void RetryRenewal(Custody& custody, FastInstant now);

  // Never() cancels the timer.
  void RenewAt(Custody& custody, FastInstant at);
  void ReleaseAt(Custody& custody, SlowInstant at);
  void ExpireAt(Custody& custody, FastInstant at);
  // Null if none is due. Cancels its timer.
  Custody* TakeExpired(FastInstant now);
  bool HasExpired(FastInstant now) const {
    return !expiries_.empty() && expiries_.begin()->first <= now;
  }
  Custody* TakeRenewalDue(FastInstant now);
  Custody* TakeReleaseDue(SlowInstant now);
  Deadline NextDeadline() const;

  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void UseLimit(absl::Duration validity_max);
  FastInstant ValidUntil(const Custody& custody) const;
  // A time on the holder's clock, as this agent's slow clock may measure it.
  absl::Duration Stretch(absl::Duration time) const;

  LeaseOptions options_;
  LeaseOptions lease_;
  absl::Duration validity_max_;
  // BeliefSpan() of promise_max() and of LeaseOptions::promise_max.
  absl::Duration longest_span_;
  absl::Duration own_span_;
  FastInstant session_end_;
  SlowInstant session_promised_until_;

  ChunkedMap<FencingToken, Custody> grants_;
  // By the checksum of the key.
  absl::btree_set<std::pair<uint64_t, FencingToken>> owned_;
  absl::btree_map<std::pair<uint64_t, uint64_t>, FencingToken> attempts_;
  absl::btree_set<std::pair<FastInstant, FencingToken>> renewals_;
  absl::btree_set<std::pair<SlowInstant, FencingToken>> releases_;
  absl::btree_set<std::pair<FastInstant, FencingToken>> expiries_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_CUSTODY_H_
