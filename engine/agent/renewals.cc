#include "engine/agent/renewals.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "absl/types/span.h"
#include "engine/agent/replies.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Its holder may have asked for a long lease, and need not come back before the
// end of that lease.
bool IsUnattended(const ClientRenewal& renewal) {
  return renewal.terms.binding != GrantTerms::Binding::kConnection &&
         renewal.former_holder == 0;
}

void BeginMove(AgentCore& core, const CallOrigin& origin,
               ClientRenewal&& renewal) {
  AcquireRequest body = {.key = renewal.key,
                         .ttl = renewal.terms.ttl,
                         .owner = renewal.owner,
                         .portable = {.holder = renewal.terms.holder,
                                      .resumes = renewal.token,
                                      .former_holder = renewal.former_holder},
                         .is_lent = true};
  core.Begin({origin, MoveCall{std::move(renewal)}}, std::move(body));
}

}  // namespace

// --- For a client ------------------------------------------------------------

void Renewals::Renew(const CallOrigin& origin, ClientRenewal&& renewal,
                     Custody& custody) {
  renewal.key = custody.key;
  renewal.owner = custody.owner;
  renewal.token = custody.token;
  const absl::Duration ttl = renewal.terms.ttl;
  if (renewal.shared == nullptr)
    return RenewAlone({origin, RenewCall{std::move(renewal)}}, ttl, custody);
  RenewRequest body = {custody.key, custody.token, ttl};
  body.shared.Make() = SharedLeases::Prepare(core_, renewal);
  core_.Begin({origin, RenewCall{std::move(renewal)}}, std::move(body));
}

void Renewals::Move(const CallOrigin& origin, ClientRenewal&& renewal) {
  if (keeper_.leave().has_begun())
    return core_.outbox.Send(origin.to, MemberIsLeaving());
  if (renewal.terms.ttl != absl::ZeroDuration() && !IsUnattended(renewal))
    return BeginMove(core_, origin, std::move(renewal));
  GetRequest body = {renewal.key, renewal.token};
  core_.Begin({origin, FindTtlCall{std::move(renewal)}}, std::move(body));
}

void Renewals::Refresh(const CallOrigin& origin, Custody& custody) {
  custody.is_refreshing = true;
  const absl::Duration ttl =
      std::clamp(custody.lease_end - core_.now.fast, limits::TtlMin(),
                 std::max(core_.grants.promise_max(), limits::TtlMin()));
  RenewAlone({origin, RefreshCall{custody.token, ttl}}, ttl, custody);
}

void Renewals::RenewAlone(NodeCall&& call, absl::Duration ttl,
                          Custody& custody) {
  if (custody.is_at_node() || custody.request != RequestId()) {
    core_.Begin(std::move(call), RenewRequest{custody.key, custody.token, ttl},
                custody.is_at_node() ? RequestId() : custody.request);
    return;
  }
  // The node knows of no longer lease than the one that the move asks for.
  const AgentLease* const lease = keeper_.leases().Of(custody);
  const FastInstant now = core_.now.fast;
  if (ttl >= limits::TtlMin()) {
    ttl = std::max({ttl, custody.lease_end - now,
                    lease == nullptr ? ttl : lease->lease_end - now});
  }
  call.takes_back = custody.token;
  custody.request =
      core_.Begin(std::move(call),
                  AcquireRequest{.key = custody.key,
                                 .ttl = ttl,
                                 .owner = custody.owner,
                                 .portable = {.holder = custody.terms.holder,
                                              .resumes = custody.token},
                                 .is_lent = true});
}

// A client asks to bind a grant here, and the move fails without a verdict. The
// grant may be at this member all the same, so the agent owes its release.
void Renewals::KeepIfInDoubt(const NodeCall& call, const ClientRenewal& renewal,
                             Outcome outcome) {
  if ((outcome != Outcome::kUnavailable && outcome != Outcome::kUnknown) ||
      renewal.former_holder != 0 ||
      renewal.terms.binding != GrantTerms::Binding::kConnection ||
      core_.grants.Find(renewal.token) != nullptr) {
    return;
  }
  Custody requested = {.key = renewal.key,
                       .token = renewal.token,
                       .terms = renewal.terms,
                       .state = Custody::State::kHeld,
                       .bound_to = call.origin.connection};
  requested.terms.scope = GrantTerms::Scope::kPortable;
  if (LapsedGrant* const lapsed = keeper_.lapsed().Keep(core_, requested))
    keeper_.lapsed().Schedule(*lapsed, core_.now.fast);
}

void Renewals::OnAnswer(const NodeCall& call, FindTtlCall& find,
                        const Answer& answer) {
  KeepIfInDoubt(call, find.renewal, answer.outcome);
  if (std::optional<AgentReply> refusal = RefuseUnlessPortable(answer))
    return core_.outbox.Send(call.origin.to, *std::move(refusal));
  if (keeper_.leave().has_begun())
    return core_.outbox.Send(call.origin.to, MemberIsLeaving());
  const LockInfo& lock = answer.locks.front();
  absl::Duration& ttl = find.renewal.terms.ttl;
  if (ttl == absl::ZeroDuration()) ttl = lock.portable_ttl;
  // The node reports the lock as lost at the end of the lease that it asks for.
  if (IsUnattended(find.renewal) && ttl >= limits::TtlMin())
    ttl = std::max(ttl, lock.lease_remaining);
  BeginMove(core_, call.origin, std::move(find.renewal));
}

void Renewals::OnAnswer(RequestId request, const NodeCall& call, MoveCall& move,
                        Answer&& answer) {
  ClientRenewal& renewal = move.renewal;
  const CallOrigin& origin = call.origin;
  KeepIfInDoubt(call, renewal, answer.outcome);
  if (answer.outcome != Outcome::kOk)
    return core_.outbox.Send(origin.to, std::move(answer));
  Custody& custody = keeper_.AddGranted(core_, call,
                                        {.request = request,
                                         .key = std::move(renewal.key),
                                         .owner = std::move(renewal.owner),
                                         .terms = renewal.terms},
                                        answer);
  GrantKeeper::Claim(core_, custody, origin.connection);
  KeepRenewed(custody);
  if (renewal.shared != nullptr) {
    Renew(origin, std::move(renewal), custody);
  } else {
    core_.ReplyHeld(origin.to, std::move(answer), custody);
  }
  keeper_.TellOfLeaving(core_, custody);
}

Custody* Renewals::NoteRenewed(const NodeCall& call, FencingToken token,
                               const Answer& answer) {
  Custody* const custody = core_.grants.Find(token);
  if (custody != nullptr && answer.outcome == Outcome::kOk) {
    custody->lease_end = std::max(custody->lease_end, answer.lease_end);
    custody->confirmed_at = std::max(custody->confirmed_at, call.asked_at);
  }
  return custody;
}

// A renewal for the holder saves that of the member, unless it is shorter.
void Renewals::SkipOwnRenewal(const NodeCall& call, absl::Duration ttl,
                              Custody& custody) {
  if (custody.renew_at != FastInstant::Never() && ttl >= custody.terms.ttl)
    core_.grants.ScheduleRenewal(custody, call.asked_at);
}

void Renewals::OnAnswer(const NodeCall& call, RenewCall& renew,
                        Answer&& answer) {
  ClientRenewal& renewal = renew.renewal;
  const ReplyTo& to = call.origin.to;
  const bool is_shared = renewal.shared != nullptr;
  if (is_shared) {
    SharedLeases& leases = keeper_.leases();
    for (const NotifyHolder& revocation :
         leases.TakeReport(core_, call.asked_at, renewal, answer)) {
      keeper_.Learn(core_, leases.OnDeparture(core_, revocation));
    }
  }
  Custody* const custody = NoteRenewed(call, renewal.token, answer);
  const Outcome outcome = answer.outcome;
  const bool is_renewed = custody != nullptr && outcome == Outcome::kOk;
  if (is_renewed) SkipOwnRenewal(call, renewal.terms.ttl, *custody);
  if (custody != nullptr && custody->is_revoked())
    return core_.outbox.Send(to, LockRevoked(*custody, Outcome::kNotHeld));
  if (renewal.terms.holder == 0 ||
      (outcome != Outcome::kOk && outcome != Outcome::kNotHeld)) {
    return core_.outbox.Send(to, std::move(answer));
  }
  if (is_renewed && is_shared) {
    return core_.outbox.Send(
        to, SharedLeases::MakeReply(core_, call.asked_at, renewal, answer,
                                    *custody));
  }
  if (is_renewed) return core_.ReplyHeld(to, std::move(answer), *custody);
  // A move is followed by the shared renewal again, so a stale one could take
  // the anchor from its holder without end.
  if (is_shared) return core_.outbox.Send(to, LockNotHere());
  // It may have moved away, or this member's session may have ended.
  Move(call.origin, std::move(renewal));
}

void Renewals::OnAnswer(const NodeCall& call, const RefreshCall& refresh,
                        const Answer& answer) {
  Custody* const custody = NoteRenewed(call, refresh.token, answer);
  if (custody != nullptr) {
    custody->is_refreshing = false;
    if (answer.outcome == Outcome::kOk)
      SkipOwnRenewal(call, refresh.ttl, *custody);
  }
  const ReplyTo& to = call.origin.to;
  if (to.connection == ConnectionId()) return;
  if (custody == nullptr || (!custody->is_at_node() && !custody->is_revoked()))
    return core_.outbox.Send(to, LockNotHere());
  core_.ReplyPromise(to, *custody, /*tells_revocation=*/true);
}

// --- By the member -----------------------------------------------------------

void Renewals::KeepRenewed(Custody& custody) {
  if (custody.terms.renewer != GrantTerms::Renewer::kMember) return;
  // A proxy may keep the connection open after the holder has gone (A3).
  const ClientConnection* const client = core_.clients.Find(custody.bound_to);
  if (client != nullptr) {
    const bool is_watched = client->has_lifeline || client->is_direct;
    custody.renew_until =
        is_watched ? FastInstant::Never() : core_.now.fast + custody.terms.ttl;
  }
  if (custody.renew_at == FastInstant::Never())
    core_.grants.ScheduleRenewal(custody, custody.confirmed_at);
}

void Renewals::OnTime() {
  for (size_t i = 0; i < core_.options.limits.grants_per_turn; ++i) {
    const Custody* const custody = core_.grants.TakeRenewalDue(core_.now.fast);
    if (custody == nullptr) break;
    if (custody->is_embedded()) {
      core_.outbox.Notify(RenewalDue{custody->token});
    } else if (keeper_.leases().HasLiveBinding(core_, *custody)) {
      RenewNow(*custody);
    }
  }
}

void Renewals::OnProgress(FencingToken token, bool has_progress) {
  Custody* const custody = core_.grants.Find(token);
  if (custody == nullptr || custody->is_revoked()) return;
  custody->has_progress |= has_progress;
  if (!custody->has_progress)
    return core_.grants.RetryRenewal(*custody, core_.now.fast);
  RenewNow(*custody);
}

void Renewals::RenewNow(const Custody& custody) {
  const bool is_bounded = custody.renew_until != FastInstant::Never();
  const absl::Duration ttl =
      is_bounded
          ? std::min(custody.terms.ttl, custody.renew_until - core_.now.fast)
          : custody.terms.ttl;
  if (ttl < limits::TtlMin()) return;
  core_.Begin(
      {{custody.terms.client},
       KeepRenewedCall{custody.key, custody.token, ttl}},
      RenewRequest{.key = custody.key,
                   .token = custody.token,
                   .ttl = ttl,
                   .is_routine = custody.is_embedded() &&
                                 !custody.terms.must_progress && !is_bounded});
}

void Renewals::OnAnswer(const NodeCall& call, const KeepRenewedCall& kept,
                        const Answer& answer) {
  Custody* const custody = NoteRenewed(call, kept.token, answer);
  if (custody == nullptr) return;
  if (answer.outcome != Outcome::kOk)
    return core_.grants.RetryRenewal(*custody, core_.now.fast);
  custody->has_progress = false;
  if (custody->is_embedded()) {
    NotifyHolder notice = {.token = kept.token,
                           .belief = Belief::kHeld,
                           .lease_end = custody->lease_end};
    notice.lease_moved = true;
    core_.outbox.Notify(std::move(notice));
  }
  core_.grants.ScheduleRenewal(*custody, call.asked_at);
}

// --- Taking a grant back -----------------------------------------------------

RequestId Renewals::TakeBack(Custody& lock) {
  if (lock.request == RequestId()) Refresh({lock.terms.client}, lock);
  return lock.request;
}

RequestId Renewals::TakeBackFor(const Request& body) {
  absl::Span<const FencingToken> needed;
  if (const auto* const acquire = std::get_if<AcquireRequest>(&body)) {
    needed = acquire->holding;
  } else if (const auto* const write = std::get_if<SetValueRequest>(&body)) {
    needed = {&write->token, 1};
  }
  RequestId last;
  for (const FencingToken token : needed) {
    Custody* const lock = core_.grants.Find(token);
    if (lock != nullptr && !lock->is_at_node()) last = TakeBack(*lock);
  }
  return last;
}

void Renewals::OnTakenBack(RequestId request, const NodeCall& call,
                           Answer& answer) {
  answer = {.outcome = answer.outcome,
            .token = call.takes_back,
            .lease_end = answer.lease_end,
            .text = std::move(answer.text)};
  keeper_.Learn(core_,
                keeper_.leases().OnTakenBack(core_, request, call, answer));
}

std::optional<Answer> Renewals::Resume(RequestSubmitted&& deferred,
                                       const Answer& taken_back) {
  NodeCall& call = core_.calls.at(deferred.request);
  if (call.is_withdrawn) return Answer{.outcome = Outcome::kWithdrawn};
  if (taken_back.outcome == Outcome::kNotHeld) {
    // A revoked grant does not move, so no other agent can write for it.
    if (auto* const write = call.as<WriteCall>()) write->may_move = false;
    return Answer{.outcome = Outcome::kNotHeld,
                  .text = "the lock has ended, or is revoked"};
  }
  if (taken_back.outcome != Outcome::kOk)
    return Answer{.outcome = Outcome::kUnavailable, .text = taken_back.text};
  const FastInstant now = core_.now.fast;
  const RequestId after = TakeBackFor(deferred.body);
  auto* const acquire = std::get_if<AcquireRequest>(&deferred.body);
  if (after == RequestId() && acquire != nullptr &&
      acquire->wait > absl::ZeroDuration()) {
    acquire->wait =
        std::max(acquire->wait - (now - call.asked_at), absl::Nanoseconds(1));
  }
  core_.calls.Resume(now, std::move(deferred), after, core_.outbox);
  return std::nullopt;
}

}  // namespace cachalot
