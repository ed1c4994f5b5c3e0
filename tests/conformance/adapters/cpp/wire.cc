#include "tests/conformance/adapters/cpp/wire.h"

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace cachalot::conformance {
namespace {

using tools::Json;

std::string RouteOf(const LocalRequest& request) {
  using enum LocalOperation;
  static const auto& routes =
      *new std::map<LocalOperation, std::string>{{kStatus, "hello"},
                                                 {kAcquire, "acquire"},
                                                 {kRenew, "renew"},
                                                 {kRenewMany, "renew-many"},
                                                 {kRenewShared, "renew-shared"},
                                                 {kCheck, "check"},
                                                 {kAwaitNotices, "notices"},
                                                 {kRelease, "release"},
                                                 {kSetValue, "value"},
                                                 {kGet, "lock"},
                                                 {kRevoke, "revoke"},
                                                 {kWatch, "events"},
                                                 {kWithdraw, "withdraw"}};
  const bool is_cancel =
      request.operation == kRelease && request.token.IsNone();
  return is_cancel ? "cancel" : routes.at(request.operation);
}

Json ToTexts(const std::vector<FencingToken>& tokens) {
  Json texts = Json::array();
  for (const FencingToken token : tokens)
    texts.push_back(absl::StrCat(token.number()));
  return texts;
}

Json NameLock(const std::string& key, FencingToken token, absl::Duration ttl) {
  Json lock = {{"key", key}};
  if (!token.IsNone()) lock["token"] = absl::StrCat(token.number());
  if (ttl > absl::ZeroDuration()) lock["ttl"] = absl::ToDoubleSeconds(ttl);
  return lock;
}

Json BodyOf(const LocalRequest& request) {
  using enum LocalOperation;
  const LocalOperation operation = request.operation;
  if (operation == kWithdraw) return {{"id", request.withdrawn}};
  Json body = NameLock(request.lock.key, request.token, request.lock.ttl);
  if (operation == kGet || operation == kRevoke || operation == kWatch)
    return body;
  body.update({{"secret", absl::StrCat(request.secret)},
               {"first_caller", request.first_caller},
               {"idempotency_key", request.idempotency_key},
               {"wait", absl::ToDoubleSeconds(request.lock.wait)},
               {"holding", ToTexts(request.lock.holding)},
               {"release_on_disconnect", request.release_on_disconnect},
               {"heir", request.member},
               {"lost", request.is_lost}});
  if (operation == kSetValue) body["value"] = request.value;
  if (request.write_number != 0) body["number"] = request.write_number;
  for (const LeaseRequest& lease : request.leases) {
    body["locks"].push_back(NameLock(lease.key, lease.token, lease.ttl));
  }
  if (request.shared != nullptr) {
    body.update({{"number", request.shared->number},
                 {"attach", ToTexts(request.shared->attach)},
                 {"detach", ToTexts(request.shared->detach)},
                 {"partial", request.shared->is_partial}});
  }
  return body;
}

Outcome ToOutcome(const std::string& name) {
  using enum Outcome;
  for (const Outcome each : {kOk, kHeld, kTimedOut, kNotHeld, kInvalid, kBusy,
                             kUnavailable, kLeaving, kUnknown, kDeadlock}) {
    if (name == OutcomeName(each)) return each;
  }
  // In the binary protocol, an acquire that a copy has replaced.
  return kUnavailable;
}

// The agent's promise already allows for the error of a member's clocks, which
// a LeaseHolder has too. So the margin of rule 1.1 is subtracted here.
LeaseReport ToReport(const Json& lock) {
  return {
      .key = lock.value("key", ""),
      .token = FencingToken(std::stoull(lock.value("token", "0"))),
      .outcome = ToOutcome(lock["outcome"]),
      .text = lock.value("text", ""),
      .belief = absl::Microseconds(999 * lock.value("valid_ms", int64_t{0})),
      .loss = lock.contains("must_release") ? LossReason::kRevoked
                                            : LossReason::kNone};
}

Greeting ToGreeting(const Json& hello) {
  const std::hash<std::string> hash;
  const std::string cluster = hello["cluster"];
  return {
      .version = kAgentProtocolVersion,
      .member = NodeId{0, hash(hello["id"])},
      .member_name = hello["name"],
      .cluster = cluster.empty() ? ClusterId() : ClusterId{0, hash(cluster)},
      .cluster_name = hello["cluster_name"],
      .has_leader = hello["ready"],
      .has_session = hello["ready"],
      .caller = hello["caller"],
      .scopes = hello.value("scopes", std::vector<std::string>())};
}

}  // namespace

Json ToStreamRequest(const LocalRequest& request) {
  return {{"id", request.id},
          {"route", RouteOf(request)},
          {"body", BodyOf(request)}};
}

AgentReply FromStreamResponse(uint64_t id, const Json& body) {
  const LeaseReport lock = ToReport(body);
  AgentReply reply = {.id = id,
                      .answer = {.outcome = lock.outcome, .token = lock.token},
                      .belief = lock.belief,
                      .loss = lock.loss,
                      .is_portable = body.value("portable", false),
                      .orders_writes = body.value("orders_writes", false)};
  reply.answer.text = lock.text;
  if (body.contains("holder")) reply.answer.holder.emplace();
  for (const char* const list : {"locks", "notices", "missing"}) {
    for (const Json& each : body.value(list, Json()))
      reply.leases.push_back(ToReport(each));
  }
  if (body.contains("ready")) reply.greeting.Make() = ToGreeting(body);
  return reply;
}

}  // namespace cachalot::conformance
