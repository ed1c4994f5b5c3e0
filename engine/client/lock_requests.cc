#include "engine/client/lock_requests.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/client/lease_validity.h"
#include "engine/client/refusals.h"
#include "engine/types/demand.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Who holds `key`, as `reply` says.
LockInfo HolderOf(const std::string& key, const Reply& reply) {
  return {.key = key,
          .token = reply.token,
          .holder = reply.holder,
          .holder_name = reply.holder_name,
          .owner = reply.owner,
          .remaining = std::min(reply.lease_remaining, reply.session_remaining),
          .lease_remaining = reply.lease_remaining,
          .session_remaining = reply.session_remaining,
          .demand = reply.demand,
          .is_cached = reply.is_cached};
}

// Who is in the way of `acquire`; nothing if nobody holds that lock.
std::optional<LockInfo> HolderOf(const Acquire& acquire, const Reply& reply) {
  if (reply.token.IsNone()) return std::nullopt;
  return HolderOf(PartOf(acquire, reply).key, reply);
}

// The lock table does not remember this refusal, so a copy of the command that
// is still in flight may take effect.
bool IsProvisional(const Reply& reply) {
  return reply.limit == Limit::kRequestsPerSession;
}

}  // namespace

Requester LockRequests::CallerOf(RequestId id) const {
  return {.request = id, .deadline = now_ + core_.options.request_timeout};
}

absl::Duration LockRequests::PromiseOf(absl::Duration ttl) const {
  return std::min({ttl, core_.options.promise_max, limits::ValidityMax()});
}

bool LockRequests::OnAnswered(const Reply& reply) {
  OutstandingRequest* const request = requests_.OnReply(core_, now_, reply);
  if (request == nullptr) return true;
  // From the first copy: the estimate had better be too long than too short.
  if (!request->is_queued && request->was_sent())
    core_.NoteRoundTrip(now_ - request->first_sent);
  if (request->acquire() != nullptr) return OnAcquireAnswered(*request, reply);
  if (std::holds_alternative<Release>(request->command)) {
    OnReleaseAnswered(*request, reply);
  } else if (std::holds_alternative<Renew>(request->command)) {
    OnRenewAnswered(*request, reply);
  } else if (std::holds_alternative<SetValue>(request->command)) {
    OnSetValueAnswered(*request, reply);
  } else if (std::holds_alternative<Revoke>(request->command)) {
    OnRevokeAnswered(*request, reply);
  } else {
    OnWithdrawAnswered(*request, reply);
  }
  return true;
}

// --- Acquire -----------------------------------------------------------------

void LockRequests::Submit(RequestId id, const AcquireRequest& body) {
  const bool waits = body.wait > absl::ZeroDuration();
  const absl::Duration timeout = waits ? std::min(body.wait, limits::WaitMax())
                                       : core_.options.request_timeout;
  Acquire acquire = {.key = body.key,
                     .ttl = body.ttl,
                     .waits = waits,
                     .owner = body.owner,
                     .demand = body.demand,
                     .holding = body.holding,
                     .also = body.also,
                     .is_cached = body.is_cached,
                     .client = body.client,
                     .portable = body.portable};
  absl::c_sort(acquire.holding);
  acquire.holding.erase(
      std::unique(acquire.holding.begin(), acquire.holding.end()),
      acquire.holding.end());
  // Rounded up.
  acquire.delay_ms = static_cast<uint16_t>(
      absl::ToInt64Milliseconds(body.delay + absl::Nanoseconds(999'999)));
  if (body.client.size() > limits::kClientBytesMax) {
    acquire.client.Reuse(body.client.view().substr(0, limits::kClientBytesMax));
  }
  if (body.portable.is_set()) acquire.promise = PromiseOf(body.ttl);
  requests_.Begin(core_, now_,
                  {.request = id,
                   .deadline = now_ + timeout,

                   .is_lent = body.is_lent},
                  std::move(acquire));
}

void LockRequests::OnQueued(const Reply& reply) {
  OutstandingRequest* const request = requests_.OnReply(core_, now_, reply);
  if (request == nullptr) return;
  const auto* const acquire = std::get_if<Acquire>(&request->command);
  if (acquire == nullptr || !acquire->waits) return;
  OutstandingRequests::MarkQueued(core_, now_, *request,
                                  HolderOf(*acquire, reply));
}

bool LockRequests::OnAcquireAnswered(OutstandingRequest& request,
                                     const Reply& reply) {
  // The next session repeats it.
  if (core_.session.ending().has_value()) return true;
  if (request.confirms != nullptr) {
    OnConfirmed(request, reply);
  } else if (reply.outcome == Outcome::kOk) {
    OnGranted(request, reply);
  } else if (reply.outcome == Outcome::kHeld ||
             reply.outcome == Outcome::kDeadlock) {
    OnConflict(request, reply);
  } else if (reply.outcome != Outcome::kWithdrawn) {
    OnRefused(request, reply);
  } else {
    // Only a waiter can be granted and forgotten before the member hears of it.
    if (!request.is_queued) return false;
    requests_.Reacquire(core_, now_, request);
  }
  return true;
}

// Validity counts from a time before the entry that granted the lock
// (README.md, lemma 4).
void LockRequests::OnGranted(OutstandingRequest& request, const Reply& reply) {
  const ClientSession& session = core_.session;
  Acquire& acquire = *request.acquire();
  if (!reply.owner.empty()) acquire.owner = reply.owner;
  const absl::Duration span = BeliefSpan(acquire.ttl, core_.options);
  const FastInstant lease_end =
      session.LatestTimeBefore(reply.granted_at, request.first_sent) + span;
  const absl::Duration left = lease_end - now_;
  if (left + left >= span && std::min(lease_end, session.valid_until()) > now_)
    return HandOut(request, reply.token, lease_end, reply.values);
  // Too little of the lease is known to be left, after a wait or a slow reply.
  NoteTo(core_.observer, [&] {
    return absl::StrCat("grant of ", acquire.key,
                        " is old news -> renew it first");
  });
  const Requester caller = request.caller;
  Acquire granted = std::move(acquire);
  requests_.Finish(reply.sequence);
  requests_.BeginConfirmation(core_, now_, caller, std::move(granted),
                              reply.token, reply.values);
}

void LockRequests::OnConfirmed(OutstandingRequest& request,
                               const Reply& reply) {
  if (reply.outcome == Outcome::kBusy) return;  // it is retransmitted
  if (reply.outcome != Outcome::kOk)
    return requests_.Reacquire(core_, now_, request);
  const auto& renew = std::get<Renew>(request.command);
  const FastInstant lease_end =
      request.first_sent + BeliefSpan(renew.ttl, core_.options);
  if (std::min(lease_end, core_.session.valid_until()) > now_)
    return HandOut(request, renew.token, lease_end, request.values);
  request.caller.Respond(
      core_, Outcome::kUnavailable,
      "the cluster answers too slowly for this lease; it is released");
  requests_.Abandon(core_, now_, request);
}

void LockRequests::HandOut(OutstandingRequest& request, FencingToken token,
                           FastInstant lease_end,
                           const std::vector<SharedBytes>& values) {
  const Acquire& acquire = *request.acquire();
  Answer& answer = core_.Respond(request.caller.request, Outcome::kOk);
  answer.token = token;
  answer.lease_end = lease_end;
  answer.is_portable = acquire.portable.is_set();
  // A holder need not name the owner when it moves its grant.
  if (!acquire.portable.resumes.IsNone())
    answer.holder.emplace().owner = acquire.owner;
  for (const SharedBytes& value : values)
    answer.values.emplace_back(value.view());
  // If this member joins another cluster, the tokens there must be higher.
  const uint64_t last =
      token.number() + (acquire.is_cached ? limits::kCachedTokensMax : 0);
  core_.session.NoteToken(FencingToken(std::min(last, FencingToken::kMax)));
  grants_.Add(core_, requests_, now_, request.caller, acquire, token,
              lease_end);
  requests_.Finish(request.sequence);
}

void LockRequests::OnConflict(OutstandingRequest& request, const Reply& reply) {
  Acquire& acquire = *request.acquire();
  Requester& caller = request.caller;
  // A cached lock that is not in use is released within two round trips.
  if (reply.is_cached && !acquire.waits && !caller.awaits_recall()) {
    acquire.waits = true;
    caller.try_deadline = caller.deadline;
    caller.deadline = std::min(caller.deadline, now_ + 2 * core_.FirstRetry());
    return requests_.Reacquire(core_, now_, request);
  }
  if (Answer* const answer =
          caller.Respond(core_, reply.outcome, RefusalText(acquire, reply))) {
    answer->token = reply.token;
    answer->holder = HolderOf(acquire, reply);
  }
  requests_.Finish(reply.sequence);
}

void LockRequests::OnRefused(OutstandingRequest& request, const Reply& reply) {
  const Acquire& acquire = *request.acquire();
  const bool is_portable = acquire.portable.is_set();
  if (reply.outcome == Outcome::kNotHeld && is_portable &&
      acquire.portable.resumes.IsNone() && acquire.holding.empty()) {
    request.caller.Respond(
        core_, Outcome::kUnavailable,
        "a retry has replaced this request, or its grant was revoked");
    return requests_.Finish(reply.sequence);
  }
  // The holder must also cancel a grant that could outlive this member.
  const bool is_in_doubt = IsProvisional(reply) && is_portable;
  request.caller.Respond(core_,
                         is_in_doubt ? Outcome::kUnavailable : reply.outcome,
                         RefusalText(acquire, reply));
  if (IsProvisional(reply)) return requests_.Abandon(core_, now_, request);
  requests_.Finish(reply.sequence);
}

void LockRequests::OnWithdrawAnswered(const OutstandingRequest& request,
                                      const Reply& reply) {
  // A refused one is retransmitted, because nothing else undoes the Acquire.
  if (reply.outcome != Outcome::kOk) return;
  requests_.Finish(std::get<Withdraw>(request.command).acquire);
  requests_.Finish(reply.sequence);
}

// --- Renew -------------------------------------------------------------------

void LockRequests::Submit(RequestId id, const RenewRequest& body) {
  const HeldGrant* const grant = grants_.Find(body.key, body.token);
  if (grant == nullptr) {
    core_.Respond(id, Outcome::kNotHeld);
    return;
  }
  Renew renew = {.key = body.key,
                 .token = body.token,
                 .ttl = body.ttl,
                 .shared = body.shared};
  if (grant->is_portable) renew.promise = PromiseOf(body.ttl);
  if (body.shared != nullptr) {
    // Whether or not the table attaches them, their next use is a move.
    for (const FencingToken token : body.shared->attach) {
      const HeldGrant* const attached = grants_.Find(token);
      if (attached != nullptr && attached->is_portable)
        grants_.Lose(core_, token, LossReason::kMoved);
    }
  }
  requests_.Begin(core_, now_, CallerOf(id), std::move(renew));
}

void LockRequests::OnRenewAnswered(const OutstandingRequest& request,
                                   const Reply& reply) {
  const auto& renew = std::get<Renew>(request.command);
  const bool is_renewed = reply.outcome == Outcome::kOk;
  if (HeldGrant* const held = grants_.Find(renew.key, renew.token)) {
    // The first copy may be the one that took effect.
    if (is_renewed)
      grants_.Extend(core_, requests_, now_, *held, renew.ttl,
                     request.first_sent);
    if (reply.outcome == Outcome::kNotHeld) OnRenewalRefused(*held, renew);
  }
  const HeldGrant* const grant = grants_.Find(renew.key, renew.token);
  const bool is_too_late = is_renewed && grant == nullptr;
  if (Answer* const answer = request.caller.Respond(
          core_, is_too_late ? Outcome::kNotHeld : reply.outcome)) {
    answer->token = renew.token;
    answer->shared = reply.shared;
    if (grant != nullptr) answer->lease_end = grant->lease_end;
  } else if (is_renewed && grant != nullptr) {
    HeldGrants::Notify(core_, *grant).lease_moved = true;
  }
  requests_.Finish(reply.sequence);
}

void LockRequests::OnRenewalRefused(HeldGrant& grant, const Renew& renew) {
  if (!grant.is_portable) {
    // The notice may have been lost. The holder still counts on its lease.
    grants_.MarkRevoked(core_, requests_, now_, grant,
                        "its renewal was refused");
  } else if (!grant.is_revoked()) {
    grants_.Lose(core_, renew.token, LossReason::kRevoked);
    // If it was revoked, nobody gets it before it is released.
    requests_.ReleaseInBackground(core_, now_, renew.key, renew.token,
                                  /*is_lost=*/true);
  }
}

// --- Release -----------------------------------------------------------------

void LockRequests::Submit(RequestId id, const ReleaseRequest& body) {
  const HeldGrant* const grant = grants_.Find(body.key, body.token);
  const bool is_portable = grant == nullptr || grant->is_portable;
  const bool is_undone =
      body.needs_custody && (grant != nullptr || body.holder == 0);
  if (is_portable != (body.holder != 0) && !is_undone) {
    // Only its holder knows when a portable grant is no longer in use.
    if (grant != nullptr && is_portable)
      grants_.Lose(core_, body.token, LossReason::kClosed);
    core_.Respond(id, Outcome::kNotHeld);
    return;
  }
  // Validity ends before the release is sent (README.md, lemma 5).
  if (grant != nullptr) grants_.Lose(core_, body.token, LossReason::kReleased);
  const bool has_expired = grant == nullptr && body.holder == 0;
  Release release = {.key = body.key,
                     .token = body.token,
                     .heir = body.heir,
                     .is_lost = body.is_lost || has_expired,
                     .holder = body.holder,
                     .needs_custody = body.needs_custody && is_portable,
                     .attempt = body.attempt};
  requests_.Begin(core_, now_, CallerOf(id), std::move(release));
}

void LockRequests::OnReleaseAnswered(const OutstandingRequest& request,
                                     const Reply& reply) {
  // It is retransmitted, because nothing else would release the lock.
  if (reply.outcome == Outcome::kBusy) return;
  // A portable grant may have moved here since the release was submitted. The
  // table sends kRevoked only to other sessions.
  const auto& release = std::get<Release>(request.command);
  if (release.holder != 0 && reply.outcome == Outcome::kOk &&
      grants_.Find(release.key, release.token) != nullptr) {
    grants_.Lose(core_, release.token, LossReason::kRevoked);
  }
  if (Answer* const answer = request.caller.Respond(core_, reply.outcome))
    answer->token = reply.token;
  requests_.Finish(reply.sequence);
}

// --- Set a value -------------------------------------------------------------

void LockRequests::Submit(RequestId id, const SetValueRequest& body) {
  // Only the table knows whether the key is one of several of that grant.
  if (grants_.Find(body.token) == nullptr) {
    core_.Respond(id, Outcome::kNotHeld);
    return;
  }
  requests_.Begin(core_, now_, CallerOf(id),
                  SetValue{.key = body.key,
                           .token = body.token,
                           .value = SharedBytes(body.value),
                           .stays = body.stays,
                           .number = body.number});
}

void LockRequests::OnSetValueAnswered(const OutstandingRequest& request,
                                      const Reply& reply) {
  if (IsProvisional(reply)) return;  // it is retransmitted
  request.caller.Respond(
      core_, reply.outcome,
      reply.outcome == Outcome::kInvalid
          ? "only a holder in the mode exclusive or protected-write may "
            "write the value"
          : LimitText(reply.limit));
  requests_.Finish(reply.sequence);
}

// --- Revoke ------------------------------------------------------------------

void LockRequests::Submit(RequestId id, const RevokeRequest& body) {
  requests_.Begin(
      core_, now_, CallerOf(id),
      Revoke{.key = body.key, .token = body.token, .reason = body.reason});
}

void LockRequests::OnRevokeAnswered(const OutstandingRequest& request,
                                    const Reply& reply) {
  if (IsProvisional(reply)) return;  // it is retransmitted
  const auto& revoke = std::get<Revoke>(request.command);
  std::string text = LimitText(reply.limit);
  if (reply.outcome == Outcome::kNotHeld) {
    text = revoke.token.IsNone() ? "nobody holds the lock"
                                 : "the lock is not held under this token";
  }
  Answer* const answer =
      request.caller.Respond(core_, reply.outcome, std::move(text));
  if (answer != nullptr && reply.outcome == Outcome::kOk) {
    answer->token = reply.token;
    answer->holder.emplace(HolderOf(revoke.key, reply)).revoke_reason =
        revoke.reason;
  }
  requests_.Finish(reply.sequence);
}

// A lock of this member is revoked. Nobody else gets it before its release.
void LockRequests::OnMustRelease(const Reply& reply) {
  if (HeldGrant* const grant = grants_.Find(reply.key, reply.token)) {
    return grants_.MarkRevoked(core_, requests_, now_, *grant, reply.text);
  }
  // A caller that has not received the grant yet joins the queue again.
  OutstandingRequest* const request = requests_.FindConfirmation(reply.token);
  if (request == nullptr) return;
  const Requester caller = request->caller;
  Acquire again = *request->confirms;
  requests_.Abandon(core_, now_, *request);
  requests_.Begin(core_, now_, caller, std::move(again));
}

}  // namespace cachalot
