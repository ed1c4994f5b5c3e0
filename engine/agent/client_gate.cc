#include "engine/agent/client_gate.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"

namespace cachalot {

void ClientGate::OnConnected(AgentCore& core,
                             ClientConnected&& connected) const {
  CHECK(!connected.names.empty()) << "connection " << connected.connection;
  ClientConnection& client =
      core.clients.Add(connected.connection, connected.identity,
                       std::move(connected.description));
  client.names = std::move(connected.names);
  client.heard_at = core.now.fast;
  client.is_unrestricted = AllowsEverything(client);
}

void ClientGate::OnAccessChanged(AgentCore& core, AccessChanged&& access) {
  access_ = std::move(access);
  for (const auto& [id, client] : core.clients.all())
    core.clients.Find(id)->is_unrestricted = AllowsEverything(client);
}

// --- Who asks ----------------------------------------------------------------

void ClientGate::Seal(AgentCore& core, ClientConnection& client,
                      RequestReceived& received) {
  if (std::exchange(received.is_sealed, true) || client.identity.is_embedder)
    return;
  ClientRequest& request = received.request;
  const auto digest = core.options.functions.value.digest;
  const auto conceal = [digest](uint64_t secret) {
    return secret == 0 ? 0 : digest("", secret);
  };
  // A client takes a lock through the local socket, and renews it at another
  // agent with its certificate. Its secret proves that it had the first name.
  const bool is_renamed = request.secret != 0 && !request.first_caller.empty();
  const std::string& name =
      is_renamed ? request.first_caller : client.names.front();
  ClientConnection::Digests& last = client.last_digests.value;
  if (last.holder == 0 || last.secret != request.secret || last.name != name) {
    last = {.name = name,
            .secret = request.secret,
            .holder = digest(name, request.secret),
            .concealed = conceal(request.secret)};
  }
  if (auto* const pass = request.as<PassLock>()) {
    pass->terms.holder = digest(name, pass->terms.secret);
    pass->terms.secret = conceal(pass->terms.secret);
  }
  request.holder = request.is_portable ? last.holder : 0;
  request.secret = last.concealed;
}

Claimant ClientGate::Identify(const ClientConnection& client,
                              const ClientRequest& request) const {
  const ClientIdentity& identity = client.identity;
  const bool is_neighbor = access_.trusts_local_users && !identity.is_remote();
  return {.client = identity,
          .secret = request.secret,
          .holder = request.holder,
          .is_trusted =
              identity.is_embedder || (is_neighbor && client.is_unrestricted),
          .may_borrow_secret = is_neighbor};
}

// --- What it may ask for -----------------------------------------------------

bool ClientGate::Allows(const ClientConnection& client,
                        const Need& need) const {
  return absl::c_any_of(access_.rules, [&](const AccessRule& rule) {
    return rule.Allows(client.names, need);
  });
}

bool ClientGate::AllowsEverything(const ClientConnection& client) const {
  const auto has = [&](Right right) {
    return Allows(client, {right, {.is_prefix = true}});
  };
  return client.identity.is_embedder ||
         (has(Right::kAcquire) && has(Right::kForce) &&
          has(Right::kAdminister));
}

std::string ClientGate::Screen(AgentCore& core, const ClientConnection& client,
                               ClientRequest& request) const {
  if (client.is_unrestricted) return "";
  const auto explain = core.options.functions.value.explain_denial;
  return FindDenial(request, [&](const Need& need) -> std::string {
    if (Allows(client, need)) return "";
    std::string text = explain == nullptr ? "access denied"
                                          : explain(client.names.front(), need);
    // Without a shared lease, the client renews each lock alone. Only a denial
    // of that renewal is a problem.
    if (!IsAnchor(request.key())) core.outbox.Add(LogDenial{client.id, text});
    return text;
  });
}

std::vector<std::string> ClientGate::ListScopes(
    const ClientConnection& client) const {
  std::vector<std::string> scopes;
  for (const AccessRule& rule : access_.rules) {
    if (rule.keys.is_prefix && rule.keys.text.size() <= kScopeBytesMax &&
        scopes.size() < kScopesMax &&
        rule.Allows(client.names, {Right::kAcquire, rule.keys})) {
      scopes.push_back(rule.keys.text);
    }
  }
  // A client takes the first that fits, so the widest comes first.
  std::ranges::sort(scopes);
  return scopes;
}

bool ClientGate::Admit(AgentCore& core, ClientConnection& client,
                       RequestReceived& received) const {
  ClientRequest& request = received.request;
  const ReplyTo to = {client.id, request.id};
  if (std::string denial = Screen(core, client, request); !denial.empty()) {
    core.outbox.Send(to, {.answer = {.outcome = Outcome::kInvalid,
                                     .text = std::move(denial)},
                          .is_denied = true});
    return false;
  }
  // The agent stalls, and the client gives up on its PassLock. Nobody may know
  // the new secret any more, so the lock must keep the old one.
  if (received.has_hung_up && request.is<PassLock>()) {
    core.outbox.Refuse(to, Outcome::kUnavailable,
                       "the secret was not replaced, because the client "
                       "has closed its connection");
    return false;
  }
  client.heard_at = core.now.fast;
  if (!request.is_for_driver()) return true;
  if (request.is_greeting) {
    client.greets |= received.is_concurrent;
    core.outbox.Add(SendGreeting{client.id, request.id, client.names.front(),
                                 ListScopes(client)});
  } else {
    core.outbox.Add(PassToDriver{client.id, std::move(request)});
  }
  return false;
}

}  // namespace cachalot
