// How the Custodian releases a bound grant of an earlier session (README.md,
// A9).

#include <algorithm>
#include <utility>

#include "engine/agent/custodian.h"
#include "engine/types/features.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

constexpr absl::Duration kLookUpPause = absl::Milliseconds(200);

}  // namespace

LapsedGrant* Custodian::KeepLapsed(const Custody& custody) {
  ClientConnection* const client = clients_.Find(custody.bound_to);
  if (client == nullptr || !custody.is_portable() ||
      custody.state != Custody::State::kHeld ||
      (features_.value_or(0) & kFeatureCustody) == 0) {
    return nullptr;
  }
  // A failed move proves neither its token nor its holder.
  LapsedGrant* const earlier = lapsed_.Find(custody.token);
  if (earlier != nullptr ? earlier->terms.holder != custody.terms.holder
                         : lapsed_.all().size() >=
                               options_.limits.locks + options_.limits.attached)
    return nullptr;
  ++client->calls;
  if (earlier != nullptr) ForgetLapsed(*earlier);
  return &lapsed_.Add({.key = custody.key,
                       .token = custody.token,
                       .terms = custody.terms,
                       .bound_to = client->id});
}

void Custodian::ForgetLapsed(LapsedGrant& grant) {
  ClientConnection& client = *clients_.Find(grant.bound_to);
  lapsed_.Remove(grant);
  --client.calls;
  clients_.Settle(client, shares_, outbox_);
}

void Custodian::AskAboutLapsed(const Now& now, LapsedGrant& grant, Kind kind,
                               Request&& body) {
  lapsed_.Await(grant, Begin({.kind = kind,
                              .connection = grant.bound_to,
                              .terms = grant.terms,
                              .key = grant.key,
                              .token = grant.token,
                              .asked_at = now.fast},
                             std::move(body)));
}

// A new session, or an answer that makes room in the lane, brings the next
// turn.
void Custodian::LookUpLapsed(const Now& now) {
  while (LapsedGrant* const grant = lapsed_.FindDue(now.fast)) {
    if (leave_.has_value() || grants_.session_end() <= now.fast ||
        !calls_.HasUpkeepRoom(grant->terms.client.caller)) {
      return;
    }
    AskAboutLapsed(now, *grant, Kind::kFindLapsed,
                   GetRequest{grant->key, grant->token});
  }
}

void Custodian::OnLapsedAnswer(const Now& now, RequestId request,
                               const Call& call, const Answer& answer) {
  LapsedGrant* const grant = lapsed_.Find(call.token);
  if (grant == nullptr || grant->request != request) return;
  if (call.kind == Kind::kReclaim && answer.outcome == Outcome::kNotHeld)
    return ForgetLapsed(*grant);
  if (answer.outcome != Outcome::kOk)
    return lapsed_.Schedule(*grant, now.fast + kLookUpPause);
  if (answer.locks.empty()) return ForgetLapsed(*grant);
  const LockInfo& lock = answer.locks.front();
  // The holder has moved it, or it ends as soon as a release could end it.
  if (lock.holder.node != node_ || !lock.revoke_reason.empty() ||
      lock.remaining <= grants_.validity_max()) {
    return ForgetLapsed(*grant);
  }
  if (clients_.Find(grant->bound_to)->is_attached())
    return lapsed_.Schedule(*grant, now.fast + lock.remaining);
  AskAboutLapsed(
      now, *grant, Kind::kReclaim,
      AcquireRequest{
          .key = grant->key,
          .ttl = std::min(lock.remaining, limits::TtlMax()),
          .owner = lock.owner,
          .portable = {.holder = grant->terms.holder, .resumes = grant->token},
          .is_lent = true});
}

void Custodian::OnReclaimed(const Now& now, RequestId request, Call&& call,
                            const Answer& answer) {
  if (grants_.Find(call.token) != nullptr)
    Drop(now, call.token, LossReason::kNone, "");
  Custody& custody =
      Add({.request = request,
           .key = std::move(call.key),
           .owner = answer.holder.has_value() ? answer.holder->owner : "",
           .token = call.token,
           .terms = call.terms,
           .state = Custody::State::kHeld,
           .is_counted_lost = true,
           .lease_end = answer.lease_end,
           .confirmed_at = call.asked_at},
          call.connection);
  grants_.AllowForOtherPromises(now, custody);
  Bind(custody, call.connection);
  custody.is_reclaimed = true;
  clients_.SweepAt(*clients_.Find(call.connection), now.slow);
  if (leave_.has_value()) TellOfLeaving(now, custody);
}

}  // namespace cachalot
