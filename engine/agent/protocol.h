#ifndef ENGINE_AGENT_PROTOCOL_H_
#define ENGINE_AGENT_PROTOCOL_H_

// What a client and an agent say to each other. tests/conformance/contract.md
// has the rules, and io/local the encodings.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/agent/client_request.h"
#include "engine/base/boxed.h"
#include "engine/types/ids.h"
#include "engine/types/lock_event.h"
#include "engine/types/request.h"

namespace cachalot {

enum class LocalOperation : uint8_t {
  kAcquire,
  kRenew,
  kRelease,
  kWithdraw,
  kListLocks,
  kListMembers,
  kStatus,
  kLeave,
  // Of a lock that was taken at this agent's local socket, named by its key and
  // token; kNotHeld if it is lost.
  kKeep,       // of this connection: it is not released when that ends
  kCheck,      // for how long it may be believed in: LocalReply::belief
  kAwaitLoss,  // answered with kNotHeld when it is lost: LocalReply::loss
  kRevoke,
  kListWaiters,
  // Of a lock that was taken with `releases_itself`. Answered with
  // kOk when the program must release it: LocalReply::loss says why, and
  // `belief` for how long it has the lock yet. With kNotHeld when it is lost.
  kAwaitRevocation,
  // For administrators. The first two: io/service/administration.h.
  kTransferLeader,
  kKick,
  kStop,      // LockService::StopWithoutLeaving()
  kRecover,   // EngineDriver::Recover(); Answer::text is its plan
  kSetValue,  // names its lock as kRenew does
  kGet,
  kVerify,
  kWatch,  // can be withdrawn as kAcquire can
  // The schema has two variants of other operations before these.
  kRaiseTokens = kWatch + 3,  // above `token`
  kEndQuarantine,
  // A part of a backup file, from byte `skip` on: LocalReply::backup and
  // Answer::more. With `skip` zero, the agent makes the backup, which has its
  // own copy of the values if `is_local`, and else none.
  kBackup,
  // The rest need kAgentProtocolVersion 1.
  // A portable kRenew of each of LocalRequest::leases, or a kCheck of those
  // without a ttl. AgentReply::leases has the results in the same order.
  kRenewMany,
  // Answered when there is news of the caller's locks, or after its wait:
  // AgentReply::leases. The locks are those that were acquired or renewed with
  // this `secret`, or without one on this connection.
  kAwaitNotices,
  kFinalizeUpgrade,
  // A portable kRenew of an anchor with LocalRequest::shared. Needs
  // Greeting::scopes. AgentReply::leases has the locks that are missing, as
  // notices, and `belief` holds for all others. If that is zero, only the
  // detachments have taken effect.
  kRenewShared,
  // EngineDriver::Dissolve(), with `member` and `is_forced`. Needs an agent
  // whose status counts other clusters.
  kDissolve,
  // EngineDriver::Init().
  kInit,
};

// Greeting::version of this release.
inline constexpr uint32_t kAgentProtocolVersion = 1;

inline constexpr size_t kLeasesPerRequestMax = 256;
inline constexpr size_t kReportsPerReplyMax =
    SharedReport::kMissingMax + SharedRenewal::kAttachMax;
inline constexpr size_t kScopesMax = 16;
inline constexpr size_t kScopeBytesMax = 256;

// A ClientRequest with the fields of the released formats, for their codecs.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): ordered by subject
struct LocalRequest {
  // Chosen by the program, for its reply. Not used twice at a time on one
  // connection; one that is gets kInvalid.
  uint64_t id = 0;
  LocalOperation operation = LocalOperation::kStatus;

  // kAcquire passes it to the engine, with `client` set by the agent. With
  // `releases_itself`, the program awaits kAwaitRevocation. Other operations
  // use its key, kRenew its ttl, and kWatch its wait. Without a token, kRenew,
  // kRelease and kSetValue name the lock by the owner under which it was taken
  // through this agent.
  AcquireRequest lock;
  // Of kRevoke: only this grant; none: whoever holds the lock.
  FencingToken token;
  std::string reason;  // kRevoke
  // kAcquire: binds the lock to this connection's program. It is released when
  // the program is proven dead, or when the connection has ended and so has the
  // last promise. Otherwise it lasts until it is released, or its lease ends.
  bool release_on_disconnect = false;
  // kAcquire, with release_on_disconnect: the agent renews the lease until one
  // ttl after the last kRenew, kCheck, kAwaitLoss or kAwaitRevocation that
  // names the token; with a lifeline or a local connection that is no proxy's,
  // until the program ends. Before the first of these the program may not have
  // read that it has the lock: if it is stopped, the lease ends.
  bool keep_renewed = false;
  std::string value;         // kSetValue
  bool stays = false;        // kSetValue
  bool with_events = false;  // kGet
  bool is_prefix = false;    // kWatch: the key is
  EventCursor from;          // kWatch

  uint64_t withdrawn = 0;  // kWithdraw: the kAcquire of this connection
  ListLocksRequest list;   // kListLocks: one page; `limit` of kListWaiters too
  uint32_t skip = 0;       // kListWaiters: so many at the head of the queue
  // kListLocks, kListMembers, kGet: as this node has it, perhaps out of date,
  // instead of what the leader has.
  bool is_local = false;
  // kTransferLeader, kKick: a name or an id. kRelease: the heir, if any.
  std::string member;
  // Set by DecodeLocalRequest(): why the request cannot be carried out, though
  // it is well-formed.
  std::string refusal;
  // kStop, kLeave: also if the majority is lost with it. kRecover: does it, and
  // not only says what it would do.
  bool is_forced = false;
  // kAcquire: if it is not zero, a kRelease is refused unless it has the same.
  // Tokens and owners cannot serve for that, because every list shows them.
  uint64_t secret = 0;
  // kAcquire: asks for a lock that outlives this agent (tools/docs/leases.md).
  // Other operations: the lock may have been taken at another agent, by the
  // same caller with the same `secret`. kRenew then moves it here, and takes
  // `release_on_disconnect` and `keep_renewed` as kAcquire does; its ttl may be
  // zero, for that of the grant. kRelease works at any agent. The rest answer
  // kUnavailable until the lock has moved.
  bool is_portable = false;
  // A portable kAcquire that repeats the text of an earlier one, while that one
  // waits or holds the lock, replaces it or gets its grant. A portable
  // kRelease without a token gives that acquire up; it repeats its keys and
  // demands.
  std::string idempotency_key;
  bool is_lost = false;  // kRelease: ReleaseRequest::is_lost
  // kSetValue: SetValueRequest::number. Only if AgentReply::orders_writes.
  uint64_t write_number = 0;
  std::vector<LeaseRequest> leases;  // kRenewMany
  bool is_greeting = false;          // kStatus: AgentReply::greeting is enough
  // A greeting: the program has passed a descriptor with it that hangs up when
  // the program has ended. If none arrives, the connection is a proxy's.
  bool has_lifeline = false;
  // kAcquire with a `secret` and an idempotency key: the reply only says that
  // the request was taken (AgentReply::is_queued), and a notice tells its
  // outcome. The program fetches a grant by repeating the request without this.
  // For HTTP.
  bool in_background = false;
  // With a `secret`: Greeting::caller of the agent that the program used first,
  // if that differs at this one.
  std::string first_caller;
  // A portable kRenew: if not zero, the lock passes from `secret` to this one,
  // in one operation of the cluster. For HTTP.
  uint64_t new_secret = 0;
  Boxed<SharedRenewal> shared;  // kRenewShared
};

// Drops the fields that the operation does not use. `refusal` and
// `has_lifeline` are left to the connection.
ClientRequest ToClientRequest(LocalRequest&& request);
LocalRequest ToLocalRequest(ClientRequest&& request);

// What a client needs to choose an agent.
struct Greeting {
  uint32_t version = 0;
  NodeId member;
  std::string member_name;
  ClusterId cluster;  // none: the agent has not joined one
  std::string cluster_name;
  bool has_leader = false;
  bool has_session = false;  // false too while the agent leaves
  std::string caller;        // the name under which the agent knows the client
  std::string outage;        // if the quorum is lost: the details, for people
  // The prefixes under which the client may acquire every key, and so have a
  // shared lease.
  std::vector<std::string> scopes;

  bool is_ready() const {
    return !cluster.IsNone() && has_leader && has_session;
  }
};

// The state of one lock: a result of kRenewMany, or a notice. The fields are
// those of an AgentReply. A notice promises no time; its outcome is kOk if the
// lock must be released, kNotHeld if it has ended, and kUnavailable if it must
// be renewed to stay at this agent.
struct LeaseReport {
  std::string key;  // of a notice
  FencingToken token;
  Outcome outcome = Outcome::kUnknown;
  std::string text;
  absl::Duration belief;
  LossReason loss = LossReason::kNone;
  std::string loss_text;
  std::string idempotency_key;  // of a notice with the outcome of an acquire
};

// Exactly one for each request, in any order.
struct AgentReply {
  uint64_t id = 0;
  Answer answer;
  // The promise: for so long nobody else can hold the lock. A program that
  // counts this from before it asked is safe, however long the reply takes. Of
  // kCheck, kAwaitRevocation, and a kAcquire or kRenew with `is_portable`.
  absl::Duration belief;
  // Why the lock has ended or must be released; Answer::text has it in words.
  LossReason loss = LossReason::kNone;
  // Of a kAcquire or kRenew: the lock outlives this agent.
  bool is_portable = false;
  std::string loss_text;       // the administrator's reason
  bool is_denied = false;      // kInvalid because of the access rules
  bool orders_writes = false;  // of a grant: see LocalRequest::write_number
  bool is_queued = false;
  std::vector<LeaseReport> leases;
  Boxed<Greeting> greeting;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_PROTOCOL_H_
