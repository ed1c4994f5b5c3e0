#include "tools/agent/json/lock_json.h"

#include "absl/time/time.h"
#include "engine/types/demand.h"

namespace cachalot::tools {
namespace {

// "mode", or "permits" and "takes".
void AddDemand(JsonWriter& body, const Demand& demand) {
  if (demand.permits == 0) {
    body.Add("mode", LockModeName(demand.mode));
  } else {
    body.Add("permits", demand.permits);
    body.Add("takes", demand.takes);
  }
}

// The lock's lease, its session's, and the earlier end of the two.
void AddTimesLeft(JsonWriter& body, const LockInfo& lock) {
  body.Add("remaining_ms", absl::ToInt64Milliseconds(lock.remaining));
  body.Add("lease_remaining_ms",
           absl::ToInt64Milliseconds(lock.lease_remaining));
  body.Add("session_remaining_ms",
           absl::ToInt64Milliseconds(lock.session_remaining));
}

void WriteHolder(JsonWriter& body, const LockInfo& lock) {
  AddToken(body, lock.token);
  body.AddText("name", lock.holder_name);
  body.Add("id", lock.holder.node.ToString());
  body.AddText("owner", lock.owner);
  AddTimesLeft(body, lock);
}

}  // namespace

void AddToken(JsonWriter& body, const FencingToken& token) {
  // As text: many readers of JSON keep 53 bits of a number.
  body.Add("token", token.ToString());
}

void AddHolder(JsonWriter& body, const Answer& answer) {
  if (answer.holder.has_value()) {
    body.AddObject("holder", [&] { WriteHolder(body, *answer.holder); });
  }
}

void WriteLock(JsonWriter& body, const LockInfo& lock) {
  body.AddText("key", lock.key);
  body.Add("waiters", lock.waiters);
  if (lock.has_value) body.Add("value_stays", lock.value_stays);
  if (lock.delay_remaining > absl::ZeroDuration()) {
    body.Add("delay_ms", absl::ToInt64Milliseconds(lock.delay_remaining));
  }
  if (lock.token.IsNone()) return;
  AddToken(body, lock.token);
  body.AddText("holder", lock.holder_name);
  body.Add("holder_id", lock.holder.node.ToString());
  body.AddText("owner", lock.owner);
  if (!lock.client.empty()) {
    body.AddText("client", lock.client);
    body.Add("held_ms", absl::ToInt64Milliseconds(lock.held_for));
  }
  AddTimesLeft(body, lock);
  AddDemand(body, lock.demand);
  if (lock.is_cached) body.Add("cached", true);
  if (!lock.revoke_reason.empty()) body.AddText("revoked", lock.revoke_reason);
  if (!lock.waits_for.empty()) body.AddText("waits_for", lock.waits_for);
}

void WriteWaiter(JsonWriter& body, const WaiterInfo& waiter) {
  body.AddText("waiter", waiter.name);
  body.Add("node", waiter.session.node.ToString());
  body.AddText("owner", waiter.owner);
  if (!waiter.client.empty()) {
    body.AddText("client", waiter.client);
    body.Add("waited_ms", absl::ToInt64Milliseconds(waiter.waited));
  }
  AddDemand(body, waiter.demand);
  if (!waiter.waits_for.empty()) body.AddText("waits_for", waiter.waits_for);
}

void WriteEvent(JsonWriter& body, const LockEvent& event) {
  body.Add("event", LockEventName(event.kind));
  body.AddText("key", event.key);
  if (!event.token.IsNone()) AddToken(body, event.token);
  body.AddText("member", event.member);
  body.AddText("owner", event.owner);
  AddDemand(body, event.demand);
  if (event.kind == LockEvent::Kind::kValueSet) {
    body.AddText("value", event.text);
  }
  if (event.kind == LockEvent::Kind::kRevoked) {
    body.AddText("reason", event.text);
  }
  body.Add("age_ms", absl::ToInt64Milliseconds(event.age));
}

void WriteValue(JsonWriter& body, const std::string& key,
                const LockState& lock) {
  body.AddText("key", key);
  body.AddText("value", lock.value);
  body.Add("value_stays", lock.value_stays);
}

void WriteState(JsonWriter& body, const std::string& key,
                const LockState& lock) {
  WriteValue(body, key, lock);
  body.AddList("holders", lock.holders, WriteLock);
  body.AddList("waiters", lock.waiters, WriteWaiter);
  body.Add("more", lock.more);
  body.Add("delay_ms", absl::ToInt64Milliseconds(lock.delay_remaining));
  body.AddList("events", lock.events, WriteEvent);
}

void WriteMember(JsonWriter& body, const MemberInfo& member) {
  body.AddText("name", member.name);
  body.Add("id", member.id.ToString());
  body.Add("address", member.address.ToString());
  body.Add("state", MemberStateName(member.state));
  body.Add("role", MemberRoleName(member.role));
  body.AddText("zone", member.zone);
  body.Add("release", member.release);
}

void WriteRefusal(JsonWriter& body, const Answer& answer) {
  body.Add("outcome", OutcomeName(answer.outcome));
  AddHolder(body, answer);
  if (!answer.text.empty()) body.AddText("text", answer.text);
}

void WriteRevoked(JsonWriter& body, const std::string& key,
                  const LockInfo& holder) {
  body.Add("outcome", OutcomeName(Outcome::kOk));
  AddRevoked(body, key, holder);
}

void AddRevoked(JsonWriter& body, const std::string& key,
                const LockInfo& holder) {
  body.AddText("key", key);
  AddToken(body, holder.token);
  body.AddText("holder", holder.holder_name);
  body.Add("holder_id", holder.holder.node.ToString());
  body.AddText("owner", holder.owner);
  // Its session goes on, and with it a holder that hangs.
  body.Add("remaining_ms", absl::ToInt64Milliseconds(holder.lease_remaining));
}

}  // namespace cachalot::tools
