#include "engine/agent/custody.h"

#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/checksum.h"
#include "engine/client/client.h"
#include "engine/types/limits.h"

namespace cachalot {

namespace {

constexpr absl::Duration kRetryPauseMin = absl::Milliseconds(20);

bool IsFoundByOwner(const Custody& custody) {
  return !custody.owner.empty() && !custody.is_embedded();
}

bool IsRenewedByMember(const Custody& custody) {
  return custody.terms.renewer == GrantTerms::Renewer::kMember &&
         custody.state == Custody::State::kHeld;
}

template <typename Instant>
void MoveTimer(absl::btree_set<std::pair<Instant, FencingToken>>& timers,
               FencingToken token, Instant& due, Instant at) {
  if (due != Instant::Never()) timers.erase({due, token});
  due = at;
  if (at != Instant::Never()) timers.emplace(at, token);
}

}  // namespace

CustodyTable::CustodyTable(const LeaseOptions& options) : options_(options) {
  UseLimit(limits::ValidityMax());
}

void CustodyTable::UseLimit(absl::Duration validity_max) {
  validity_max_ = validity_max;
  lease_ = LimitValidity(options_, validity_max);
  longest_span_ = BeliefSpan(promise_max(), lease_);
  own_span_ = BeliefSpan(lease_.promise_max, lease_);
}

void CustodyTable::OnSession(const AnnounceSession& session) {
  session_end_ = session.belief_end;
  if (session.validity_max != validity_max_) UseLimit(session.validity_max);
}

Custody& CustodyTable::Add(Custody&& custody) {
  const FencingToken token = custody.token;
  if (IsFoundByOwner(custody)) owned_.emplace(Checksum(custody.key), token);
  if (!custody.is_portable() && custody.terms.attempt != 0) {
    attempts_[{custody.terms.holder, custody.terms.attempt}] = token;
  }
  const auto [added, is_new] = grants_.TryEmplace(token, std::move(custody));
  CHECK(is_new) << "token " << token << " was granted twice";
  return added;
}

Custody CustodyTable::Take(FencingToken token) {
  std::optional<Custody> custody = grants_.Take(token);
  CHECK(custody.has_value()) << "no custody of token " << token;
  if (IsFoundByOwner(*custody)) owned_.erase({Checksum(custody->key), token});
  if (!custody->is_portable() && custody->terms.attempt != 0) {
    const auto found =
        attempts_.find({custody->terms.holder, custody->terms.attempt});
    if (found != attempts_.end() && found->second == token) {
      attempts_.erase(found);
    }
  }
  RenewAt(*custody, FastInstant::Never());
  ReleaseAt(*custody, SlowInstant::Never());
  ExpireAt(*custody, FastInstant::Never());
  return *std::move(custody);
}

void CustodyTable::Claim(Custody& custody) {
  custody.state = Custody::State::kHeld;
  ReleaseAt(custody, SlowInstant::Never());
}

void CustodyTable::Revoke(Custody& custody, LossReason reason,
                          const std::string& text, FastInstant end_by) {
  custody.state = Custody::State::kRevoked;
  custody.revocation = reason;
  custody.revocation_text = text;
  custody.end_by = std::min(custody.promised_end, end_by);
  RenewAt(custody, FastInstant::Never());
  // The lock table ends a portable grant: other agents may have promised it.
  if (!custody.is_portable()) ReleaseAt(custody, custody.promised_until);
}

// The node's fast clock may run ahead of the holder's, so only the slow clock
// tells when the promises have ended.
void CustodyTable::Expire(FastInstant now, Custody& custody) {
  if (!custody.is_revoked()) Revoke(custody, LossReason::kExpired, "", now);
  custody.state = Custody::State::kExpired;
  custody.end_by = std::min(custody.end_by, now);
  ReleaseAt(custody, custody.promised_until);
}

void CustodyTable::Place(Custody& custody, Custody::Place place,
                         Shares& shares) {
  const GrantTerms& terms = custody.terms;
  shares[ResourceOfGrant(custody)].Give(terms.client.caller, terms.keys);
  custody.place = place;
  shares[ResourceOfGrant(custody)].Take(terms.client.caller, terms.keys);
  ExpireAt(custody, place == Custody::Place::kDetached ? custody.lease_end
                                                       : FastInstant::Never());
}

std::vector<const Custody*> CustodyTable::FindOwned(
    absl::string_view key) const {
  std::vector<const Custody*> found;
  const uint64_t sum = Checksum(key);
  for (auto it = owned_.lower_bound({sum, FencingToken()});
       it != owned_.end() && it->first == sum; ++it) {
    const Custody* const custody = Find(it->second);
    if (custody->key == key) found.push_back(custody);
  }
  return found;
}

Custody* CustodyTable::FindAttempt(uint64_t holder, uint64_t attempt) {
  const auto found = attempts_.find({holder, attempt});
  return found == attempts_.end() ? nullptr : Find(found->second);
}

std::vector<FencingToken> CustodyTable::ListTokens() const {
  std::vector<FencingToken> tokens;
  tokens.reserve(grants_.size());
  for (const auto& [token, custody] : grants_) tokens.push_back(token);
  return tokens;
}

// The last confirmation bounds the promise of a portable grant, so that the
// lock table can end a revoked grant without hearing from any agent (A2).
FastInstant CustodyTable::ValidUntil(const Custody& custody) const {
  if (!custody.is_portable()) return std::min(custody.lease_end, session_end_);
  const FastInstant remembered =
      std::max(PromiseEnd(custody.lease_end, session_end_, lease_),
               std::min(custody.lease_end, custody.confirmed_at + own_span_));
  return std::min(remembered, custody.confirmed_at + longest_span_);
}

absl::Duration CustodyTable::Stretch(absl::Duration time) const {
  const int64_t length = absl::ToInt64Nanoseconds(time);
  const int64_t ppm = lease_.rate_bound_ppm;
  return absl::Nanoseconds(length + (length / (1'000'000 - ppm) + 1) * 2 * ppm);
}

absl::Duration CustodyTable::Promise(const Now& now, Custody& custody) {
  FastInstant end = PromisableEnd(custody);
  // A member that leaves waits for these promises, which should not outlast its
  // timeout. With a shorter timeout no useful promise could be made. The
  // embedder may have read all of the validity.
  if (!custody.is_portable() && !custody.is_embedded() &&
      lease_.leave_timeout >= absl::Seconds(1)) {
    end = std::min(end, now.fast + lease_.leave_timeout * 4 / 5);
  }
  if (end <= now.fast) return absl::ZeroDuration();
  const absl::Duration left = end - now.fast;
  custody.promised_end = std::max(custody.promised_end, end);
  custody.promised_until =
      std::max(custody.promised_until, now.slow + Stretch(left));
  if (!custody.is_portable()) {
    session_promised_until_ =
        std::max(session_promised_until_, custody.promised_until);
  }
  return left;
}

void CustodyTable::AllowForOtherPromises(const Now& now,
                                         Custody& custody) const {
  custody.promised_until =
      std::max(custody.promised_until, now.slow + Stretch(validity_max_));
}

absl::Duration CustodyTable::Staleness(FastInstant now,
                                       const Custody& custody) const {
  if (!custody.is_portable() || custody.is_revoked())
    return absl::ZeroDuration();
  if (!custody.is_at_node()) return absl::InfiniteDuration();
  if (custody.lease_end <= custody.confirmed_at + longest_span_)
    return absl::ZeroDuration();
  return now - custody.confirmed_at;
}

void CustodyTable::ScheduleRenewal(Custody& custody, FastInstant lease_start) {
  if (!IsRenewedByMember(custody)) return;
  // Multiples of the golden ratio, so that locks which were acquired together
  // are not renewed together.
  constexpr int64_t kSlots = 1 << 16;
  const auto slot =
      static_cast<int64_t>(custody.request.value() * 0x9E3779B97F4A7C15U >> 48);
  const absl::Duration ttl = custody.terms.ttl;
  FastInstant at = lease_start + ttl / 4 + ttl / 12 * slot / kSlots;
  // A holder is warned when a third of its latest lease is left. So the last
  // renewal before a maximum hold ends must be a whole lease, not a remainder.
  if (custody.terms.max_hold != absl::InfiniteDuration()) {
    const FastInstant last = custody.renew_until - ttl;
    at = lease_start < last ? std::min(at, last) : FastInstant::Never();
  }
  RenewAt(custody, at);
}

void CustodyTable::RetryRenewal(Custody& custody, FastInstant now) {
  if (!IsRenewedByMember(custody)) return;
  RenewAt(custody, now + std::max(custody.terms.ttl / 12, kRetryPauseMin));
}

void CustodyTable::RenewAt(Custody& custody, FastInstant at) {
  MoveTimer(renewals_, custody.token, custody.renew_at, at);
}

void CustodyTable::ReleaseAt(Custody& custody, SlowInstant at) {
  MoveTimer(releases_, custody.token, custody.release_at, at);
}

void CustodyTable::ExpireAt(Custody& custody, FastInstant at) {
  MoveTimer(expiries_, custody.token, custody.expire_at, at);
}

Custody* CustodyTable::TakeExpired(FastInstant now) {
  if (!HasExpired(now)) return nullptr;
  Custody* const custody = Find(expiries_.begin()->second);
  ExpireAt(*custody, FastInstant::Never());
  return custody;
}

Custody* CustodyTable::TakeRenewalDue(FastInstant now) {
  if (renewals_.empty() || renewals_.begin()->first > now) return nullptr;
  Custody* const custody = Find(renewals_.begin()->second);
  RenewAt(*custody, FastInstant::Never());
  return custody;
}

Custody* CustodyTable::TakeReleaseDue(SlowInstant now) {
  if (releases_.empty() || releases_.begin()->first > now) return nullptr;
  Custody* const custody = Find(releases_.begin()->second);
  ReleaseAt(*custody, SlowInstant::Never());
  return custody;
}

Deadline CustodyTable::NextDeadline() const {
  Deadline next;
  if (!renewals_.empty()) next.fast = renewals_.begin()->first;
  if (!expiries_.empty())
    next.fast = std::min(next.fast, expiries_.begin()->first);
  if (!releases_.empty()) next.slow = releases_.begin()->first;
  return next;
}

void CustodyTable::CheckInvariants() const {
  size_t entries = 0;
  const auto check = [&entries](const auto& index, bool has, const auto& key) {
    CHECK(index.contains(key) == has) << "token " << key.second;
    entries += has ? 1 : 0;
  };
  for (const auto& [token, custody] : grants_) {
    check(renewals_, custody.renew_at != FastInstant::Never(),
          std::pair(custody.renew_at, token));
    check(releases_, custody.release_at != SlowInstant::Never(),
          std::pair(custody.release_at, token));
    check(expiries_, custody.expire_at != FastInstant::Never(),
          std::pair(custody.expire_at, token));
    check(owned_, IsFoundByOwner(custody),
          std::pair(Checksum(custody.key), token));
    if (custody.place == Custody::Place::kDetached)
      CHECK(custody.expire_at != FastInstant::Never()) << "token " << token;
    if (!custody.is_at_node())
      CHECK(custody.is_portable()) << "token " << token;
    if (custody.is_attached())
      CHECK(custody.state == Custody::State::kHeld) << "token " << token;
  }
  CHECK(entries ==
        renewals_.size() + releases_.size() + expiries_.size() + owned_.size());
  for (const auto& [attempt, token] : attempts_)
    CHECK(grants_.contains(token)) << "token " << token;
}

}  // namespace cachalot
