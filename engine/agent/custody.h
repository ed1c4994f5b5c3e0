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
#include "engine/base/chunked_map.h"
#include "engine/base/strong_id.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/options.h"
#include "engine/types/request.h"

namespace cachalot {

using ConnectionId = StrongId<struct ConnectionKind>;

// Who is at the other end of a connection, as the driver has established it.
// The numbers are only compared.
struct ClientIdentity {
  uint64_t principal = 0;  // the user, or the name in the certificate
  uint64_t process = 0;    // zero: unknown
  uint64_t machine = 0;    // zero: this one
  uint64_t caller = 0;     // whose share it uses: a process or a certificate

  bool is_remote() const { return machine != 0; }
};

// What a client has asked for besides the lock.
struct CustodyTerms {
  ClientIdentity client;
  absl::Duration ttl;
  uint64_t secret = 0;
  uint64_t holder = 0;   // Portable::holder; zero unless it asked for that
  uint64_t attempt = 0;  // zero unless it has sent an idempotency key
  uint8_t keys = 1;
  bool binds = false;  // LocalRequest::release_on_disconnect
  bool keep_renewed = false;
  // The client hears of a revocation, and may use the lock until then.
  bool is_told = false;
};

// One grant that this agent has for a client.
struct Custody {
  RequestId request;  // that the node has granted
  std::string key;
  std::string owner;
  FencingToken token;
  CustodyTerms terms;
  bool is_portable = false;
  bool is_refreshing = false;
  bool is_unclaimed = false;  // its client was gone when it was granted
  bool has_expired = false;   // for the node; a promise may yet run
  bool is_awaited = false;    // the member leaves when it has ended
  ConnectionId named_by;      // the last connection that has renewed it
  ConnectionId bound_to;  // none: it lasts until its release or its lease's end
  // Of a grant that is not portable, for a retry of its acquire.
  std::vector<std::string> values;

  FastInstant lease_end;
  // Precedes the entry of the last acquire or renewal that has succeeded.
  FastInstant confirmed_at;
  FastInstant promised_end;    // the latest that a client was told
  SlowInstant promised_until;  // no client counts on the lock after this

  // Why the holder must release it; kNone: it need not.
  LossReason revocation = LossReason::kNone;
  std::string revocation_text;
  FastInstant end_by = FastInstant::Never();  // of a revoked grant

  FastInstant renew_at = FastInstant::Never();
  SlowInstant release_at = SlowInstant::Never();

  bool is_revoked() const { return revocation != LossReason::kNone; }
};

// The grants that an agent has for its clients, and what it may promise for
// them (README.md, A1 to A3). Pointers are valid until the next Add() or
// Take().
class CustodyTable {
 public:
  explicit CustodyTable(const LeaseOptions& options);

  void OnSession(const AnnounceSession& session);
  // The options, within the limit of the present session.
  const LeaseOptions& lease() const { return lease_; }

  // REQUIRES: no grant has its token.
  Custody& Add(Custody&& custody);
  Custody Take(FencingToken token);

  // Null if there is none.
  Custody* Find(FencingToken token) { return grants_.Find(token); }
  const Custody* Find(FencingToken token) const { return grants_.Find(token); }
  // The grants of `key` that have an owner, oldest first.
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
  // its promise.
  absl::Duration Staleness(FastInstant now, const Custody& custody) const;
  absl::Duration promise_max() const {
    return std::max(lease_.promise_max, lease_.session_ttl);
  }
  // When all promises for grants that end with the session have ended.
  SlowInstant session_promised_until() const { return session_promised_until_; }

  // Never() cancels the timer.
  void RenewAt(Custody& custody, FastInstant at);
  void ReleaseAt(Custody& custody, SlowInstant at);
  // Null if none is due. Cancels its timer.
  Custody* TakeRenewalDue(FastInstant now);
  Custody* TakeReleaseDue(SlowInstant now);
  Deadline NextDeadline() const;

 private:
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
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_CUSTODY_H_
