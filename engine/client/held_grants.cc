#include "engine/client/held_grants.h"

#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/in_place.h"
#include "engine/client/lease_validity.h"

namespace cachalot {
namespace {

// Takes a few hundred microseconds.
constexpr size_t kRechecksPerStep = 2048;
constexpr absl::Duration kPauseBetweenLosses = absl::Milliseconds(1);

}  // namespace

void HeldGrants::Add(ClientCore& core, OutstandingRequests& requests,
                     FastInstant now, const Requester& caller,
                     const Acquire& acquire, FencingToken token,
                     FastInstant lease_end) {
  // A move or a retry has brought a grant that this member has already.
  if (grants_.contains(token)) Lose(core, token, LossReason::kRevoked);
  FollowSession(core, requests, now);
  const InPlace made([&] {
    return HeldGrant{.request = caller.request,
                     .key = acquire.key,
                     .token = token,
                     .is_portable = acquire.portable.is_set(),
                     .is_lent = caller.is_lent,
                     .ttl = acquire.ttl,
                     .lease_end = lease_end};
  });
  Recheck(core, requests, now,
          grants_.try_emplace(grants_.end(), token, made)->second);
}

void HeldGrants::Extend(ClientCore& core, OutstandingRequests& requests,
                        FastInstant now, HeldGrant& grant, absl::Duration ttl,
                        FastInstant sent_at) {
  grant.ttl = ttl;
  grant.lease_end =
      std::max(grant.lease_end, sent_at + BeliefSpan(ttl, core.options));
  Recheck(core, requests, now, grant);
}

void HeldGrants::MarkRevoked(ClientCore& core, OutstandingRequests& requests,
                             FastInstant now, HeldGrant& grant,
                             const std::string& reason) {
  if (grant.is_revoked()) return;
  grant.revoke_reason = reason;
  grant.belief = Belief::kSuspect;
  NotifyHolder& notice = Notify(core, grant);
  notice.reason = LossReason::kRevoked;
  notice.text = reason;
  Recheck(core, requests, now, grant);
}

NotifyHolder& HeldGrants::Notify(ClientCore& core, const HeldGrant& grant) {
  return core.output.notices.emplace_back(
      NotifyHolder{.request = grant.request,
                   .key = grant.key,
                   .token = grant.token,
                   .belief = grant.belief,
                   .lease_end = grant.lease_end});
}

// --- Time --------------------------------------------------------------------

// Notifies the holder of any change, and sets the grant's timer.
void HeldGrants::Recheck(ClientCore& core, OutstandingRequests& requests,
                         FastInstant now, HeldGrant& grant) {
  if (std::min(grant.lease_end, core.session.valid_until()) <= now)
    return Expire(core, requests, now, grant);
  const FastInstant suspect_from = grant.lease_end - grant.ttl / 3;
  const bool is_lease_suspect = suspect_from <= now;
  const Belief belief =
      is_lease_suspect || is_session_suspect_ || grant.is_revoked()
          ? Belief::kSuspect
          : Belief::kHeld;
  if (belief != grant.belief) {
    grant.belief = belief;
    Notify(core, grant);
  }
  const FastInstant next_check =
      is_lease_suspect ? grant.lease_end : suspect_from;
  if (next_check == grant.next_check) return;
  if (grant.next_check != FastInstant::Never())
    timers_.Erase({grant.next_check, grant.token});
  grant.next_check = next_check;
  timers_.TryEmplace({next_check, grant.token});
}

void HeldGrants::Expire(ClientCore& core, OutstandingRequests& requests,
                        FastInstant now, const HeldGrant& grant) {
  const std::string key = grant.key;
  const FencingToken token = grant.token;
  const bool is_lent = grant.is_lent;
  has_lost_lent_grant_ |= is_lent && !grant.is_portable;
  Lose(core, token,
       grant.is_revoked() ? LossReason::kRevoked : LossReason::kExpired,
       grant.revoke_reason);
  // For the cluster the lease may still run.
  if (!is_lent)
    requests.ReleaseInBackground(core, now, key, token, /*is_lost=*/true);
}

void HeldGrants::FollowSession(ClientCore& core, OutstandingRequests& requests,
                               FastInstant now) {
  const bool is_suspect = core.session.suspect_from() <= now;
  if (is_suspect == is_session_suspect_) return;
  is_session_suspect_ = is_suspect;
  recheck_from_ = FencingToken();
  RecheckBatch(core, requests, now);
}

// kSuspect is only a warning, so some holders may get it a little later. A step
// that notified 100,000 of them would delay everything else.
void HeldGrants::RecheckBatch(ClientCore& core, OutstandingRequests& requests,
                              FastInstant now) {
  next_batch_ = FastInstant::Never();
  auto next = grants_.lower_bound(recheck_from_);
  for (size_t i = 0; i < kRechecksPerStep && next != grants_.end(); ++i)
    Recheck(core, requests, now, (next++)->second);
  if (next == grants_.end()) return;
  recheck_from_ = next->first;
  next_batch_ = now + absl::Nanoseconds(1);
}

void HeldGrants::FireTimers(ClientCore& core, OutstandingRequests& requests,
                            FastInstant now) {
  if (core.session.valid_until() <= now) {
    while (!grants_.empty())
      Expire(core, requests, now, grants_.begin()->second);
  }
  while (!timers_.empty() && timers_.front().first.first <= now)
    Recheck(core, requests, now, grants_.at(timers_.front().first.second));
  FollowSession(core, requests, now);
  if (next_batch_ <= now) RecheckBatch(core, requests, now);
}

FastInstant HeldGrants::NextDeadline(const ClientSession& session) const {
  if (grants_.empty() || session.ending().has_value()) return next_batch_;
  return std::min(
      {next_batch_, timers_.front().first.first,
       is_session_suspect_ ? session.valid_until() : session.suspect_from()});
}

// --- Losses ------------------------------------------------------------------

void HeldGrants::Lose(ClientCore& core, FencingToken token, LossReason reason,
                      absl::string_view text) {
  const auto found = FindOldestFirst(grants_, token);
  CHECK(found != grants_.end());
  const HeldGrant& grant = found->second;
  // A revocation is reported before the table ends a portable grant.
  if (reason == LossReason::kRevoked && grant.is_portable &&
      !grant.is_revoked()) {
    reason = LossReason::kMoved;
  }
  core.output.notices.emplace_back(InPlace([&] {
    return NotifyHolder{.request = grant.request,
                        .key = grant.key,
                        .token = grant.token,
                        .belief = Belief::kLost,
                        .reason = reason,
                        .text = {text.begin(), text.end()}};
  }));
  timers_.Erase({grant.next_check, token});
  grants_.erase(found);
}

void HeldGrants::LoseAll(ClientCore& core, LossReason reason) {
  has_lost_lent_grant_ = false;
  while (!grants_.empty()) Lose(core, grants_.begin()->first, reason);
  next_batch_ = FastInstant::Never();
}

void HeldGrants::LoseBatch(ClientCore& core, FastInstant now,
                           LossReason reason) {
  for (size_t lost = 0; lost < core.options.losses_per_step && !grants_.empty();
       ++lost) {
    const HeldGrant& grant = grants_.begin()->second;
    has_lost_lent_grant_ |= grant.is_lent && !grant.is_portable;
    Lose(core, grant.token, reason);
  }
  next_batch_ =
      grants_.empty() ? FastInstant::Never() : now + kPauseBetweenLosses;
}

// --- Views -------------------------------------------------------------------

HeldGrant* HeldGrants::Find(absl::string_view key, FencingToken token) {
  const auto found = FindOldestFirst(grants_, token);
  return found != grants_.end() && found->second.key == key ? &found->second
                                                            : nullptr;
}

const HeldGrant* HeldGrants::Find(FencingToken token) const {
  const auto found = grants_.find(token);
  return found == grants_.end() ? nullptr : &found->second;
}

void HeldGrants::CheckInvariants(const ClientSession& session) const {
  CHECK(timers_.size() == grants_.size());
  for (const auto& [token, grant] : grants_)
    CHECK(timers_.contains({grant.next_check, token}));
  CHECK(session.ending().has_value() ? next_batch_ != FastInstant::Never()
                                     : session.is_usable() || grants_.empty());
}

}  // namespace cachalot
