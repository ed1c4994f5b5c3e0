#include "engine/agent/agent_core.h"

#include <utility>

#include "engine/agent/replies.h"

namespace cachalot {

AgentCore::AgentCore(const CustodianOptions& given)
    : options(given),
      grants(given.lease),
      calls(given.limits, given.lease.request_timeout),
      shares(given.limits) {
  clients
      .Add(kEmbedder, {.caller = kEmbedder.value(), .is_embedder = true},
           given.embedder)
      .is_unrestricted = true;
}

// --- Calls -------------------------------------------------------------------

RequestId AgentCore::Begin(NodeCall&& call, Request&& body, RequestId after) {
  const uint64_t caller = call.origin.client.caller;
  const CallCost cost = CostOf(call);
  shares[cost.resource].Take(caller, cost.units);
  ClientConnection* watched = nullptr;
  if (const auto* const acquire = call.as<AcquireCall>()) {
    shares[Resource::kLocks].Take(caller, acquire->terms.keys);
    shares.CountOwner(acquire->key, acquire->owner, 1);
    watched = clients.Find(acquire->lifeline);
  }
  ClientConnection* const client = clients.Find(call.origin.connection);
  const bool is_wait = call.is_wait();
  const uint64_t id = call.origin.to.id;
  const RequestId request =
      calls.Add(now.fast, std::move(call), std::move(body), outbox, after);
  if (watched != nullptr) watched->background.TryEmplace(request);
  if (client == nullptr) return request;
  ++client->pins;
  if (is_wait) client->waits.TryEmplace(id, request);
  return request;
}

NodeCall AgentCore::Take(RequestId request, const Answer& answer) {
  NodeCall call = calls.Take(request, answer);
  const uint64_t caller = call.origin.client.caller;
  const CallCost cost = CostOf(call);
  shares[cost.resource].Give(caller, cost.units);
  if (const auto* const acquire = call.as<AcquireCall>()) {
    shares[Resource::kLocks].Give(caller, acquire->terms.keys);
    shares.CountOwner(acquire->key, acquire->owner, -1);
  }
  if (!call.is_wait()) return call;
  if (ClientConnection* const client = clients.Find(call.origin.connection))
    client->waits.Erase(call.origin.to.id);
  return call;
}

void AgentCore::Finish(RequestId request, const NodeCall& call) {
  if (const auto* const acquire = call.as<AcquireCall>()) {
    if (ClientConnection* const watched = clients.Find(acquire->lifeline)) {
      watched->background.Erase(request);
      Settle(*watched);
    }
  }
  Unpin(call.origin.connection);
}

// --- Connections -------------------------------------------------------------

void AgentCore::Pin(ConnectionId id) {
  if (ClientConnection* const client = clients.Find(id)) ++client->pins;
}

void AgentCore::Unpin(ConnectionId id) {
  ClientConnection* const client = clients.Find(id);
  if (client == nullptr) return;
  --client->pins;
  Settle(*client);
}

void AgentCore::SweepIfGone(ConnectionId id, SlowInstant at) {
  ClientConnection* const client = clients.Find(id);
  if (client != nullptr && !client->is_alive()) clients.SweepAt(*client, at);
}

void AgentCore::Bind(Custody& custody, ConnectionId id) {
  const ConnectionId before = custody.bound_to;
  if (before == id) return;
  CustodyTable::Rebind(custody, id);
  if (ClientConnection* const client = clients.Find(id)) {
    client->bound.TryEmplace(custody.token);
    Settle(*client);
  }
  if (ClientConnection* const client = clients.Find(before)) {
    client->bound.Erase(custody.token);
    Settle(*client);
  }
}

void AgentCore::NameBy(Custody& custody, ConnectionId id) {
  const ConnectionId before = std::exchange(custody.named_by, id);
  if (before == id) return;
  if (ClientConnection* const client = clients.Find(id)) ++client->named;
  if (ClientConnection* const client = clients.Find(before)) --client->named;
}

// --- Promises ----------------------------------------------------------------

void AgentCore::ReplyHeld(const ReplyTo& to, Answer&& answer,
                          Custody& custody) {
  outbox.Send(to, {.answer = std::move(answer),
                   .belief = grants.Promise(now, custody),
                   .is_portable = custody.is_portable(),
                   .orders_writes = true});
}

void AgentCore::ReplyPromise(const ReplyTo& to, Custody& custody,
                             bool tells_revocation) {
  const absl::Duration left = grants.Promise(now, custody);
  if (left == absl::ZeroDuration()) {
    if (custody.is_revoked()) {
      return outbox.Send(
          to, LockNotHeld(custody.revocation, custody.revocation_text));
    }
    return outbox.Send(to, custody.is_portable()
                               ? LockNotHere()
                               : LockNotHeld(LossReason::kExpired));
  }
  AgentReply reply = tells_revocation && custody.is_revoked()
                         ? LockRevoked(custody, Outcome::kOk)
                         : AgentReply{.answer = {.outcome = Outcome::kOk}};
  reply.belief = left;
  outbox.Send(to, std::move(reply));
}

}  // namespace cachalot
