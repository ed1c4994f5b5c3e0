#ifndef ENGINE_TYPES_REQUEST_H_
#define ENGINE_TYPES_REQUEST_H_

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/base/boxed.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/demand.h"
#include "engine/types/features.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/lock_event.h"
#include "engine/types/member.h"
#include "engine/types/portable.h"
#include "engine/types/shared_lease.h"

namespace cachalot {

// What a caller asks of its own node, and what it is told.

// Takes `key` for `ttl`, or waits for it in the order of arrival.
struct AcquireRequest {
  std::string key;     // 1..limits::kKeyBytesMax bytes, any bytes
  absl::Duration ttl;  // limits::TtlMin()..limits::TtlMax()
  // How long to wait in the queue; zero: refused at once if it is held. The
  // answer comes no later than this (measured on the node's fast clock).
  absl::Duration wait;
  std::string owner;  // a label of the caller's, shown to others; may be empty
  // Between a client and its agent: the client awaits the notice of a
  // revocation. A node ignores it, and always leaves the release to the holder.
  bool releases_itself = false;
  Demand demand;  // the lock for itself, unless it says otherwise
  // Locks of this node that the caller has, by token, and keeps while it waits;
  // at most limits::kHoldingMax. They are not in its way, so that it can take a
  // lock again, or in another mode. If to wait for it would be a deadlock, the
  // caller is told so at once. If one of them ends, the wait does: kNotHeld.
  std::vector<FencingToken> holding;
  // More locks, to be granted together with `key` or not at all, under one
  // token and one lease; `key` names the grant. No key twice, and
  // limits::kKeysPerClaimMax in all.
  std::vector<KeyDemand> also;
  // If the grant ends without a release by its holder, nobody is granted its
  // locks for so long, except this node for the same `owner`, if that is not
  // empty.
  // [0, limits::DelayMax()]
  absl::Duration delay;
  // The caller keeps the lock between uses, and releases it when another wants
  // it (NotifyHolder::is_wanted). Each use gets one of the
  // limits::kCachedTokensMax tokens after the grant's. Only for one exclusive
  // lock, without `holding` and `delay`.
  bool is_cached = false;
  // Who asks, for LockInfo::client. Cut to limits::kClientBytesMax bytes.
  SharedBytes client;
  // Ignored until every member with a copy of the log supports it, except that
  // a request that resumes a grant gets kNotHeld. Not with `is_cached`.
  Portable portable;
  // The caller promises the lock to another process, and measures that on the
  // slow clock. So when belief expires, this node frees nothing: the caller
  // sends a ReleaseRequest with `needs_custody` when its promises have ended.
  bool is_lent = false;
};

// Extends the lease that `token` names to `ttl` from now. Never shortens it.
struct RenewRequest {
  std::string key;
  FencingToken token;
  absl::Duration ttl;
  // The caller will repeat it until it releases the lock, whatever becomes of
  // its work. So a LeaseHolder may attach the lock to a shared lease.
  bool is_routine = false;
  Boxed<SharedRenewal> shared;  // if the lock is an anchor
};

// Gives up the lock that `token` names. Belief in it ends before the release
// is sent.
struct ReleaseRequest {
  std::string key;
  FencingToken token;
  // Hands the lock to the first waiter whose member or owner has this name,
  // before all others (Release::heir). Answer::token is then the heir's.
  std::string heir;
  // Not the holder's own decision: AcquireRequest::delay applies.
  bool is_lost = false;
  // Portable::holder. A portable grant is released only with it, at any member.
  // Without it, this node only stops following the grant.
  uint64_t holder = 0;
  // The member decides this, not the holder: it has no effect on a portable
  // grant that has moved since, or without `holder`, that has ever moved.
  bool needs_custody = false;
  // In place of `token`, with `holder`: ends the grant or the wait of this
  // Portable::attempt, which the holder has given up.
  uint64_t attempt = 0;
};

// Writes the value of a lock that `token` holds, exclusively or as
// kProtectedWrite. Each later grant comes with the value.
struct SetValueRequest {
  std::string key;  // any of the grant's
  FencingToken token;
  std::string value;  // up to limits::kValueBytesMax bytes; empty: none
  // The value stays when nobody holds the lock or waits for it any more.
  bool stays = false;
  // If not zero, the holder's number of this write, which is the same in each
  // retry. A write has no effect after one with the same or a higher number.
  uint64_t number = 0;
};

// Takes a lock from whoever holds it. Its holder is told, stops believing in
// it and releases it; nobody else is granted it before that. A holder that
// cannot be reached keeps it until its lease or its session ends, and cannot
// renew it. Answered at once with the holder; if several hold the lock, with
// the one who has held it longest.
struct RevokeRequest {
  std::string key;
  // Only this grant; none: all who hold the lock, but of thousands the first
  // Portions::frees_per_entry that have not been told.
  FencingToken token;
  std::string reason;  // told to the holder; 1..limits::kReasonBytesMax bytes
};

// The locks whose values are the last ticks of scheduled jobs.
inline constexpr char kCronPrefix[] = "cron/";
// Begins the key of each election.
inline constexpr char kElectionPrefix[] = "election/";

// The orders other than kByKey show an operator what is stuck. They have one
// page, and omit elections and scheduled jobs, whose standbys wait by design.
enum class ListOrder : uint8_t {
  kByKey,
  // The locks that have waiters, each with its oldest holder. Answer::waiters
  // has the waiter of each lock that has waited longest.
  kLongestWait,
  // Grants, under their first keys. Empty if the request has a prefix, because
  // a search for one would read the whole table.
  kLongestHold,
};

// An order of a later release counts as kByKey.
constexpr ListOrder ToListOrder(uint8_t number) {
  const auto order = static_cast<ListOrder>(number);
  return order <= ListOrder::kLongestHold ? order : ListOrder::kByKey;
}

// Lists locks in the order of their keys. A lock that several hold is listed
// once for each of them, in the order of their tokens. A lock without holder is
// listed once, without a token, if it has waiters, a value or a delay.
struct ListLocksRequest {
  std::string prefix;  // only keys that begin with it
  // To read on: only keys after it, and those holders of `after` itself whose
  // tokens are above `after_token`; none: none of them.
  std::string after;
  FencingToken after_token;
  uint32_t limit = 0;  // at most so many; 0 or above the maximum: the maximum
  ListOrder order = ListOrder::kByKey;
  // For agents. If set, the list has the grants above `after_token` that are
  // attached to this anchor, by token and with all their keys.
  FencingToken anchor;

  friend bool operator==(const ListLocksRequest&,
                         const ListLocksRequest&) = default;
};

// Lists who waits for one lock: the first is served first. The queue may change
// between two pages.
struct ListWaitersRequest {
  std::string key;
  uint32_t skip = 0;   // so many at the head of the queue are left out
  uint32_t limit = 0;  // at most so many; 0 or above the maximum: the maximum

  friend bool operator==(const ListWaitersRequest&,
                         const ListWaitersRequest&) = default;
};

// Reads one lock at one instant: the first page of its holders (as a list has
// them) and of its waiters, its value, and the cursor for a watch.
struct GetRequest {
  std::string key;
  // Reads only the holder with this token, if there is one.
  FencingToken token;
  bool with_events = false;  // also its last events, as far as they are kept

  friend bool operator==(const GetRequest&, const GetRequest&) = default;
};

// Asks for the events from a cursor on, and waits if there is none. kOk without
// events when the wait has ended; kUnavailable when no leader has answered for
// LeaseOptions::request_timeout.
struct WatchRequest {
  std::string key;
  bool is_prefix = false;  // of all locks whose keys begin with `key`
  EventCursor from;
  absl::Duration wait;

  friend bool operator==(const WatchRequest&, const WatchRequest&) = default;
};

// The leader's view of the members and the agreed voters.
struct ListMembersRequest {
  friend bool operator==(const ListMembersRequest&,
                         const ListMembersRequest&) = default;
};

// An order to the leader: another voter is to lead. Answered when one does,
// with the new leader and its term. Callers of the cluster wait for a moment,
// and no lock is lost. To repeat it does nothing more.
struct TransferLeaderRequest {
  // Who is to lead; none: whoever has the most of the log, unless `from` no
  // longer leads.
  NodeId to;
  NodeId from;  // without `to`: who leads now, as ListMembersRequest says

  friend bool operator==(const TransferLeaderRequest&,
                         const TransferLeaderRequest&) = default;
};

// An order to the leader: ends the membership of a process for good. Its vote
// goes at once, by a committed change of voters, and under its id it neither
// votes nor receives the log again, nor renews its session. If it can be
// reached it is told, gives back its locks and leaves (AnnounceStanding). If
// not, its locks are held until its leases end. To repeat it does nothing more.
struct KickRequest {
  NodeId member;

  friend bool operator==(const KickRequest&, const KickRequest&) = default;
};

// Asks the leader to enable the features of the members' release, after which
// no member can be rolled back. Answered when that is committed. kRefused while
// a member runs an older release, or a voter does not answer.
struct FinalizeUpgradeRequest {
  uint32_t features = kAllFeatures;  // that the sender expects; not zero

  friend bool operator==(const FinalizeUpgradeRequest&,
                         const FinalizeUpgradeRequest&) = default;
};

// An order: all tokens that are granted after the answer are above `floor`.
struct RaiseTokensRequest {
  FencingToken floor;  // at most limits::kRaisedTokenMax
};

// An order: the quarantine of a successor cluster ends now. Safe only if every
// holder of the earlier cluster has stopped. Answered when locks are granted.
struct EndQuarantineRequest {};

// Asks the other voters for a sign of life. kOk if this node has no vote, or
// those that answer are a quorum without it; else kRefused. After kOk the
// process is to stop: the node ignores other members for
// LeaseOptions::request_timeout.
struct RollCallRequest {};

using Request =
    std::variant<AcquireRequest, RenewRequest, ReleaseRequest, ListLocksRequest,
                 ListMembersRequest, RevokeRequest, ListWaitersRequest,
                 TransferLeaderRequest, KickRequest, SetValueRequest,
                 GetRequest, WatchRequest, RaiseTokensRequest,
                 EndQuarantineRequest, RollCallRequest, FinalizeUpgradeRequest>;

enum class Outcome : uint8_t {
  kOk,
  // Refused: nothing was changed, and nobody will change it later.
  // A try found the lock held, or wanted by others who came first;
  // Answer::holder says who holds it, or Answer::text why nobody does.
  kHeld,
  kTimedOut,  // the wait ended first; the lock is not held by this caller
  // Renew, release or revoke of what this token does not hold; acquire: what
  // the caller was to hold meanwhile has ended.
  kNotHeld,
  kWithdrawn,  // the caller took the request back
  kInvalid,    // the request breaks a limit; Answer::text says which
  kBusy,       // a limit was reached; Answer::text says which
  // No leader answered in time. Nothing is held: should an AcquireRequest have
  // arrived all the same, it is undone.
  kUnavailable,
  kLeaving,  // this node is leaving or has left
  // Unknown: it may have taken effect, or may still do so.
  kUnknown,
  // Refused, as those above it: an order that the cluster cannot carry out;
  // Answer::text says why.
  kRefused,
  // Refused, too: whoever has the lock waits for what this caller holds.
  // Answer::text says who waits for what.
  kDeadlock,
};

const char* OutcomeName(Outcome outcome);
std::ostream& operator<<(std::ostream& out, Outcome outcome);

// One lock and one who holds it, as the replicated table shows them.
struct LockInfo {
  std::string key;
  FencingToken token;  // none: nobody holds it
  SessionId holder;
  std::string holder_name;  // the member's name
  std::string owner;        // the label given with the request
  // What is left of the leases, by cluster time when the table was read.
  // Negative: over, and about to be expired. The holder renews the lock's own
  // lease. The holder's node renews the session's, which all its locks share,
  // as long as it lives and reaches the leader. The lock is free when the first
  // of the two ends.
  absl::Duration remaining;  // min(lease_remaining, session_remaining)
  absl::Duration lease_remaining;
  absl::Duration session_remaining;
  uint32_t waiters = 0;
  // Why it was revoked, if its holder has not released it yet. Empty: it was
  // not revoked.
  std::string revoke_reason;
  Demand demand;           // with which it holds the lock
  bool is_cached = false;  // AcquireRequest::is_cached
  // In lists and of GetRequest.
  bool has_value = false;
  bool value_stays = false;
  absl::Duration delay_remaining;  // AcquireRequest::delay; zero: none
  // Of GetRequest: a key for which the holder waits while it keeps this one.
  std::string waits_for;
  // The user, host and process that acquired the lock, or the certificate, and
  // how long ago it was granted. Empty and zero in refusals, and for locks that
  // were granted without kFeatureFairClaims.
  std::string client;
  absl::Duration held_for;
  // The ttl with which a portable grant was acquired; zero for other grants. A
  // portable grant shows its own lease as `session_remaining`, too.
  absl::Duration portable_ttl;

  friend bool operator==(const LockInfo&, const LockInfo&) = default;
};

// One who waits for a lock.
struct WaiterInfo {
  SessionId session;
  std::string name;   // the member's
  std::string owner;  // the label given with the request
  Demand demand;
  // Of GetRequest: another key of the same request that cannot be granted yet.
  std::string waits_for;
  // As LockInfo::client and LockInfo::held_for.
  std::string client;
  absl::Duration waited;

  friend bool operator==(const WaiterInfo&, const WaiterInfo&) = default;
};

struct Answer {
  Outcome outcome = Outcome::kUnknown;
  FencingToken token;  // of a grant; of the holder with kHeld
  // Of a grant or a renewal: until when the lock's own lease may be believed in
  // (AnnounceSession has the other limit). On this node's fast clock.
  FastInstant lease_end;
  // With kHeld and kDeadlock: who holds the lock. With kTimedOut, if known: who
  // held it when the leader was last asked, shortly before the wait ended. Of
  // RevokeRequest: the holder from whom it was taken. Of ListWaitersRequest:
  // the holder; nothing if the lock is free.
  std::optional<LockInfo> holder;
  std::vector<LockInfo> locks;      // of ListLocksRequest, GetRequest
  std::vector<WaiterInfo> waiters;  // of ListWaitersRequest, GetRequest
  bool more = false;                // locks, waiters: more come after the last
  // Of ListMembersRequest. Of TransferLeaderRequest: the new leader. Of
  // KickRequest: the member, if the leader knows it.
  std::vector<MemberInfo> members;
  std::string text;  // what was wrong, for a person; may be empty
  Term term;         // of TransferLeaderRequest: the new leader's
  // Of KickRequest: for how long the member, which did not answer, may hold its
  // locks yet. Zero: it holds none. A change of leader may prolong a session
  // once, as ever (BeginTerm).
  absl::Duration remaining;
  // Of a grant: the value of each of its keys, in their order; empty if none
  // has a value. The same of GetRequest.
  std::vector<std::string> values;
  LockEvents news;           // of WatchRequest and GetRequest
  bool is_portable = false;  // of a grant
  // Of RenewRequest::shared. Null if the first answer was lost, or the renewal
  // was overtaken.
  Boxed<SharedReport> shared;
  // Of GetRequest: the wall clocks of the leader and of the voters that it has
  // heard, when it answered, in nanoseconds since 1970. Empty if the leader or
  // the agent runs 0.13.0 or earlier.
  std::vector<int64_t> voter_clocks;
};

// How much of one limit (engine/types/limits.h) is used.
struct LimitUse {
  std::string name;  // "locks", "value_bytes"
  uint64_t used = 0;
  uint64_t max = 0;

  friend bool operator==(const LimitUse&, const LimitUse&) = default;
};

// How sure this node is of a lock it was granted (engine/client/README.md).
enum class Belief : uint8_t {
  kHeld,     // nobody else can hold it, but those with whom it is shared
  kSuspect,  // still ours, but the lease is running out: start nothing new
  kLost,     // final for this grant
};

const char* BeliefName(Belief belief);
std::ostream& operator<<(std::ostream& out, Belief belief);

enum class LossReason : uint8_t {
  kNone,
  kReleased,  // by its holder
  kExpired,   // the lease ran out on this node's clock
  // The cluster has ended the grant, so another may hold the lock; or an
  // administrator took it: NotifyHolder::text is then the reason that was
  // given.
  kRevoked,
  kWithdrawn,  // granted after its caller had gone
  kLeft,       // this node left the cluster
  kDissolved,  // this node gave up its cluster for another one
  kClosed,     // this process closed its node without leaving
  kKicked,     // an administrator ended this node's membership
  // Its holder has moved a portable grant to another member, or released it
  // there. Only the member's own log has this reason.
  kMoved,
};

const char* LossReasonName(LossReason reason);
std::ostream& operator<<(std::ostream& out, LossReason reason);

}  // namespace cachalot

#endif  // ENGINE_TYPES_REQUEST_H_
