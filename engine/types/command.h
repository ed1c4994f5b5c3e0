#ifndef ENGINE_TYPES_COMMAND_H_
#define ENGINE_TYPES_COMMAND_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "engine/base/shared_bytes.h"
#include "engine/types/address.h"
#include "engine/types/cluster_time.h"
#include "engine/types/demand.h"
#include "engine/types/features.h"
#include "engine/types/ids.h"
#include "engine/types/kept_values.h"
#include "engine/types/limits.h"
#include "engine/types/portable.h"
#include "engine/types/request.h"

namespace cachalot {

// Commands to the replicated lock table. Whether one takes effect depends on
// the table alone, and so on the order of the log; never on who proposed it or
// how often it was proposed.

// Idempotent: an open session stays as it is.
struct OpenSession {
  SessionId session;
  absl::Duration ttl;
  std::string name;  // the member's, for people
  // At least the highest token that the opener has seen in any cluster: tokens
  // granted from here on are above it.
  FencingToken token_floor;
  // An administrator says that no holder of an earlier cluster is left.
  bool ends_quarantine = false;

  friend bool operator==(const OpenSession&, const OpenSession&) = default;
};

// Effective if `renewal` is above the session's last.
struct KeepAlive {
  SessionId session;
  uint64_t renewal = 0;
  Sequence first_outstanding;  // see Acquire

  friend bool operator==(const KeepAlive&, const KeepAlive&) = default;
};

// Releases all that the session owns, except portable grants.
struct CloseSession {
  SessionId session;

  friend bool operator==(const CloseSession&, const CloseSession&) = default;
};

// Takes the lock, or queues for it if `waits`.
struct Acquire {
  SessionId session;
  Sequence sequence;
  // The session's first request whose outcome it does not know. Requests below
  // it are not sent again, except an Acquire that the session knows to wait. So
  // the table may forget what it answered them.
  Sequence first_outstanding;
  std::string key;
  absl::Duration ttl;
  bool waits = false;
  std::string owner;
  Demand demand;
  // Grants of this session that the caller has and keeps while it waits,
  // rising; at most limits::kHoldingMax. In which way it has this lock already
  // is not in its way, and a ring of those who wait for each other is found. If
  // one of them ends, the wait does.
  std::vector<FencingToken> holding;
  // As in AcquireRequest.
  std::vector<KeyDemand> also;
  uint16_t delay_ms = 0;
  bool is_cached = false;
  // The leader sets this. Entries from before kFeatureFairClaims lack it and
  // `client`.
  bool is_fair = false;
  SharedBytes client;
  Portable portable;
  // How long the holder of a portable grant may believe in it without the
  // cluster. The leader raises Configuration::session_ttl_max to it first.
  absl::Duration promise;
  // The leader sets this on a portable request. A retry then takes the place of
  // its earlier copy in the queue, and is refused if it names another owner.
  bool keeps_place = false;
  // The leader sets this on a request for permits. It then shares a semaphore
  // with claims that state another size, and its own size decides for it.
  bool is_resizable = false;

  friend bool operator==(const Acquire&, const Acquire&) = default;
};

// Effective if `token` holds `key` for this session. Never shortens a lease.
struct Renew {
  SessionId session;
  Sequence sequence;
  Sequence first_outstanding;
  std::string key;
  FencingToken token;
  absl::Duration ttl;
  absl::Duration promise;  // as in Acquire
  Boxed<SharedRenewal> shared;

  friend bool operator==(const Renew&, const Renew&) = default;
};

// Effective if `token` holds `key` for this session.
struct Release {
  SessionId session;
  Sequence sequence;
  Sequence first_outstanding;
  std::string key;
  FencingToken token;
  // Who is granted `key` next, out of turn: the first among the first
  // limits::kListWaitersMax waiters whose member or owner has this name, who
  // waits for this key alone, and whom the lock admits. Empty, or nobody: the
  // queue is served as usual.
  std::string heir;
  bool is_lost = false;  // the delay of the grant begins
  // A portable grant ends by a Release of any session that has its
  // Portable::holder here. Without one, it ends only if it has never moved and
  // `is_lost` is false, which says that no caller has been told of it.
  uint64_t holder = 0;
  // Effective only if this session has had custody of the grant since before
  // this request.
  bool needs_custody = false;
  // In place of `token`: ends the grant or the wait of this Portable::attempt.
  uint64_t attempt = 0;

  friend bool operator==(const Release&, const Release&) = default;
};

// Effective if `token` holds `key` for this session in a mode that keeps other
// writers out, and no later request of that grant has written the value.
struct SetValue {
  SessionId session;
  Sequence sequence;
  Sequence first_outstanding;
  std::string key;
  FencingToken token;
  SharedBytes value;
  bool stays = false;
  uint64_t number = 0;  // SetValueRequest::number
  // `number` is compared only with those of the same Portable::holder. The
  // leader sets this on a numbered write.
  bool is_per_holder = false;
  // The leader sets this. The value then stays if the former one did.
  bool keeps_staying = false;

  friend bool operator==(const SetValue&, const SetValue&) = default;
};

// Takes back the Acquire numbered `acquire`: it leaves the queue if it waits,
// its lock is released if it was granted and has never moved, and it is never
// granted if it has not arrived yet.
struct Withdraw {
  SessionId session;
  Sequence sequence;
  Sequence first_outstanding;
  std::string key;  // the Acquire's
  Sequence acquire;
  // If set, the Acquire was portable and belongs to this earlier session of the
  // same node.
  uint64_t former_session = 0;

  friend bool operator==(const Withdraw&, const Withdraw&) = default;
};

// Conditional, so that duplicates, delays and former leaders do no harm. Each
// part takes effect if the entry's cluster time has reached the deadline and,
// of a session, the last renewal is still `renewal`; of a lock, the grant is
// still `token`.
struct Expire {
  struct OfSession {
    SessionId session;
    uint64_t renewal = 0;

    friend bool operator==(const OfSession&, const OfSession&) = default;
  };
  struct OfLock {
    std::string key;
    // None: end its delay if that is due, and go on granting the lock to those
    // who wait (see BeginTerm::frees_per_entry).
    FencingToken token;

    friend bool operator==(const OfLock&, const OfLock&) = default;
  };
  std::vector<OfSession> sessions;
  std::vector<OfLock> locks;

  bool empty() const { return sessions.empty() && locks.empty(); }
  friend bool operator==(const Expire&, const Expire&) = default;
};

// The first command of each term. Sessions that have had no grace since their
// last renewal get `grace` from here: their keep-alives may have been lost with
// the former leader. Locks' own deadlines are not touched.
struct BeginTerm {
  absl::Duration grace;
  // Where the tokens of the leader's cluster begin: all are above it.
  FencingToken token_base;
  // In the first command of the first term: for how long no session may open,
  // because holders of an earlier cluster may still believe in their locks. In
  // later terms it has no effect. [0, limits::TtlMax()]
  absl::Duration quarantine;
  // From here on: how many locks one entry frees because sessions have ended,
  // and grants to more than one of those who wait for the same.
  // [1, limits::kFreesPerEntryMax]
  uint32_t frees_per_entry = limits::kFreesPerEntryMax;
  // And how many bytes all locks may take (Locks::bytes()).
  // [1, limits::kLockBytesMax]
  uint32_t lock_bytes_max = limits::kLockBytesMax;

  friend bool operator==(const BeginTerm&, const BeginTerm&) = default;
};

// An administrator takes the lock from whoever holds it, whose grant is `token`
// if that is given. Nobody is granted it by this: see LockTable.
struct Revoke {
  SessionId session;  // the administrator's
  Sequence sequence;
  Sequence first_outstanding;
  std::string key;
  FencingToken token;  // none: whatever grant holds it
  std::string reason;
  // If set, the lease of a portable grant ends no later than this after the
  // entry. The leader sets it to a time that no promise outlasts.
  absl::Duration ends_within;

  friend bool operator==(const Revoke&, const Revoke&) = default;
};

// Lets another cluster, which this one has met, end for it
// (engine/birth/README.md, B11).
struct WelcomeCluster {
  // Above every number with which that cluster has welcomed others.
  // [1, limits::kWelcomeMax]
  uint64_t number = 0;
  // Tokens granted from here on are above it: that cluster's are not.
  FencingToken token_floor;

  friend bool operator==(const WelcomeCluster&,
                         const WelcomeCluster&) = default;
};

// Ends this cluster for another one. Effective if `number` is above every
// number with which this cluster has welcomed others. From then on nothing has
// an effect.
struct EndCluster {
  ClusterId successor;
  uint64_t number = 0;  // with which `successor` welcomes this cluster
  Address address;      // where a member of `successor` listens

  friend bool operator==(const EndCluster&, const EndCluster&) = default;
};

// Writes a part of the values of an earlier cluster. A cluster takes them from
// one source, each once and in order: the command is effective if `first` is
// the number of values that the table has taken from `source`.
struct RestoreValues {
  SessionId session;    // names the sender's node; need not be open
  uint64_t source = 0;  // not zero
  uint32_t first = 0;
  uint32_t total = 0;  // of the source
  KeptValues values;
  // No effect once the table has opened, because a client may have erased one
  // of the values by then.
  bool needs_quarantine = false;

  friend bool operator==(const RestoreValues&, const RestoreValues&) = default;
};

using LockCommand =
    std::variant<OpenSession, KeepAlive, CloseSession, Acquire, Renew, Release,
                 Withdraw, Expire, BeginTerm, Revoke, WelcomeCluster,
                 EndCluster, SetValue, RestoreValues>;

// The limit (engine/types/limits.h) for which a request was told kBusy.
enum class Limit : uint8_t {
  kNone,
  kSessions,
  kSessionsPerNode,
  kLocks,
  kLocksPerSession,
  kWaitersPerLock,
  kWaitersPerSession,
  kRequestsPerSession,
  kLockBytes,
  kValues,
  kValueBytes,
};

// What the leader tells a session's node: the result of one of its commands, or
// what happened to one of its locks.
struct Reply {
  enum class Kind : uint8_t {
    kOpened,       // OpenSession
    kKept,         // KeepAlive; `renewal` says which
    kClosed,       // CloseSession
    kAnswered,     // the request `sequence` is decided: `outcome`
    kQueued,       // the Acquire `sequence` waits
    kSessionGone,  // there is no such session (any more)
    kRevoked,      // `token` of `key` was taken from the session
    kMustRelease,  // `token` of `key` is revoked, because of `text`: to be
                   // released by the session
    kQuarantined,  // no session may open yet; `session_remaining`: for how long
    kWanted,       // another wants `key`, which `token` holds as a cached lock;
                   // or it is an anchor, and an attached grant is revoked
  };
  Kind kind = Kind::kAnswered;
  SessionId session;
  Sequence sequence;
  uint64_t renewal = 0;
  Outcome outcome = Outcome::kOk;
  // The grant; with a holder, the holder's; with kOpened, kKept and
  // kQuarantined, the last of the whole table.
  FencingToken token;
  // The log entry that caused this reply.
  LogIndex index;
  // Of an Acquire that was granted: the entry that granted it, also where the
  // answer is repeated. A send that was answered at a lower index came before
  // the grant.
  LogIndex granted_at;
  std::string key;  // with kRevoked, kMustRelease and kWanted
  // With kHeld, kDeadlock, kQueued, and of a Revoke: who holds the lock, and
  // what is left of the two leases. With kInvalid too, if that is because the
  // holder has it with another number of permits. With kQuarantined, what is
  // left of the quarantine. If nobody holds the lock, `lease_remaining` is what
  // is left of its delay.
  absl::Duration lease_remaining;
  absl::Duration session_remaining;
  // With kRevoked and kMustRelease for a grant on a shared lease: that lease.
  // `session` is then its keeper.
  SessionId holder;
  std::string holder_name;
  std::string owner;           // also with the first answer to a move
  Limit limit = Limit::kNone;  // with kBusy
  std::string text;            // with kMustRelease and kDeadlock
  Demand demand;               // of the holder, if one is shown
  bool is_cached = false;      // the same
  // Which key of the Acquire is shown: 0 is `key`, 1 the first of `also`.
  uint8_t part = 0;
  std::vector<SharedBytes> values;  // with a grant: as Answer::values
  // With kOpened and kKept: the committed Configuration::features. The leader
  // adds them to the reply of the table.
  uint32_t features = 0;
  absl::Duration validity_max;  // the same, of Configuration::validity_max
  Boxed<SharedReport> shared;   // with the first answer to a Renew::shared

  friend bool operator==(const Reply&, const Reply&) = default;
};

// "opened", "must release". For people.
const char* ReplyKindName(Reply::Kind kind);

}  // namespace cachalot

#endif  // ENGINE_TYPES_COMMAND_H_
