#include "engine/client/unanswered.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "engine/client/refusals.h"

namespace cachalot {
namespace {

constexpr char kSilentLeaderText[] =
    "the leader did not answer; the lock is not held";

std::string NotSentText(const ClientCore& core) {
  const std::string& refusal = core.session.refusal();
  return refusal.empty() ? "no leader was reached" : refusal;
}

// Whether the cluster has answered this member within the length of a session.
// Otherwise what the leader has said about a lock is out of date.
bool IsInContact(const ClientCore& core, FastInstant now) {
  return core.has_leader() && now < core.session.valid_until();
}

// False if the member knows why the leader does not answer.
bool MayBeAnswered(const ClientCore& core, FastInstant now,
                   const Requester& caller) {
  if (core.session.is_usable()) return IsInContact(core, now);
  // The client of an agent repeats its request, maybe at another agent. An
  // application that has just started its own member has only that one.
  return core.session.refusal().empty() && !caller.is_lent;
}

// A wait may be shorter than a round trip. So until the leader has queued the
// request, it has as long for its answer as it has for a try.
bool AwaitAnswerPastWait(ClientCore& core, FastInstant now,
                         FastInstant wait_end, OutstandingRequest& request) {
  Requester& caller = request.caller;
  if (!request.acquire()->waits || request.is_queued || caller.is_past_wait ||
      !MayBeAnswered(core, now, caller)) {
    return false;
  }
  const FastInstant due =
      std::min({request.first_sent, request.next_send, wait_end});
  const FastInstant end =
      std::min(due + core.options.request_timeout, caller.try_deadline);
  if (end <= now) return false;
  caller.is_past_wait = true;
  caller.deadline = end;
  core.TimeOutBy(end);
  return true;
}

void RespondWaitEnded(ClientCore& core, FastInstant now,
                      const OutstandingRequest& request) {
  Answer* const answer = request.caller.Respond(
      core, Outcome::kTimedOut, "timed out waiting for the lock");
  if (answer == nullptr || request.holder == nullptr) return;
  LockInfo& holder = answer->holder.emplace(*request.holder);
  if (answer->outcome == Outcome::kHeld) answer->token = holder.token;
  for (absl::Duration* left : {&holder.remaining, &holder.lease_remaining,
                               &holder.session_remaining}) {
    *left = std::max(*left - (now - request.holder_seen), absl::ZeroDuration());
  }
}

void RespondNotGranted(ClientCore& core, FastInstant now,
                       OutstandingRequest& request) {
  const Requester& caller = request.caller;
  if (request.confirms != nullptr) {
    caller.Respond(
        core, Outcome::kUnavailable,
        "the cluster answers too slowly to make sure of the lock; it "
        "is released");
  } else if (!request.was_sent()) {
    caller.Respond(core, Outcome::kUnavailable, NotSentText(core));
  } else if (request.is_queued && IsInContact(core, now)) {
    RespondWaitEnded(core, now, request);
  } else {
    caller.Respond(core, Outcome::kUnavailable, kSilentLeaderText);
  }
}

// kHeld is final, so its holder cancels nothing. If this member then failed
// before its withdrawal was committed, the waiter would be granted a lock that
// outlives the member. So the lock table gives that answer, to a try that
// replaces the waiter.
void EndPortableRecall(ClientCore& core, OutstandingRequests& requests,
                       FastInstant now, OutstandingRequest& request) {
  Requester caller = request.caller;
  caller.deadline = caller.try_deadline;
  const bool may_try = request.is_queued && now < caller.deadline;
  Acquire again = *request.acquire();
  again.waits = false;
  requests.Abandon(core, now, request);
  if (may_try) {
    requests.Begin(core, now, caller, std::move(again));
  } else {
    caller.Respond(core, Outcome::kUnavailable, kSilentLeaderText);
  }
}

void TimeOut(ClientCore& core, OutstandingRequests& requests, FastInstant now,
             OutstandingRequest& request) {
  Requester& caller = request.caller;
  const FastInstant due = std::exchange(caller.deadline, FastInstant::Never());
  const auto* const waiter = std::get_if<Acquire>(&request.command);
  if (caller.awaits_recall() && waiter != nullptr && waiter->waits &&
      waiter->portable.is_set()) {
    EndPortableRecall(core, requests, now, request);
  } else if (request.acquire() != nullptr) {
    if (AwaitAnswerPastWait(core, now, due, request)) return;
    RespondNotGranted(core, now, request);
    requests.Abandon(core, now, request);
  } else if (request.was_sent()) {
    std::exchange(caller, {})
        .Respond(core, Outcome::kUnknown, kNoAnswerInTimeText);
  } else if (std::holds_alternative<Release>(request.command)) {
    std::exchange(caller, {})
        .Respond(core, Outcome::kUnknown,
                 "no leader was reached; the lock is free when its lease ends");
  } else {
    caller.Respond(core, Outcome::kUnavailable, NotSentText(core));
    requests.Finish(request.sequence);
  }
}

// A portable grant outlives its session, also one that this member has not
// heard of. The earlier copy of a repeated Acquire is withdrawn too, because
// the member could not undo it once it had moved to the next session.
void WithdrawInNextSession(ClientCore& core, OutstandingRequests& requests,
                           FastInstant now, OutstandingRequest& request) {
  if (const auto* const earlier = std::get_if<Withdraw>(&request.command)) {
    if (earlier->former_session != 0)
      requests.Begin(core, now, {}, Withdraw(*earlier));
    return;
  }
  const Acquire* const acquire = request.acquire();
  if (acquire == nullptr || !acquire->portable.is_set() ||
      !acquire->portable.resumes.IsNone() || acquire->sequence == Sequence()) {
    return;
  }
  requests.Begin(core, now, {},
                 Withdraw{.key = acquire->key,
                          .acquire = acquire->sequence,
                          .former_session = acquire->session.number});
}

// Nothing more is granted to the old session, and its locks are free.
void CarryOver(ClientCore& core, OutstandingRequests& requests, FastInstant now,
               OutstandingRequest& request) {
  const Requester& caller = request.caller;
  LockCommand& command = request.command;
  const auto* const release = std::get_if<Release>(&command);
  if (release != nullptr && release->holder != 0 && !release->needs_custody) {
    // A portable grant has not ended with the session.
    requests.Begin(core, now, caller, std::move(command));
    return;
  }
  WithdrawInNextSession(core, requests, now, request);
  if (!caller.is_waiting()) return;
  if (Acquire* const acquire = request.acquire()) {
    requests.Begin(core, now, caller, std::move(*acquire));
  } else if (std::holds_alternative<SetValue>(command) && request.was_sent()) {
    caller.Respond(
        core, Outcome::kUnknown,
        "the session ended before the answer came; the value may have "
        "been written");
  } else if (!std::holds_alternative<Revoke>(command)) {
    caller.Respond(core, Outcome::kNotHeld, "the session has expired");
  } else if (!request.was_sent()) {
    requests.Begin(core, now, caller, std::move(command));
  } else {
    // A second copy could revoke the next holder.
    caller.Respond(
        core, Outcome::kUnknown,
        "this node's session ended before the answer came; see who holds "
        "the lock");
  }
}

bool HasEffectBeyondSession(const LockCommand& command) {
  const auto* const release = std::get_if<Release>(&command);
  return std::holds_alternative<Revoke>(command) ||
         std::holds_alternative<SetValue>(command) ||
         (release != nullptr && release->holder != 0);
}

}  // namespace

void TimeOutRequests(ClientCore& core, OutstandingRequests& requests,
                     FastInstant now) {
  for (OutstandingRequest* const request : requests.ListDueBy(core, now))
    TimeOut(core, requests, now, *request);
}

void CarryOverRequests(ClientCore& core, OutstandingRequests& requests,
                       FastInstant now) {
  for (OutstandingRequest& request : requests.TakeAll())
    CarryOver(core, requests, now, request);
}

void FailRequestsAsLeaving(ClientCore& core, OutstandingRequests& requests,
                           FastInstant now) {
  for (OutstandingRequest* const request :
       requests.ListDueBy(core, FastInstant::Never())) {
    if (!request->caller.is_waiting()) continue;
    core.RespondLeaving(
        request->caller.request,
        request->was_sent() && HasEffectBeyondSession(request->command));
    // The close of the session would not undo it. It is withdrawn only once: if
    // that message is lost, a grant that nobody knows of lasts for its lease.
    const Acquire* const acquire = request->acquire();
    if (acquire != nullptr && acquire->portable.is_set())
      requests.Abandon(core, now, *request);
  }
  requests.TakeAll();
}

}  // namespace cachalot
