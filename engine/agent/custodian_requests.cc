// What the Custodian does with a request of a client. custodian.cc has what
// follows from the node's answers, from disconnections and from time.

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "engine/agent/custodian.h"
#include "engine/base/check.h"
#include "engine/base/overloaded.h"
#include "engine/client/refusals.h"
#include "engine/types/features.h"

namespace cachalot {

void Custodian::OnRequest(const Now& now, ConnectionId id,
                          ClientRequest&& request) {
  ClientConnection* const client = clients_.Find(id);
  CHECK(client != nullptr && client->is_open) << "connection " << id;
  client->heard_at = now.fast;
  silence_.OnHeard(now.fast, request.holder);
  const Asking asking = {
      .now = now,
      .client = *client,
      .to = {id, request.id},
      .claimant = {.client = client->identity,
                   .secret = request.secret,
                   .holder = request.holder,
                   .is_trusted =
                       id == kEmbedder ||
                       (trusts_local_users_ && !client->identity.is_remote())}};
  std::visit(Overloaded{[&](auto& what) { Serve(asking, std::move(what)); },
                        [](DriverRequest&) {
                          CHECK(false) << "the driver answers this";
                        }},
             request.what);
  clients_.Settle(*client, shares_, outbox_);
}

void Custodian::Serve(const Asking& asking, const AwaitNotices& request) {
  board_.Listen(Audience::Of(asking.claimant.secret, asking.claimant.holder,
                             asking.client.id),
                asking.to, asking.now.fast + request.wait, outbox_);
}

void Custodian::Serve(const Asking& asking, VerifyToken&& request) {
  if (request.token.IsNone()) {
    return outbox_.Refuse(asking.to, Outcome::kInvalid, "a token is required");
  }
  Ask(asking, Kind::kVerify, GetRequest{std::move(request.key), request.token});
}

void Custodian::Serve(const Asking& asking, ClusterRequest&& request) {
  Ask(asking, Kind::kOther, std::move(request.body));
}

// --- Acquires and watches ----------------------------------------------------

Custody* Custodian::FindFor(const Asking& asking, FencingToken token) {
  Custody* const custody = grants_.Find(token);
  const bool is_visible =
      custody != nullptr &&
      custody->is_embedded() == asking.client.identity.is_embedder;
  return is_visible ? custody : nullptr;
}

GrantTerms Custodian::Complete(const Asking& asking, GrantTerms terms) const {
  terms.client = asking.client.identity;
  terms.secret = asking.claimant.secret;
  terms.holder = asking.claimant.holder;
  // If this machine dies, others should wait no longer than its job may run.
  if (terms.holder != 0 && terms.renewer == Renewer::kMember &&
      terms.ttl <= limits::TtlMax()) {
    terms.ttl = std::min(terms.ttl, grants_.promise_max());
  }
  return terms;
}

Custodian::Call Custodian::CallOf(const Asking& asking, Kind kind) const {
  return {.kind = kind,
          .connection = asking.client.id,
          .to = asking.to,
          .terms = {.client = asking.client.identity},
          .asked_at = asking.now.fast};
}

bool Custodian::Admit(const Asking& asking, Resource resource, size_t units) {
  const uint64_t caller = asking.client.identity.caller;
  if (asking.client.identity.is_embedder) {
    if (shares_[resource].HasRoom(units)) return true;
    outbox_.Refuse(asking.to, Outcome::kBusy,
                   shares_.ExplainToEmbedder(resource));
    return false;
  }
  if (shares_[resource].Admits(caller, units)) return true;
  outbox_.Send(asking.to, NoteRefusal(asking.now, asking.client, resource));
  return false;
}

Answer Custodian::NoteRefusal(const Now& now, const ClientConnection& client,
                              Resource resource) {
  std::string why = shares_.Explain(resource, client.identity.caller);
  ++refusals_.count;
  refusals_.resource = resource;
  refusals_.last_at = now.fast;
  refusals_.last = absl::StrCat(client.description.view(), ": ", why);
  return {.outcome = Outcome::kBusy, .text = std::move(why)};
}

// A client's own waiters must not keep it from a free lock (A5). Their retries
// must not each cost an entry in the log.
bool Custodian::MayTryPastShare(const Asking& asking,
                                const AcquireLock& request) {
  const ClientIdentity& client = asking.client.identity;
  return !client.is_embedder &&
         !shares_[Resource::kAcquires].Admits(client.caller,
                                              request.terms.keys) &&
         shares_[Resource::kTries].Admits(client.caller) &&
         !held_keys_.Contains(asking.now.fast, request.lock.key);
}

bool Custodian::AdmitWait(const Asking& asking) {
  const ClientConnection& client = asking.client;
  if (client.waits.contains(asking.to.id)) {
    outbox_.Refuse(asking.to, Outcome::kInvalid,
                   "the request id is already in use");
    return false;
  }
  return client.charged > 0 || client.identity.is_embedder ||
         Admit(asking, ClientTable::ResourceOf(client),
               ClientTable::DescriptorsOf(client));
}

bool Custodian::AdmitAcquire(const Asking& asking, const AcquireLock& request) {
  const auto refuse = [&](Outcome outcome, std::string text) {
    outbox_.Refuse(asking.to, outcome, std::move(text));
    return false;
  };
  if (leave_.has_value()) {
    return refuse(Outcome::kLeaving, "this member is leaving the cluster");
  }
  if (IsAnchor(request.lock.key) &&
      (features_.value_or(0) & kFeatureSharedLeases) == 0) {
    return refuse(Outcome::kInvalid,
                  "a shared lease needs a ready agent, and that the upgrade to "
                  "0.11.0 is finalized");
  }
  for (const FencingToken token : request.lock.holding) {
    const Custody* const held = FindFor(asking, token);
    if (held == nullptr ? !asking.claimant.is_trusted
                        : !MayUse(asking.claimant, *held)) {
      return refuse(Outcome::kNotHeld,
                    "a lock listed in `holding` is not held, or was not "
                    "acquired through this agent by this client");
    }
  }
  const auto owned = owners_.find(request.lock.owner);
  if (owned != owners_.end() && !IsAnchor(request.lock.key) &&
      owned->second >= options_.limits.locks_per_owner) {
    return refuse(
        Outcome::kBusy,
        absl::StrCat("owner \"", request.lock.owner,
                     "\" holds or has requested ", owned->second,
                     " locks here, which is the limit for one owner"));
  }
  return request.in_background || AdmitWait(asking);
}

void Custodian::Serve(const Asking& asking, AcquireLock&& request) {
  request.terms.attempt = request.attempt();
  const GrantTerms& terms = request.terms = Complete(asking, request.terms);
  // A retry replaces its earlier copy, so it takes no more of a share.
  const bool replaces = calls_.Copies(terms.holder, terms.attempt).size() == 1;
  const bool is_try = !replaces && MayTryPastShare(asking, request);
  if (is_try) request.in_background = false;
  if (!AdmitAcquire(asking, request)) return;
  if (terms.attempt != 0 && AnswerRetry(asking, request)) return;
  if (!replaces &&
      ((!is_try && !Admit(asking, Resource::kAcquires, terms.keys)) ||
       !Admit(asking, Resource::kLocks, terms.keys))) {
    return;
  }
  Call call = CallOf(asking, Kind::kAcquire);
  call.terms = terms;
  if (is_try)
    call.denied_wait = std::exchange(request.lock.wait, absl::ZeroDuration());
  if (request.in_background) {
    outbox_.Send(call.to,
                 {.answer = {.outcome = Outcome::kOk}, .is_queued = true});
    call.background_key = std::move(request.idempotency_key);
    call.connection = call.to.connection = ConnectionId();
    if (asking.client.has_lifeline) call.lifeline = asking.client.id;
  }
  AcquireRequest& lock = request.lock;
  call.key = lock.key;
  call.owner = lock.owner;
  lock.ttl = terms.ttl;
  lock.client = asking.client.description;
  lock.is_lent = !terms.client.is_embedder;
  lock.portable = {.holder = terms.holder, .attempt = terms.attempt};
  if (terms.holder != 0 && terms.attempt == 0) {
    lock.portable.attempt = options_.salt + calls_.added() + 1;
  }
  Request body = std::move(lock);
  const RequestId after = TakeBackFor(asking.now, body);
  Begin(std::move(call), std::move(body), after);
}

// While a voter runs 0.9.0, the lock table knows no attempts, so each agent
// recognizes the retries that reach it.
bool Custodian::AnswerRetry(const Asking& asking, const AcquireLock& request) {
  const GrantTerms& terms = request.terms;
  Custody* const granted = grants_.FindAttempt(terms.holder, terms.attempt);
  if (granted != nullptr && granted->key == request.lock.key) {
    if (granted->owner != request.lock.owner) {
      outbox_.Refuse(asking.to, Outcome::kRefused, kOtherOwnerText);
    } else if (granted->is_revoked()) {
      outbox_.Refuse(asking.to, Outcome::kUnavailable,
                     "the grant of this request was revoked");
    } else {
      grants_.Claim(*granted);
      NameBy(*granted, asking.client.id);
      Bind(*granted, terms.binding == Binding::kConnection ? asking.client.id
                                                           : ConnectionId());
      ReplyHeld(asking.now, asking.to,
                {.outcome = Outcome::kOk,
                 .token = granted->token,
                 .values = granted->values},
                *granted);
    }
    return true;
  }
  if ((features_.value_or(0) & kFeaturePortableGrants) != 0) return false;
  for (const RequestId copy : calls_.Copies(terms.holder, terms.attempt)) {
    Call& earlier = calls_.at(copy);
    if (earlier.key != request.lock.key) continue;
    if (earlier.owner != request.lock.owner) {
      outbox_.Refuse(asking.to, Outcome::kRefused, kOtherOwnerText);
      return true;
    }
    outbox_.Refuse(earlier.to, Outcome::kUnavailable,
                   "a retry has replaced this request");
    earlier.to.connection = ConnectionId();
    earlier.background_key.clear();
    calls_.Withdraw(copy, outbox_);
  }
  return false;
}

void Custodian::Serve(const Asking& asking, WatchRequest&& request) {
  if (!AdmitWait(asking) || !Admit(asking, Resource::kWatches)) return;
  Begin(CallOf(asking, Kind::kWatch), std::move(request));
}

void Custodian::Serve(const Asking& asking, const WithdrawWait& request) {
  const RequestId* const wait = asking.client.waits.Find(request.id);
  if (wait == nullptr) {
    return outbox_.Refuse(asking.to, Outcome::kInvalid,
                          "no such request is pending on this connection");
  }
  // The node has yet to hear of one that is deferred.
  calls_.at(*wait).is_queued ? calls_.Withdraw(*wait, outbox_)
                             : outbox_.Add(RequestWithdrawn{*wait});
  outbox_.Send(asking.to, Answer{.outcome = Outcome::kOk});
}

void Custodian::Serve(const Asking& asking, CancelAcquire&& request) {
  const uint64_t holder = asking.claimant.holder;
  const uint64_t attempt = request.attempt();
  for (const RequestId copy : calls_.Copies(holder, attempt)) {
    if (calls_.at(copy).key == request.key) calls_.Withdraw(copy, outbox_);
  }
  Custody* const granted = grants_.FindAttempt(holder, attempt);
  if (granted != nullptr && granted->key == request.key) {
    return Release(asking, {}, *granted);
  }
  if (features_.has_value() && (*features_ & kFeaturePortableGrants) == 0) {
    return outbox_.Send(asking.to, LockNotHeld());
  }
  Ask(asking, Kind::kRelease,
      ReleaseRequest{
          .key = std::move(request.key), .holder = holder, .attempt = attempt});
}

void Custodian::Ask(const Asking& asking, Kind kind, Request&& body) {
  Call call = CallOf(asking, kind);
  if (Admit(asking, ResourceOfCall(call)))
    Begin(std::move(call), std::move(body));
}

// --- Requests of holders -----------------------------------------------------

void Custodian::Serve(const Asking& asking, RenewBatch&& request) {
  if (request.leases.empty()) {
    return outbox_.Send(asking.to, Answer{.outcome = Outcome::kOk});
  }
  Asking each = asking;
  each.to.batch = outbox_.BeginBatch(request.leases);
  uint32_t place = 0;
  for (LeaseRequest& lease : request.leases) {
    each.to.place = place++;
    if (!lease.denial.empty()) {
      outbox_.Refuse(each.to, Outcome::kInvalid, lease.denial);
      continue;
    }
    GrantRequest one = {std::move(lease.key), lease.token, "",
                        GrantRequest::Check()};
    request.terms.ttl = lease.ttl;
    if (lease.ttl != absl::ZeroDuration())
      one.what = GrantRequest::Renew{request.terms};
    Serve(each, std::move(one));
  }
}

// Only the lock table can tell which of several passes is the first.
void Custodian::Serve(const Asking& asking, PassLock&& request) {
  if (!features_.has_value()) {
    return outbox_.Refuse(asking.to, Outcome::kUnavailable,
                          "this agent has no session yet");
  }
  if ((*features_ & kFeatureSharedGrants) == 0) {
    return outbox_.Refuse(asking.to, Outcome::kInvalid,
                          "a lock can get a new secret only after the upgrade "
                          "to 0.11.0 is finalized");
  }
  if (!Admit(asking, Resource::kUpkeep)) return;
  Call call = CallOf(asking, Kind::kMove);
  call.terms = request.terms;
  call.terms.client = asking.client.identity;
  call.former_holder = asking.claimant.holder;
  call.key = std::move(request.key);
  call.token = request.token;
  if (const Custody* const here = FindFor(asking, request.token)) {
    call.owner = here->owner;
    call.terms.keys = here->terms.keys;
  }
  Move(asking.now, std::move(call));
}

void Custodian::Serve(const Asking& asking, GrantRequest&& request) {
  if (request.token.IsNone()) {
    if (std::optional<Answer> refusal =
            FindByOwner(grants_, asking.claimant, request.key, request.owner,
                        request.token)) {
      return outbox_.Send(asking.to, *std::move(refusal));
    }
  }
  Custody* const found = FindFor(asking, request.token);
  if (found == nullptr && asking.claimant.holder != 0) {
    return ServeElsewhere(asking, std::move(request));
  }
  // The node checks whether a write names one of the grant's keys.
  const bool is_write =
      std::holds_alternative<GrantRequest::Write>(request.what);
  if (found == nullptr || !MayUse(asking.claimant, *found) ||
      (!is_write && found->key != request.key)) {
    return outbox_.Send(asking.to, LockNotHeld());
  }
  Custody& custody = *found;
  if (custody.is_unclaimed()) {
    // The holder can know of the grant only from another agent.
    if (!custody.is_portable()) return outbox_.Send(asking.to, LockNotHeld());
    grants_.Claim(custody);
  }
  std::visit(Overloaded{[&](GrantRequest::Renew& how) {
                          Renew(asking, std::move(how), custody);
                        },
                        [&](GrantRequest::Check) { Check(asking, custody); },
                        [&](GrantRequest::Release& how) {
                          Release(asking, std::move(how), custody);
                        },
                        [&](GrantRequest::Write& write) {
                          Write(asking, std::move(request.key),
                                std::move(write), custody);
                        },
                        [&](GrantRequest::Unbind) { Unbind(asking, custody); },
                        [&](GrantRequest::AwaitLoss wait) {
                          AwaitLoss(asking, wait.or_revocation, custody);
                        }},
             request.what);
}

// The lock table decides whether a portable lock is the caller's.
void Custodian::ServeElsewhere(const Asking& asking, GrantRequest&& request) {
  const auto locate = [&] {
    Ask(asking, Kind::kLocate,
        GetRequest{std::move(request.key), request.token});
  };
  std::visit(Overloaded{[&](GrantRequest::Renew& how) {
                          if (!Admit(asking, Resource::kUpkeep)) return;
                          Call call = CallOf(asking, Kind::kMove);
                          call.terms = Complete(asking, how.terms);
                          call.key = std::move(request.key);
                          call.owner = std::move(request.owner);
                          call.token = request.token;
                          if (how.shared != nullptr)
                            call.shared.Make().asked = std::move(*how.shared);
                          Move(asking.now, std::move(call));
                        },
                        [&](GrantRequest::Check) { locate(); },
                        [&](GrantRequest::Release& how) {
                          Ask(asking, Kind::kRelease,
                              ReleaseRequest{.key = std::move(request.key),
                                             .token = request.token,
                                             .heir = std::move(how.heir),
                                             .is_lost = how.is_lost,
                                             .holder = asking.claimant.holder});
                        },
                        [&](GrantRequest::Write&) { locate(); },
                        [&](GrantRequest::Unbind) {
                          outbox_.Send(asking.to, LockNotHeld());
                        },
                        [&](GrantRequest::AwaitLoss) {
                          outbox_.Send(asking.to, LockNotHere());
                        }},
             request.what);
}

void Custodian::Renew(const Asking& asking, GrantRequest::Renew&& how,
                      Custody& custody) {
  const GrantTerms& terms = how.terms;
  if (how.shared != nullptr &&
      (!custody.is_portable() || !custody.is_at_node() ||
       custody.terms.holder != asking.claimant.holder)) {
    return outbox_.Send(asking.to, LockNotHeld());
  }
  if (custody.is_revoked()) {
    return outbox_.Send(asking.to, LockRevoked(custody, Outcome::kNotHeld));
  }
  if (!Admit(asking, Resource::kUpkeep)) return;
  Call call = CallOf(asking, Kind::kRenew);
  call.terms = Complete(asking, terms);
  call.terms.keys = custody.terms.keys;
  if (call.terms.holder != 0) {
    const bool binds = terms.binding == Binding::kConnection;
    const bool is_attached = IsAttached(custody);
    if (MayEnd(asking.claimant, custody, is_attached)) {
      NameBy(custody, asking.client.id);
      if (binds) {
        custody.terms.client.process = asking.client.identity.process;
        Bind(custody, asking.client.id);
      } else if (!is_attached && custody.is_portable()) {
        // A client of 0.9.1 counts on any other lock to end with its
        // connection.
        Bind(custody, ConnectionId());
      }
    } else if (binds) {
      return outbox_.Send(asking.to, LockNotHeld());
    }
    if (call.terms.ttl == absl::ZeroDuration()) {
      call.terms.ttl = custody.terms.ttl;
    }
    KeepRenewed(asking.now, custody);
  }
  if (how.shared != nullptr) call.shared.Make().asked = std::move(*how.shared);
  BeginRenewal(asking.now, std::move(call), custody);
}

// A lock that cannot move stays with a holder that comes back in time.
void Custodian::Adopt(const Asking& asking, Custody& custody) {
  custody.terms.client.process = asking.client.identity.process;
  NameBy(custody, asking.client.id);
  Bind(custody, asking.client.id);
}

void Custodian::Check(const Asking& asking, Custody& custody) {
  const bool is_orphan =
      custody.bound_to != ConnectionId() && !IsAttached(custody);
  if (is_orphan && !custody.is_revoked()) {
    if (custody.is_portable()) return outbox_.Send(asking.to, LockNotHere());
    if (MayEnd(asking.claimant, custody, /*is_attached=*/false)) {
      Adopt(asking, custody);
    }
  }
  KeepRenewed(asking.now, custody);
  const absl::Duration age = grants_.Staleness(asking.now.fast, custody);
  if (age > grants_.promise_max() / 2) {
    if (!Admit(asking, Resource::kUpkeep)) return;
    return Refresh(asking.now, custody, CallOf(asking, Kind::kRefresh));
  }
  if (age > grants_.promise_max() / 4 && !custody.is_refreshing) {
    Refresh(
        asking.now, custody,
        {.kind = Kind::kRefresh, .terms = {.client = custody.terms.client}});
  }
  ReplyPromise(asking.now, asking.to, custody,
               /*tells_revocation=*/asking.claimant.holder != 0);
}

void Custodian::AwaitLoss(const Asking& asking, bool or_revocation,
                          Custody& custody) {
  KeepRenewed(asking.now, custody);
  if (or_revocation && custody.is_revoked()) {
    return ReplyPromise(asking.now, asking.to, custody,
                        /*tells_revocation=*/true);
  }
  board_.Watch(custody.token, asking.to, or_revocation);
}

void Custodian::Release(const Asking& asking, GrantRequest::Release&& how,
                        Custody& custody) {
  if (!MayEnd(asking.claimant, custody, IsAttached(custody))) {
    return outbox_.Refuse(asking.to, Outcome::kNotHeld,
                          "a running job holds it; end that job, or use "
                          "`release --force --reason TEXT`");
  }
  // The embedder was told that it has lost the lock.
  if (custody.is_embedded() && custody.is_revoked()) how.heir.clear();
  ReleaseRequest release = {
      .key = custody.key,
      .token = custody.token,
      .heir = std::move(how.heir),
      .is_lost = how.is_lost,
      .holder = custody.is_portable() ? custody.terms.holder : 0,
      .needs_custody = !custody.is_portable()};
  if (!release.heir.empty()) {
    if (std::string fault = FindFault(release); !fault.empty()) {
      return outbox_.Refuse(asking.to, Outcome::kInvalid, std::move(fault));
    }
  }
  // It needs no admission: there are no more of these than grants.
  Call call = CallOf(asking, Kind::kRelease);
  Custody released = Drop(asking.now, release.token, LossReason::kReleased, "",
                          asking.client.id);
  call.key = std::move(released.key);
  call.owner = std::move(released.owner);
  call.token = release.token;
  Begin(std::move(call), std::move(release));
}

void Custodian::Write(const Asking& asking, std::string&& key,
                      GrantRequest::Write&& write, const Custody& custody) {
  if (!Admit(asking, Resource::kUpkeep)) return;
  Call call = CallOf(asking, Kind::kWrite);
  call.key = key;
  call.token = custody.token;
  if (custody.is_portable()) call.terms.holder = custody.terms.holder;
  Request body =
      SetValueRequest{std::move(key), custody.token, std::move(write.value),
                      write.stays, write.number};
  const RequestId after = TakeBackFor(asking.now, body);
  Begin(std::move(call), std::move(body), after);
}

void Custodian::Unbind(const Asking& asking, Custody& custody) {
  if (custody.bound_to != asking.client.id) {
    return outbox_.Send(asking.to, LockNotHeld());
  }
  if (custody.is_revoked()) {
    return outbox_.Send(
        asking.to, LockNotHeld(custody.revocation, custody.revocation_text));
  }
  // Nothing would end the renewal when the program dies.
  custody.terms.renewer = Renewer::kHolder;
  grants_.RenewAt(custody, FastInstant::Never());
  Bind(custody, ConnectionId());
  outbox_.Send(asking.to, Answer{.outcome = Outcome::kOk});
}

}  // namespace cachalot
