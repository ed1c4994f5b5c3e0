#include "engine/agent/holder_requests.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "engine/agent/ownership.h"
#include "engine/agent/replies.h"
#include "engine/base/overloaded.h"
#include "engine/client/refusals.h"

namespace cachalot {

// --- Finding the grant -------------------------------------------------------

void HolderRequests::Serve(GrantRequest&& request) {
  const Claimant& claimant = requester_.claimant;
  if (request.token.IsNone()) {
    if (std::optional<Answer> refusal =
            FindByOwner(core_.grants, claimant, request.key, request.owner,
                        request.token)) {
      return core_.outbox.Send(requester_.to, *std::move(refusal));
    }
  }
  Custody* const found = requester_.FindGrant(request.token);
  if (found == nullptr && claimant.holder != 0)
    return ServeElsewhere(std::move(request));
  // The node checks whether a write names one of the grant's keys.
  const bool is_write =
      std::holds_alternative<GrantRequest::Write>(request.what);
  if (found == nullptr || !MayUse(claimant, *found))
    return requester_.Reply(LockNotHeld());
  if (!is_write && found->key != request.key) {
    return requester_.Refuse(
        Outcome::kNotHeld,
        "this token was granted for another key; name the first key of its "
        "acquire");
  }
  if (found->is_unclaimed()) {
    // The holder can know of the grant only from another agent.
    if (!found->is_portable()) return requester_.Reply(LockNotHeld());
    core_.grants.Claim(*found);
  }
  ServeHere(std::move(request), *found);
}

void HolderRequests::ServeHere(GrantRequest&& request, Custody& custody) {
  std::visit(
      Overloaded{
          [&](GrantRequest::Renew& how) { Renew(std::move(how), custody); },
          [&](GrantRequest::Check) { Check(custody); },
          [&](GrantRequest::Release& how) { Release(std::move(how), custody); },
          [&](GrantRequest::Write& write) {
            Write(std::move(request.key), std::move(write), custody);
          },
          [&](GrantRequest::Unbind) { Unbind(custody); },
          [&](GrantRequest::AwaitLoss wait) {
            AwaitLoss(wait.or_revocation, custody);
          }},
      request.what);
}

// The lock table decides whether a portable lock is the caller's.
void HolderRequests::ServeElsewhere(GrantRequest&& request) {
  const auto move_here = [&](GrantRequest::Renew& how) {
    if (!requester_.Admit(Resource::kUpkeep)) return;
    ClientRenewal renewal = {std::move(request.key), std::move(request.owner),
                             request.token, requester_.Complete(how.terms)};
    if (how.shared != nullptr)
      renewal.shared.Make().asked = std::move(*how.shared);
    renewals().Move(requester_.origin(), std::move(renewal));
  };
  const auto release = [&](GrantRequest::Release& how) {
    requester_.Ask(ReleaseCall(),
                   ReleaseRequest{.key = std::move(request.key),
                                  .token = request.token,
                                  .heir = std::move(how.heir),
                                  .is_lost = how.is_lost,
                                  .holder = requester_.claimant.holder});
  };
  const auto locate = [&] {
    requester_.Ask(LocateCall(),
                   GetRequest{std::move(request.key), request.token});
  };
  std::visit(
      Overloaded{
          move_here, release, [&](GrantRequest::Check) { locate(); },
          [&](GrantRequest::Write&) { locate(); },
          [&](GrantRequest::Unbind) { requester_.Reply(LockNotHeld()); },
          [&](GrantRequest::AwaitLoss) { requester_.Reply(LockNotHere()); }},
      request.what);
}

void HolderRequests::Serve(RenewBatch&& request) {
  if (request.leases.empty())
    return requester_.Reply({.answer = {.outcome = Outcome::kOk}});
  RequestingClient each = requester_;
  each.to.batch = core_.outbox.BeginBatch(request.leases);
  uint32_t place = 0;
  for (LeaseRequest& lease : request.leases) {
    each.to.place = place++;
    if (!lease.denial.empty()) {
      each.Refuse(Outcome::kInvalid, lease.denial);
      continue;
    }
    GrantRequest one = {std::move(lease.key), lease.token, "",
                        GrantRequest::Check()};
    request.terms.ttl = lease.ttl;
    if (lease.ttl != absl::ZeroDuration())
      one.what = GrantRequest::Renew{request.terms};
    HolderRequests(each, keeper_).Serve(std::move(one));
  }
}

// Only the lock table can tell which of several passes is the first.
void HolderRequests::Serve(PassLock&& request) {
  if (!requester_.Admit(Resource::kUpkeep)) return;
  ClientRenewal renewal = {.key = std::move(request.key),
                           .token = request.token,
                           .terms = request.terms,
                           .former_holder = requester_.claimant.holder};
  renewal.terms.client = requester_.client.identity;
  if (const Custody* const here = requester_.FindGrant(request.token)) {
    renewal.owner = here->owner;
    renewal.terms.keys = here->terms.keys;
  }
  renewals().Move(requester_.origin(), std::move(renewal));
}

void HolderRequests::Serve(CancelAcquire&& request) {
  const uint64_t holder = requester_.claimant.holder;
  const uint64_t attempt = request.attempt();
  for (const RequestId copy : core_.calls.Copies(holder, attempt)) {
    if (core_.calls.at(copy).as<AcquireCall>()->key == request.key)
      core_.Withdraw(copy);
  }
  Custody* const granted = core_.grants.FindAttempt(holder, attempt);
  if (granted != nullptr && granted->key == request.key)
    return Release({}, *granted);
  requester_.Ask(ReleaseCall(), ReleaseRequest{.key = std::move(request.key),
                                               .holder = holder,
                                               .attempt = attempt});
}

void HolderRequests::Serve(VerifyToken&& request) {
  if (request.token.IsNone())
    return requester_.Refuse(Outcome::kInvalid, "a token is required");
  requester_.Ask(VerifyCall(),
                 GetRequest{std::move(request.key), request.token});
}

// --- A grant that this agent has ---------------------------------------------

void HolderRequests::Renew(GrantRequest::Renew&& how, Custody& custody) {
  if (how.shared != nullptr &&
      (!custody.is_portable() || !custody.is_at_node() ||
       custody.terms.holder != requester_.claimant.holder)) {
    return requester_.Reply(LockNotHeld());
  }
  if (custody.is_revoked())
    return requester_.Reply(LockRevoked(custody, Outcome::kNotHeld));
  if (!requester_.Admit(Resource::kUpkeep)) return;
  ClientRenewal renewal = {.terms = requester_.Complete(how.terms)};
  GrantTerms& terms = renewal.terms;
  terms.keys = custody.terms.keys;
  if (terms.holder != 0) {
    if (!Rebind(terms.binding, custody)) return requester_.Reply(LockNotHeld());
    if (terms.ttl == absl::ZeroDuration()) terms.ttl = custody.terms.ttl;
    renewals().KeepRenewed(custody);
  }
  if (how.shared != nullptr)
    renewal.shared.Make().asked = std::move(*how.shared);
  renewals().Renew(requester_.origin(), std::move(renewal), custody);
}

bool HolderRequests::Rebind(GrantTerms::Binding binding, Custody& custody) {
  const bool binds = binding == GrantTerms::Binding::kConnection;
  const bool is_live = HasLiveBinding(custody);
  if (!MayEnd(requester_.claimant, custody, is_live)) return !binds;
  if (binds) {
    Adopt(custody);
    return true;
  }
  core_.NameBy(custody, requester_.client.id);
  // A lock that cannot move still ends with its connection.
  if (!is_live && custody.is_portable()) core_.Bind(custody, ConnectionId());
  return true;
}

void HolderRequests::Adopt(Custody& custody) {
  const ClientConnection& client = requester_.client;
  custody.terms.client.process = client.identity.process;
  core_.NameBy(custody, client.id);
  core_.Bind(custody, client.id);
}

void HolderRequests::Check(Custody& custody) {
  const Claimant& claimant = requester_.claimant;
  const bool is_orphan =
      custody.bound_to != ConnectionId() && !HasLiveBinding(custody);
  if (is_orphan && !custody.is_revoked()) {
    if (custody.is_portable()) return requester_.Reply(LockNotHere());
    // A lock that cannot move stays with a holder that comes back in time.
    if (MayEnd(claimant, custody, /*is_attached=*/false)) Adopt(custody);
  }
  renewals().KeepRenewed(custody);
  const absl::Duration age = core_.grants.Staleness(core_.now.fast, custody);
  if (age > core_.grants.promise_max() / 2) {
    if (!requester_.Admit(Resource::kUpkeep)) return;
    return renewals().Refresh(requester_.origin(), custody);
  }
  if (age > core_.grants.promise_max() / 4 && !custody.is_refreshing)
    renewals().Refresh({custody.terms.client}, custody);
  core_.ReplyPromise(requester_.to, custody,
                     /*tells_revocation=*/claimant.holder != 0);
}

void HolderRequests::AwaitLoss(bool or_revocation, Custody& custody) {
  renewals().KeepRenewed(custody);
  if (or_revocation && custody.is_revoked())
    return core_.ReplyPromise(requester_.to, custody,
                              /*tells_revocation=*/true);
  core_.board.Watch(custody.token, requester_.to, or_revocation);
}

void HolderRequests::Release(GrantRequest::Release&& how, Custody& custody) {
  if (!MayEnd(requester_.claimant, custody, HasLiveBinding(custody))) {
    return requester_.Refuse(Outcome::kNotHeld,
                             "a running job holds it; end that job, or use "
                             "`release --force --reason TEXT`");
  }
  // The embedder was told that it has lost the lock.
  if (custody.is_embedded() && custody.is_revoked()) how.heir.clear();
  const FencingToken token = custody.token;
  ReleaseRequest release = {
      .key = custody.key,
      .token = token,
      .heir = std::move(how.heir),
      .is_lost = how.is_lost,
      .holder = custody.is_portable() ? custody.terms.holder : 0,
      .needs_custody = !custody.is_portable()};
  if (!release.heir.empty()) {
    if (std::string fault = FindFault(release); !fault.empty())
      return requester_.Refuse(Outcome::kInvalid, std::move(fault));
  }
  // It needs no admission: there are no more of these than grants.
  Custody released = keeper_.Drop(core_, token, LossReason::kReleased, "",
                                  requester_.client.id);
  core_.Begin(
      {requester_.origin(),
       ReleaseCall{std::move(released.key), std::move(released.owner), token}},
      std::move(release));
}

void HolderRequests::Write(std::string&& key, GrantRequest::Write&& write,
                           const Custody& custody) {
  if (!requester_.Admit(Resource::kUpkeep)) return;
  NodeCall call = {requester_.origin(),
                   WriteCall{key, custody.token, custody.is_portable()}};
  Request body =
      SetValueRequest{std::move(key), custody.token, std::move(write.value),
                      write.stays, write.number};
  const RequestId after = renewals().TakeBackFor(body);
  core_.Begin(std::move(call), std::move(body), after);
}

void HolderRequests::Unbind(Custody& custody) {
  if (custody.bound_to != requester_.client.id)
    return requester_.Reply(LockNotHeld());
  if (custody.is_revoked()) {
    return requester_.Reply(
        LockNotHeld(custody.revocation, custody.revocation_text));
  }
  // Nothing would end the renewal when the program dies.
  custody.terms.renewer = GrantTerms::Renewer::kHolder;
  core_.grants.RenewAt(custody, FastInstant::Never());
  core_.Bind(custody, ConnectionId());
  requester_.Reply({.answer = {.outcome = Outcome::kOk}});
}

// --- Answers -----------------------------------------------------------------

void HolderRequests::OnAnswer(AgentCore& core, const NodeCall& call,
                              WriteCall& write, Answer&& answer) {
  // The grant may only have moved, and kNotHeld is final for a client.
  if (answer.outcome != Outcome::kNotHeld || !write.may_move)
    return core.outbox.Send(call.origin.to, std::move(answer));
  core.Begin({call.origin, LocateCall()},
             GetRequest{std::move(write.key), write.token});
}

void HolderRequests::OnAnswer(AgentCore& core, const NodeCall& call,
                              LocateCall /*locate*/, const Answer& answer) {
  core.outbox.Send(call.origin.to,
                   RefuseUnlessPortable(answer).value_or(LockNotHere()));
}

void HolderRequests::OnAnswer(AgentCore& core, const NodeCall& call,
                              VerifyCall /*verify*/, Answer&& answer) {
  const bool is_missing =
      answer.outcome == Outcome::kOk && answer.locks.empty();
  core.outbox.Send(call.origin.to,
                   is_missing ? TokenNotHeld() : std::move(answer));
}

}  // namespace cachalot
