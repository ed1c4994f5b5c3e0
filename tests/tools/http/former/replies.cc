#include "tests/tools/http/former/replies.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/agent/replies.h"
#include "io/api/lock_query.h"
#include "io/os/escape.h"
#include "tests/tools/http/former/lock_json.h"
#include "tests/tools/http/former/status_json.h"
#include "tools/http/cursor.h"

namespace cachalot::tools::former {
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

void AddValidity(Json& body, const AgentReply& reply) {
  // Rounds down: a client is never promised more than it has.
  body["valid_ms"] =
      std::max<int64_t>(0, absl::ToInt64Milliseconds(reply.belief));
  if (reply.loss == LossReason::kNone) return;
  Json& must_release = body["must_release"];
  must_release["reason"] = LossReasonName(reply.loss);
  AddText(must_release, "text",
          reply.loss_text.empty() ? reply.answer.text : reply.loss_text);
}

void AddLease(Json& body, const std::string& key, FencingToken token,
              const LocalReply& reply) {
  AddText(body, "key", key);
  AddToken(body, token);
  AddValidity(body, reply);
  body["portable"] = reply.is_portable;
}

// A result of /v1/renew-many, or a notice.
Json LeaseReportToJson(const LeaseReport& report, bool is_notice) {
  Json body = Json::object();
  body["outcome"] = OutcomeName(report.outcome);
  if (is_notice) AddText(body, "key", report.key);
  if (!report.token.IsNone()) AddToken(body, report.token);
  if (!report.idempotency_key.empty())
    body["idempotency_key"] = report.idempotency_key;
  if (!report.text.empty()) AddText(body, "text", report.text);
  if (report.outcome == Outcome::kOk || report.loss != LossReason::kNone) {
    AddValidity(body, ToAgentReply(LeaseReport(report)));
  }
  if (is_notice || report.outcome != Outcome::kOk) body.erase("valid_ms");
  return body;
}

// AddText() for an array: if any value is not UTF-8, all are in base64 too.
void AddValues(Json& body, const std::vector<std::string>& values) {
  for (const std::string& value : values) {
    body["values"].push_back(IsUtf8(value) ? value : Escape(value));
  }
  if (absl::c_all_of(values, IsUtf8)) return;
  for (const std::string& value : values) {
    body["values_base64"].push_back(absl::Base64Escape(value));
  }
}

void AddLockState(Json& body, const LockState& lock, bool with_events) {
  body["locks"] = ListToJson(lock.holders, LockToJson);
  body["waiters"] = ListToJson(lock.waiters, WaiterToJson);
  body["more"] = lock.more;
  if (!lock.value.empty()) {
    AddText(body, "value", lock.value);
    body["value_stays"] = lock.value_stays;
  }
  if (lock.delay_remaining > absl::ZeroDuration()) {
    body["delay_ms"] = absl::ToInt64Milliseconds(lock.delay_remaining);
  }
  body["cursor"] = FormatCursor(lock.cursor);
  if (with_events) body["events"] = ListToJson(lock.events, EventToJson);
}

void AddGreeting(Json& body, const Greeting& greeting) {
  AddText(body, "name", greeting.member_name);
  body["id"] = greeting.member.ToString();
  body["cluster"] =
      greeting.cluster.IsNone() ? "" : greeting.cluster.ToString();
  AddText(body, "cluster_name", greeting.cluster_name);
  body["ready"] = greeting.is_ready();
  AddText(body, "caller", greeting.caller);
  if (!greeting.outage.empty()) AddText(body, "text", greeting.outage);
  for (const std::string& scope : greeting.scopes) {
    if (IsUtf8(scope)) body["scopes"].push_back(scope);
  }
}

// Adds the fields of a reply that is kOk.
void AddResult(Json& body, const RequestSummary& request,
               const LocalReply& reply) {
  const Answer& answer = reply.answer;
  switch (request.operation) {
    case LocalOperation::kAcquire:
      AddLease(body, request.key, answer.token, reply);
      if (reply.orders_writes) body["orders_writes"] = true;
      return AddValues(body, answer.values);
    case LocalOperation::kRenewMany:
    case LocalOperation::kAwaitNotices: {
      const bool are_notices =
          request.operation == LocalOperation::kAwaitNotices;
      Json& list = body[are_notices ? "notices" : "locks"] = Json::array();
      for (const LeaseReport& report : reply.leases) {
        list.push_back(LeaseReportToJson(report, are_notices));
      }
      return;
    }
    case LocalOperation::kRenewShared: {
      AddValidity(body, reply);
      Json& list = body["missing"] = Json::array();
      for (const LeaseReport& report : reply.leases) {
        Json& missing = list.emplace_back(LeaseReportToJson(report, false));
        missing.erase("valid_ms");
      }
      return;
    }
    case LocalOperation::kRenew:
      return AddLease(body, request.key, request.token, reply);
    case LocalOperation::kCheck:
      return AddValidity(body, reply);
    case LocalOperation::kRelease:
      if (request.has_heir && !answer.token.IsNone())
        AddToken(body, answer.token);
      return;
    case LocalOperation::kVerify:
      AddText(body, "key", request.key);
      return AddToken(body, request.token);
    case LocalOperation::kRevoke:
      return body.update(
          RevokedToJson(request.key, answer.holder.value_or(LockInfo())));
    case LocalOperation::kGet:
      return AddLockState(body, LockState::From(answer), request.with_events);
    case LocalOperation::kListLocks:
      body["locks"] = ListToJson(answer.locks, LockToJson);
      body["more"] = answer.more;
      return;
    case LocalOperation::kListWaiters:
      body["waiters"] = ListToJson(answer.waiters, WaiterToJson);
      body["more"] = answer.more;
      return;
    case LocalOperation::kWatch:
      body["events"] = ListToJson(answer.news.events, EventToJson);
      body["cursor"] = FormatCursor(answer.news.next);
      body["missed"] = answer.news.missed;
      return;
    case LocalOperation::kListMembers:
      body["members"] = ListToJson(MembersToShow(answer.members, /*all=*/false),
                                   MemberToJson);
      return;
    case LocalOperation::kStatus:
      if (reply.greeting != nullptr) return AddGreeting(body, *reply.greeting);
      if (reply.status.has_value()) body.update(StatusToJson(*reply.status));
      return;
    // kSetValue, kKeep and kWithdraw have no result, and the others no route.
    default:
      return;
  }
}

}  // namespace

RequestSummary RequestSummary::Of(const LocalRequest& request) {
  return {.operation = request.operation,
          .key = request.lock.key,
          .token = request.token,
          .with_events = request.with_events,
          .has_heir = !request.member.empty()};
}

HttpResponse ToHttpResponse(const RequestSummary& request,
                            const LocalReply& reply) {
  if (reply.answer.outcome != Outcome::kOk) {
    HttpResponse response = ErrorResponse(reply.answer);
    if (reply.is_denied) response.status = HttpStatus::kForbidden;
    return response;
  }
  if (reply.is_queued) {
    return {.status = HttpStatus::kAccepted, .body = {{"outcome", "queued"}}};
  }
  HttpResponse response;
  response.body["outcome"] = OutcomeName(Outcome::kOk);
  AddResult(response.body, request, reply);
  return response;
}

HttpResponse ErrorResponse(const Answer& answer) {
  const ErrorKind kind = KindOf(answer.outcome);
  HttpResponse response = {.status = kind.status};
  Json& body = response.body;
  body["outcome"] = OutcomeName(answer.outcome);
  body["effect"] =
      kind.status == HttpStatus::kGatewayTimeout ? "unknown" : "refused";
  body["text"] = kind.text;
  body.update(RefusalToJson(answer));
  return response;
}

HttpResponse InvalidRequest(HttpStatus status, absl::string_view text) {
  HttpResponse response =
      ErrorResponse({.outcome = Outcome::kInvalid, .text = absl::StrCat(text)});
  response.status = status;
  return response;
}

}  // namespace cachalot::tools::former
