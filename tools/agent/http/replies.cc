#include "tools/agent/http/replies.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "io/api/lock_query.h"
#include "io/os/escape.h"
#include "tools/agent/http/cursor.h"
#include "tools/agent/json/lock_json.h"
#include "tools/agent/json/status_json.h"

namespace cachalot::tools {
namespace {

struct ErrorKind {
  HttpStatus status;
  const char* text;  // for an answer that has none
};

ErrorKind KindOf(Outcome outcome) {
  switch (outcome) {
    case Outcome::kInvalid:
      return {HttpStatus::kBadRequest,
              "the request is invalid; compare it with openapi.yaml"};
    case Outcome::kHeld:
      return {HttpStatus::kConflict,
              R"(the lock is held; set "wait" to queue for it)"};
    case Outcome::kTimedOut:
      return {
          HttpStatus::kConflict,
          R"(the lock was not granted in time; retry, or set a longer "wait")"};
    case Outcome::kNotHeld:
      return {HttpStatus::kConflict,
              "the lock is not held under this token; stop using it, and "
              "acquire it again"};
    case Outcome::kDeadlock:
      return {
          HttpStatus::kConflict,
          "waiting would deadlock; release the locks that you hold, and retry"};
    case Outcome::kRefused:
      return {HttpStatus::kConflict,
              "the cluster refused the request; see /v1/status"};
    case Outcome::kBusy:
      return {HttpStatus::kTooManyRequests, "a limit was reached; retry later"};
    case Outcome::kUnavailable:
      return {HttpStatus::kUnavailable,
              "the cluster did not answer in time; retry, here or at another "
              "agent"};
    case Outcome::kLeaving:
      return {HttpStatus::kUnavailable,
              "the agent is leaving the cluster; retry at another agent"};
    case Outcome::kWithdrawn:
      return {HttpStatus::kUnavailable, "the request was withdrawn; retry it"};
    case Outcome::kOk:
    case Outcome::kUnknown:
      break;
  }
  return {HttpStatus::kGatewayTimeout,
          "the request may have taken effect; retry it to find out"};
}

void AddValidTime(JsonWriter& body, absl::Duration validity) {
  // Rounds down: a client is never promised more than it has.
  body.Add("valid_ms",
           std::max<int64_t>(0, absl::ToInt64Milliseconds(validity)));
}

void AddLoss(JsonWriter& body, LossReason loss, absl::string_view loss_text,
             absl::string_view answer_text) {
  if (loss == LossReason::kNone) return;
  body.AddObject("must_release", [&] {
    body.Add("reason", LossReasonName(loss));
    body.AddText("text", loss_text.empty() ? answer_text : loss_text);
  });
}

void AddValidity(JsonWriter& body, const AgentReply& reply) {
  AddValidTime(body, reply.belief);
  AddLoss(body, reply.loss, reply.loss_text, reply.answer.text);
}

void AddLease(JsonWriter& body, const std::string& key, FencingToken token,
              const LocalReply& reply) {
  body.AddText("key", key);
  AddToken(body, token);
  AddValidity(body, reply);
  body.Add("portable", reply.is_portable);
}

enum class LeaseList { kRenewed, kNotices, kMissing };

template <LeaseList kList>
void WriteLeaseReport(JsonWriter& body, const LeaseReport& report) {
  body.Add("outcome", OutcomeName(report.outcome));
  if (kList == LeaseList::kNotices) body.AddText("key", report.key);
  if (!report.token.IsNone()) AddToken(body, report.token);
  if (!report.idempotency_key.empty())
    body.Add("idempotency_key", report.idempotency_key);
  if (!report.text.empty()) body.AddText("text", report.text);
  if (kList == LeaseList::kRenewed && report.outcome == Outcome::kOk)
    AddValidTime(body, report.belief);
  AddLoss(body, report.loss, report.loss_text, report.text);
}

// AddText() for an array: if any value is not UTF-8, all are in base64 too.
void AddValues(JsonWriter& body, const std::vector<std::string>& values) {
  if (values.empty()) return;
  if (absl::c_all_of(values, IsUtf8)) return body.Add("values", values);
  body.AddArray("values", [&] {
    for (const std::string& value : values)
      body.Value(IsUtf8(value) ? value : Escape(value));
  });
  body.AddArray("values_base64", [&] {
    for (const std::string& value : values)
      body.Value(absl::Base64Escape(value));
  });
}

void AddLockState(JsonWriter& body, const LockState& lock, bool with_events) {
  body.AddList("locks", lock.holders, WriteLock);
  body.AddList("waiters", lock.waiters, WriteWaiter);
  body.Add("more", lock.more);
  if (!lock.value.empty()) {
    body.AddText("value", lock.value);
    body.Add("value_stays", lock.value_stays);
  }
  if (lock.delay_remaining > absl::ZeroDuration()) {
    body.Add("delay_ms", absl::ToInt64Milliseconds(lock.delay_remaining));
  }
  body.Add("cursor", FormatCursor(lock.cursor));
  if (with_events) body.AddList("events", lock.events, WriteEvent);
}

void AddGreeting(JsonWriter& body, const Greeting& greeting) {
  body.AddText("name", greeting.member_name);
  body.Add("id", greeting.member.ToString());
  body.Add("cluster",
           greeting.cluster.IsNone() ? "" : greeting.cluster.ToString());
  body.AddText("cluster_name", greeting.cluster_name);
  body.Add("ready", greeting.is_ready());
  body.AddText("caller", greeting.caller);
  if (!greeting.outage.empty()) body.AddText("text", greeting.outage);
  if (absl::c_none_of(greeting.scopes, IsUtf8)) return;
  body.AddArray("scopes", [&] {
    for (const std::string& scope : greeting.scopes) {
      if (IsUtf8(scope)) body.Value(scope);
    }
  });
}

// Adds the fields of a reply that is kOk.
void AddResult(JsonWriter& body, const RequestSummary& request,
               const LocalReply& reply) {
  const Answer& answer = reply.answer;
  switch (request.operation) {
    case LocalOperation::kAcquire:
      AddLease(body, request.key, answer.token, reply);
      if (reply.orders_writes) body.Add("orders_writes", true);
      return AddValues(body, answer.values);
    case LocalOperation::kRenewMany:
      return body.AddList("locks", reply.leases,
                          WriteLeaseReport<LeaseList::kRenewed>);
    case LocalOperation::kAwaitNotices:
      return body.AddList("notices", reply.leases,
                          WriteLeaseReport<LeaseList::kNotices>);
    case LocalOperation::kRenewShared:
      AddValidity(body, reply);
      return body.AddList("missing", reply.leases,
                          WriteLeaseReport<LeaseList::kMissing>);
    case LocalOperation::kRenew:
      return AddLease(body, request.key, request.token, reply);
    case LocalOperation::kCheck:
      return AddValidity(body, reply);
    case LocalOperation::kRelease:
      if (request.has_heir && !answer.token.IsNone())
        AddToken(body, answer.token);
      return;
    case LocalOperation::kVerify:
      body.AddText("key", request.key);
      return AddToken(body, request.token);
    case LocalOperation::kRevoke:
      return AddRevoked(body, request.key, answer.holder.value_or(LockInfo()));
    case LocalOperation::kGet:
      return AddLockState(body, LockState::From(answer), request.with_events);
    case LocalOperation::kListLocks:
      body.AddList("locks", answer.locks, WriteLock);
      body.Add("more", answer.more);
      return;
    case LocalOperation::kListWaiters:
      body.AddList("waiters", answer.waiters, WriteWaiter);
      body.Add("more", answer.more);
      return;
    case LocalOperation::kWatch:
      body.AddList("events", answer.news.events, WriteEvent);
      body.Add("cursor", FormatCursor(answer.news.next));
      body.Add("missed", answer.news.missed);
      return;
    case LocalOperation::kListMembers:
      body.AddList("members", MembersToShow(answer.members, /*all=*/false),
                   WriteMember);
      return;
    case LocalOperation::kStatus:
      if (reply.greeting != nullptr) return AddGreeting(body, *reply.greeting);
      if (reply.status.has_value()) WriteStatus(body, *reply.status);
      return;
    // kSetValue, kKeep and kWithdraw have no result, and the others no route.
    default:
      return;
  }
}

void WriteErrorBody(JsonWriter& body, const Answer& answer) {
  const ErrorKind kind = KindOf(answer.outcome);
  body.Add("outcome", OutcomeName(answer.outcome));
  body.Add("effect",
           kind.status == HttpStatus::kGatewayTimeout ? "unknown" : "refused");
  body.AddText(
      "text", answer.text.empty() ? absl::string_view(kind.text) : answer.text);
  AddHolder(body, answer);
}

}  // namespace

RequestSummary RequestSummary::Of(const LocalRequest& request) {
  return {.operation = request.operation,
          .key = request.operation == LocalOperation::kRelease
                     ? std::string()
                     : std::string(request.lock.key),
          .token = request.token,
          .with_events = request.with_events,
          .has_heir = !request.member.empty()};
}

HttpStatus HttpStatusOf(const LocalReply& reply) {
  if (reply.answer.outcome == Outcome::kOk)
    return reply.is_queued ? HttpStatus::kAccepted : HttpStatus::kOk;
  return reply.is_denied ? HttpStatus::kForbidden
                         : KindOf(reply.answer.outcome).status;
}

void WriteReply(JsonWriter& body, const RequestSummary& request,
                const LocalReply& reply) {
  if (reply.answer.outcome != Outcome::kOk)
    return WriteErrorBody(body, reply.answer);
  if (reply.is_queued) return body.Add("outcome", "queued");
  body.Add("outcome", OutcomeName(Outcome::kOk));
  AddResult(body, request, reply);
}

HttpResponse ToHttpResponse(const RequestSummary& request,
                            const LocalReply& reply) {
  return {HttpStatusOf(reply), ToJsonText(WriteReply, request, reply)};
}

HttpResponse ErrorResponse(const Answer& answer) {
  return {KindOf(answer.outcome).status, ToJsonText(WriteErrorBody, answer)};
}

HttpResponse InvalidRequest(HttpStatus status, absl::string_view text) {
  HttpResponse response =
      ErrorResponse({.outcome = Outcome::kInvalid, .text = absl::StrCat(text)});
  response.status = status;
  return response;
}

}  // namespace cachalot::tools
