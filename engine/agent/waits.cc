#include "engine/agent/waits.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/agent/renewals.h"
#include "engine/agent/replies.h"
#include "engine/client/refusals.h"

namespace cachalot {
namespace {

// How long the grant of an acquire in the background waits for its client.
constexpr absl::Duration kFetchTimeout = absl::Seconds(5);

bool AdmitWait(const RequestingClient& requester) {
  const ClientConnection& client = requester.client;
  if (client.waits.contains(requester.to.id)) {
    requester.Refuse(Outcome::kInvalid, "the request id is already in use");
    return false;
  }
  return client.charged > 0 || client.identity.is_embedder ||
         requester.Admit(ClientTable::ResourceOf(client),
                         ClientTable::DescriptorsOf(client));
}

bool AdmitAcquire(const RequestingClient& requester,
                  const AcquireLock& request) {
  const AgentCore& core = requester.core;
  const AcquireRequest& lock = request.lock;
  const auto refuse = [&](Outcome outcome, std::string text) {
    requester.Refuse(outcome, std::move(text));
    return false;
  };
  for (const FencingToken token : lock.holding) {
    const Custody* const held = requester.FindGrant(token);
    if (held == nullptr ? !requester.claimant.is_trusted
                        : !MayUse(requester.claimant, *held)) {
      return refuse(Outcome::kNotHeld,
                    "a lock listed in `holding` is not held, or was not "
                    "acquired through this agent by this client");
    }
  }
  const size_t owned = core.shares.CountOwned(lock.owner);
  if (owned > 0 && !IsAnchor(lock.key) &&
      owned >= core.options.limits.locks_per_owner) {
    return refuse(
        Outcome::kBusy,
        absl::StrCat("owner \"", lock.owner, "\" holds or has requested ",
                     owned, " locks here, which is the limit for one owner"));
  }
  return request.in_background || AdmitWait(requester);
}

void AnswerWithEarlierGrant(const RequestingClient& requester,
                            const AcquireLock& request, Custody& granted) {
  if (granted.owner != request.lock.owner)
    return requester.Refuse(Outcome::kRefused, kOtherOwnerText);
  if (granted.is_revoked()) {
    return requester.Refuse(Outcome::kUnavailable,
                            "the grant of this request was revoked");
  }
  AgentCore& core = requester.core;
  const ConnectionId id = requester.client.id;
  const bool binds = request.terms.binding == GrantTerms::Binding::kConnection;
  core.grants.Claim(granted);
  core.NameBy(granted, id);
  core.Bind(granted, binds ? id : ConnectionId());
  core.ReplyHeld(requester.to,
                 {.outcome = Outcome::kOk,
                  .token = granted.token,
                  .values = granted.values},
                 granted);
}

// Returns whether this agent has the grant of an earlier copy.
bool AnswerRetry(const RequestingClient& requester,
                 const AcquireLock& request) {
  const GrantTerms& terms = request.terms;
  Custody* const granted =
      requester.core.grants.FindAttempt(terms.holder, terms.attempt);
  const bool is_granted =
      granted != nullptr && granted->key == request.lock.key;
  if (is_granted) AnswerWithEarlierGrant(requester, request, *granted);
  return is_granted;
}

// A lock is granted while its client is not listening. The grant is undone,
// unless a retry fetches it in time.
void KeepUnclaimed(AgentCore& core, const NodeCall& call, Custody& custody) {
  const AcquireCall& acquire = *call.as<AcquireCall>();
  const Now& now = core.now;
  absl::Duration grace;
  if (!call.is_withdrawn && acquire.background_key.empty()) {
    grace = std::min(acquire.withdraw_at - now.fast, Waits::kReconnectGrace);
  } else if (!call.is_withdrawn) {
    grace = kFetchTimeout;
    if (acquire.terms.binding == GrantTerms::Binding::kConnection)
      core.Bind(custody, acquire.lifeline);
    core.board.Post(now.fast, {.holder = acquire.terms.holder},
                    {.key = custody.key,
                     .outcome = Outcome::kOk,
                     .idempotency_key = acquire.background_key});
  }
  core.grants.ReleaseAt(custody, now.slow + grace);
}

}  // namespace

// --- Requests ----------------------------------------------------------------

// A client's own waiters must not keep it from a free lock (A5). Their retries
// must not each cost an entry in the log.
bool Waits::MayTryPastShare(const RequestingClient& requester,
                            const AcquireLock& request) const {
  const AgentCore& core = requester.core;
  const ClientIdentity& client = requester.client.identity;
  return !client.is_embedder &&
         !core.shares.Admits(client, Resource::kAcquires, request.terms.keys) &&
         core.shares.Admits(client, Resource::kTries) &&
         !held_keys_.Contains(core.now.fast, request.lock.key);
}

void Waits::Acquire(const RequestingClient& requester, GrantKeeper& keeper,
                    AcquireLock&& request) {
  if (keeper.leave().has_begun())
    return requester.Reply({.answer = MemberIsLeaving()});
  request.terms.attempt = request.attempt();
  const GrantTerms& terms = request.terms = requester.Complete(request.terms);
  // A retry replaces its earlier copy, so it takes no more of a share.
  const bool replaces =
      requester.core.calls.Copies(terms.holder, terms.attempt).size() == 1;
  const bool is_try = !replaces && MayTryPastShare(requester, request);
  if (is_try) request.in_background = false;
  if (!AdmitAcquire(requester, request)) return;
  if (terms.attempt != 0 && AnswerRetry(requester, request)) return;
  if (!replaces &&
      ((!is_try && !requester.Admit(Resource::kAcquires, terms.keys)) ||
       !requester.Admit(Resource::kLocks, terms.keys))) {
    return;
  }
  Begin(requester, keeper, std::move(request), is_try);
}

void Waits::Begin(const RequestingClient& requester, GrantKeeper& keeper,
                  AcquireLock&& request, bool is_try) {
  AgentCore& core = requester.core;
  const ClientConnection& client = requester.client;
  const GrantTerms& terms = request.terms;
  AcquireRequest& lock = request.lock;
  NodeCall call = {requester.origin(),
                   AcquireCall{lock.key, lock.owner, terms}};
  AcquireCall& acquire = *call.as<AcquireCall>();
  if (is_try)
    acquire.denied_wait = std::exchange(lock.wait, absl::ZeroDuration());
  if (request.in_background) {
    requester.Reply({.answer = {.outcome = Outcome::kOk}, .is_queued = true});
    acquire.background_key = std::move(request.idempotency_key);
    call.origin.connection = call.origin.to.connection = ConnectionId();
    if (client.has_lifeline) acquire.lifeline = client.id;
    silence_.OnBackgroundWait(core.now.fast, terms.holder);
  } else {
    silence_.OnWait(core.now.fast, client);
  }
  lock.ttl = terms.ttl;
  lock.client = client.description;
  lock.is_lent = !terms.client.is_embedder;
  lock.portable = {.holder = terms.holder, .attempt = terms.attempt};
  if (terms.holder != 0 && terms.attempt == 0)
    lock.portable.attempt = core.options.salt + core.calls.added() + 1;
  Request body = std::move(lock);
  const RequestId after = Renewals(core, keeper).TakeBackFor(body);
  core.Begin(std::move(call), std::move(body), after);
}

void Waits::Watch(const RequestingClient& requester, WatchRequest&& request) {
  if (!AdmitWait(requester) || !requester.Admit(Resource::kWatches)) return;
  AgentCore& core = requester.core;
  silence_.OnWait(core.now.fast, requester.client);
  core.Begin({requester.origin(), WatchCall()}, std::move(request));
}

void Waits::Withdraw(const RequestingClient& requester,
                     const WithdrawWait& request) {
  const RequestId* const wait = requester.client.waits.Find(request.id);
  if (wait == nullptr) {
    return requester.Refuse(Outcome::kInvalid,
                            "no such request is pending on this connection");
  }
  // The node has yet to hear of one that is deferred.
  AgentCore& core = requester.core;
  if (core.calls.at(*wait).is_queued) {
    core.Withdraw(*wait);
  } else {
    core.outbox.Add(RequestWithdrawn{*wait});
  }
  core.outbox.Send(requester.to, Answer{.outcome = Outcome::kOk});
}

// --- Answers -----------------------------------------------------------------

void Waits::OnAnswer(AgentCore& core, GrantKeeper& keeper, RequestId request,
                     NodeCall& call, Answer&& answer) {
  if (answer.outcome != Outcome::kOk)
    return Refuse(core, call, std::move(answer));
  AcquireCall& acquire = *call.as<AcquireCall>();
  const CallOrigin& origin = call.origin;
  Custody& custody = keeper.AddGranted(core, call,
                                       {.request = request,
                                        .key = std::move(acquire.key),
                                        .owner = std::move(acquire.owner),
                                        .terms = acquire.terms},
                                       answer);
  if (call.is_withdrawn || origin.to.connection == ConnectionId()) {
    core.outbox.Refuse(origin.to, Outcome::kWithdrawn, "");
    const ClientConnection* const client = core.clients.Find(origin.connection);
    if (client != nullptr && client->is_dead &&
        acquire.terms.binding == GrantTerms::Binding::kConnection) {
      return keeper.GiveBack(core, custody.token);
    }
    KeepUnclaimed(core, call, custody);
    return keeper.TellOfLeaving(core, custody);
  }
  GrantKeeper::Claim(core, custody, origin.connection);
  // The renewal of a client's new grant waits until its program names it: one
  // that is stopped never reads its answer, and must not keep the lock for
  // ever.
  if (custody.is_embedded()) Renewals(core, keeper).KeepRenewed(custody);
  if (acquire.terms.holder != 0) {
    core.ReplyHeld(origin.to, std::move(answer), custody);
  } else {
    core.outbox.Send(origin.to, std::move(answer));
  }
  keeper.TellOfLeaving(core, custody);
}

void Waits::Refuse(AgentCore& core, NodeCall& call, Answer&& answer) {
  AcquireCall& acquire = *call.as<AcquireCall>();
  if (answer.outcome == Outcome::kHeld &&
      acquire.denied_wait > absl::ZeroDuration()) {
    held_keys_.Add(core.now.fast, acquire.key);
    const ClientConnection& client = *core.clients.Find(call.origin.connection);
    answer = core.shares.Refuse(core.now.fast, client.identity,
                                client.description.view(), Resource::kAcquires);
  }
  const GrantTerms& terms = acquire.terms;
  // The outcome of a copy that a retry has replaced is no news.
  const bool is_replaced =
      answer.outcome == Outcome::kUnavailable && core.calls.HasCopies(terms);
  if (!acquire.background_key.empty() && !is_replaced) {
    core.board.Post(
        core.now.fast, {.holder = terms.holder},
        {.key = acquire.key,
         .outcome = answer.outcome,
         .text = answer.text,
         .idempotency_key = std::exchange(acquire.background_key, "")});
  }
  core.outbox.Send(call.origin.to, std::move(answer));
}

// --- Waits that end without an answer ----------------------------------------

void Waits::OnDisconnected(AgentCore& core, const ClientConnection& client) {
  for (const auto& [number, request] : client.waits) {
    if (core.calls.at(request).may_be_retried()) {
      core.calls.Detach(request, core.now.fast + kReconnectGrace);
    } else {
      core.Withdraw(request);
    }
  }
}

void Waits::OnDied(AgentCore& core, const ClientConnection& client) {
  for (const auto& [number, request] : client.waits) core.Withdraw(request);
  for (const auto& [request, none] : client.background) core.Withdraw(request);
}

// A waiter that retries at another agent before this one has left keeps its
// place.
void Waits::OnLeaveBegun(AgentCore& core, FastInstant leave_by) {
  for (const auto& [request, call] : core.calls.all()) {
    if (!call.may_be_retried()) continue;
    Refuse(core, core.calls.at(request), MemberIsLeaving());
    core.calls.Detach(request,
                      std::min(core.now.fast + kReconnectGrace / 2, leave_by));
  }
}

void Waits::OnTime(AgentCore& core) {
  for (const RequestId request :
       silence_.OnTime(core.now.fast, core.calls, core.clients, core.board)) {
    // A client that was only paused retries after this answer.
    ReplyTo& to = core.calls.at(request).origin.to;
    core.outbox.Refuse(
        to, Outcome::kUnavailable,
        "the wait has ended, because this client has sent nothing "
        "for its lease; retry it");
    to.connection = ConnectionId();
    core.Withdraw(request);
  }
}

}  // namespace cachalot
