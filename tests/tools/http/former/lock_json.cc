#include "tests/tools/http/former/lock_json.h"

#include "absl/time/time.h"
#include "engine/types/demand.h"

namespace cachalot::tools::former {
namespace {

// "mode", or "permits" and "takes".
void AddDemand(Json& body, const Demand& demand) {
  if (demand.permits == 0) {
    body["mode"] = LockModeName(demand.mode);
  } else {
    body["permits"] = demand.permits;
    body["takes"] = demand.takes;
  }
}

Json HolderToJson(const LockInfo& lock) {
  Json body;
  AddText(body, "name", lock.holder_name);
  body["id"] = lock.holder.node.ToString();
  AddText(body, "owner", lock.owner);
  AddTimesLeft(body, lock);
  return body;
}

}  // namespace

void AddTimesLeft(Json& body, const LockInfo& lock) {
  body["remaining_ms"] = absl::ToInt64Milliseconds(lock.remaining);
  body["lease_remaining_ms"] = absl::ToInt64Milliseconds(lock.lease_remaining);
  body["session_remaining_ms"] =
      absl::ToInt64Milliseconds(lock.session_remaining);
}

void AddToken(Json& body, const FencingToken& token) {
  // As text: many readers of JSON keep 53 bits of a number.
  body["token"] = token.ToString();
}

Json LockToJson(const LockInfo& lock) {
  Json body;
  AddText(body, "key", lock.key);
  body["waiters"] = lock.waiters;
  if (lock.has_value) body["value_stays"] = lock.value_stays;
  if (lock.delay_remaining > absl::ZeroDuration()) {
    body["delay_ms"] = absl::ToInt64Milliseconds(lock.delay_remaining);
  }
  if (lock.token.IsNone()) return body;
  AddToken(body, lock.token);
  AddText(body, "holder", lock.holder_name);
  body["holder_id"] = lock.holder.node.ToString();
  AddText(body, "owner", lock.owner);
  if (!lock.client.empty()) {
    AddText(body, "client", lock.client);
    body["held_ms"] = absl::ToInt64Milliseconds(lock.held_for);
  }
  AddTimesLeft(body, lock);
  AddDemand(body, lock.demand);
  if (lock.is_cached) body["cached"] = true;
  if (!lock.revoke_reason.empty()) AddText(body, "revoked", lock.revoke_reason);
  if (!lock.waits_for.empty()) AddText(body, "waits_for", lock.waits_for);
  return body;
}

Json WaiterToJson(const WaiterInfo& waiter) {
  Json body;
  AddText(body, "waiter", waiter.name);
  body["node"] = waiter.session.node.ToString();
  AddText(body, "owner", waiter.owner);
  if (!waiter.client.empty()) {
    AddText(body, "client", waiter.client);
    body["waited_ms"] = absl::ToInt64Milliseconds(waiter.waited);
  }
  AddDemand(body, waiter.demand);
  if (!waiter.waits_for.empty()) AddText(body, "waits_for", waiter.waits_for);
  return body;
}

Json EventToJson(const LockEvent& event) {
  Json body;
  body["event"] = LockEventName(event.kind);
  AddText(body, "key", event.key);
  if (!event.token.IsNone()) AddToken(body, event.token);
  AddText(body, "member", event.member);
  AddText(body, "owner", event.owner);
  AddDemand(body, event.demand);
  if (event.kind == LockEvent::Kind::kValueSet) {
    AddText(body, "value", event.text);
  }
  if (event.kind == LockEvent::Kind::kRevoked) {
    AddText(body, "reason", event.text);
  }
  body["age_ms"] = absl::ToInt64Milliseconds(event.age);
  return body;
}

Json ValueToJson(const std::string& key, const LockState& lock) {
  Json body;
  AddText(body, "key", key);
  AddText(body, "value", lock.value);
  body["value_stays"] = lock.value_stays;
  return body;
}

Json StateToJson(const std::string& key, const LockState& lock) {
  Json body = ValueToJson(key, lock);
  body["holders"] = ListToJson(lock.holders, LockToJson);
  body["waiters"] = ListToJson(lock.waiters, WaiterToJson);
  body["more"] = lock.more;
  body["delay_ms"] = absl::ToInt64Milliseconds(lock.delay_remaining);
  body["events"] = ListToJson(lock.events, EventToJson);
  return body;
}

Json MemberToJson(const MemberInfo& member) {
  Json body;
  AddText(body, "name", member.name);
  body["id"] = member.id.ToString();
  body["address"] = member.address.ToString();
  body["state"] = MemberStateName(member.state);
  body["role"] = MemberRoleName(member.role);
  AddText(body, "zone", member.zone);
  body["release"] = member.release;
  return body;
}

Json RefusalToJson(const Answer& answer) {
  Json body;
  body["outcome"] = OutcomeName(answer.outcome);
  if (answer.holder.has_value()) {
    AddToken(body, answer.holder->token);
    body["holder"] = HolderToJson(*answer.holder);
  }
  if (!answer.text.empty()) AddText(body, "text", answer.text);
  return body;
}

Json RevokedToJson(const std::string& key, const LockInfo& holder) {
  Json body;
  body["outcome"] = OutcomeName(Outcome::kOk);
  AddText(body, "key", key);
  AddToken(body, holder.token);
  AddText(body, "holder", holder.holder_name);
  body["holder_id"] = holder.holder.node.ToString();
  AddText(body, "owner", holder.owner);
  // Its session goes on, and with it a holder that hangs.
  body["remaining_ms"] = absl::ToInt64Milliseconds(holder.lease_remaining);
  return body;
}

}  // namespace cachalot::tools::former
