#include "engine/agent/requesting_client.h"

#include <algorithm>
#include <utility>

#include "engine/types/limits.h"

namespace cachalot {

bool RequestingClient::Admit(Resource resource, size_t units) const {
  if (core.shares.Admits(client.identity, resource, units)) return true;
  core.outbox.Send(to, core.shares.Refuse(core.now.fast, client.identity,
                                          client.description.view(), resource));
  return false;
}

void RequestingClient::Ask(CallPurpose&& purpose, Request&& body) const {
  NodeCall call = {origin(), std::move(purpose)};
  if (Admit(CostOf(call).resource))
    core.Begin(std::move(call), std::move(body));
}

Custody* RequestingClient::FindGrant(FencingToken token) const {
  Custody* const custody = core.grants.Find(token);
  const bool is_visible = custody != nullptr &&
                          custody->is_embedded() == client.identity.is_embedder;
  return is_visible ? custody : nullptr;
}

GrantTerms RequestingClient::Complete(GrantTerms terms) const {
  terms.client = client.identity;
  terms.secret = claimant.secret;
  terms.holder = claimant.holder;
  // If this machine dies, others should wait no longer than its job may run.
  if (terms.holder != 0 && terms.renewer == GrantTerms::Renewer::kMember &&
      terms.ttl <= limits::TtlMax()) {
    terms.ttl = std::min(terms.ttl, core.grants.promise_max());
  }
  return terms;
}

}  // namespace cachalot
