#ifndef IO_LOCAL_PROTOCOL_H_
#define IO_LOCAL_PROTOCOL_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/telemetry/agent_status.h"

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
};

// What a program asks of the agent on its machine.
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
  // kAcquire: the lock, or the place in the queue, is given up when the
  // connection ends. Otherwise the agent keeps it until it is released, or its
  // lease ends.
  bool release_on_disconnect = false;
  // kAcquire, with release_on_disconnect: the agent renews the lease for as
  // long as the connection lasts, from when a kCheck, kAwaitLoss or
  // kAwaitRevocation names the token. Before that the program may not have read
  // that it has the lock: if it is stopped, the lease ends.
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
  // Agents of 0.9.0 ignore it.
  uint64_t secret = 0;
  // kAcquire: asks for a lock that outlives this agent (tools/docs/leases.md).
  // Other operations: the lock may have been taken at another agent, by the
  // same caller with the same `secret`. kRenew then moves it here, and takes
  // `release_on_disconnect` and `keep_renewed` as kAcquire does; its ttl may be
  // zero, for that of the grant. kRelease works at any agent. The rest answer
  // kUnavailable until the lock has moved. Agents of 0.9.0 ignore it.
  bool is_portable = false;
  // A portable kAcquire that repeats the text of an earlier one, while that one
  // waits or holds the lock, replaces it or gets its grant.
  std::string idempotency_key;
  bool is_lost = false;  // kRelease: ReleaseRequest::is_lost
};

// Exactly one for each request, in any order.
struct LocalReply {
  uint64_t id = 0;
  Answer answer;
  std::optional<AgentStatus> status;  // of kStatus
  // Of kCheck and kAwaitRevocation: for so long nobody else can hold the lock,
  // as the agent saw it when it answered. A program that counts this from
  // before it asked errs to the safe side, however long question and answer
  // take.
  absl::Duration belief;
  // Of kKeep, kCheck, kAwaitLoss and kAwaitRevocation; Answer::text has it in
  // words.
  LossReason loss = LossReason::kNone;
  // Of a kAcquire or kRenew with LocalRequest::is_portable: the lock outlives
  // this agent. Portable or not, these replies have a `belief`. A kCheck that
  // is kOk has a `loss` if the lock must be released.
  bool is_portable = false;
  std::string loss_text;   // LockLoss::text
  bool is_denied = false;  // kInvalid because of the access rules
  std::string backup;      // of kBackup
};

// The longest message either way.
inline constexpr size_t kLocalFrameBytesMax = size_t{4} << 20;
inline constexpr size_t kIdempotencyKeyBytesMax = 256;
// Longer texts are for nobody.
inline constexpr size_t kLocalTextBytesMax = 4096;

std::string EncodeLocal(const LocalRequest& request);
std::string EncodeLocal(const LocalReply& reply);
// Hands the bytes to `take` instead, for as long as that runs.
void EncodeLocal(const LocalReply& reply,
                 absl::FunctionRef<void(absl::string_view)> take);
// The same for a reply that has only these two.
void EncodeLocal(uint64_t id, const Answer& answer,
                 absl::FunctionRef<void(absl::string_view)> take);
// The same for a request, with `id` in place of its own.
void EncodeLocal(const LocalRequest& request, uint64_t id,
                 absl::FunctionRef<void(absl::string_view)> take);

// Errors: InvalidArgument (not such a message, or beyond a limit). `bytes`
// must be aligned to eight.
absl::StatusOr<LocalRequest> DecodeLocalRequest(absl::string_view bytes);
absl::StatusOr<LocalReply> DecodeLocalReply(absl::string_view bytes);

}  // namespace cachalot

#endif  // IO_LOCAL_PROTOCOL_H_
