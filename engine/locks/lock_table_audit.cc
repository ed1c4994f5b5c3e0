// Whether the parts of the lock table agree with each other: for tests, the
// simulator, and tables that came from elsewhere.

#include <tuple>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/check.h"
#include "engine/locks/lock_table.h"
#include "engine/types/limits.h"

namespace cachalot {

void LockTable::CheckInvariants() const {
  locks_.CheckInvariants();
  sessions_.CheckInvariants();
  for (const auto& [id, slot] : sessions_.by_id()) CheckSession(slot);
  for (const auto& [key, slot] : locks_.by_key()) {
    const absl::Status audit = AuditLock(slot);
    CHECK(audit.ok()) << audit;
  }
  for (const auto& [keeper, place] : locks_.keepers()) {
    const SessionSlot session = locks_.WaiterAt(place).claim.session;
    CHECK(sessions_[session].held.contains(keeper.first));
  }
}

void LockTable::CheckSession(SessionSlot slot) const {
  const Session& session = sessions_[slot];
  CHECK(session.deadline <= time_ + session.ttl);
  size_t keys = 0;
  size_t revoked = 0;
  for (const auto& [token, lock] : session.held) {
    const Holder* const holder = locks_[lock].holders.Find(token);
    CHECK(holder != nullptr);
    CHECK(holder->claim.session == slot);
    CHECK(session.revoked.contains(token) != holder->revoke_reason.empty());
    keys += holder->claim.parts;
    revoked += session.revoked.count(token);
  }
  CHECK(session.held.size() + session.more_keys == keys);
  CHECK(session.revoked.size() == revoked);

  size_t waits = 0;
  const auto check = [&](Sequence acquire, const Memo& memo) {
    const auto* const waiting = std::get_if<Waiting>(&memo);
    if (waiting == nullptr) return;
    const Claim& claim = locks_[waiting->lock].queue.at(waiting->ticket).claim;
    CHECK(claim.session == slot);
    CHECK(claim.acquire == acquire);
    waits += claim.parts;
  };
  const Memos& memos = session.memos;
  for (const auto& [acquire, memo] : memos.waiting_below())
    check(acquire, memo);
  for (Sequence next = memos.first(); next < memos.end(); next = next.Next())
    check(next, memos.Find(next));
  CHECK(memos.waiting() + session.more_waits == waits);
}

absl::Status LockTable::AuditLock(LockSlot slot) const {
  const Lock& lock = locks_[slot];
  if (!lock.IsInUse()) return absl::InternalError("a free lock");
  if (lock.delay() != nullptr &&
      lock.delay()->end > time_ + limits::DelayMax()) {
    return absl::InternalError("a delay beyond the limit");
  }
  for (const Holder* holder = lock.holders.After(FencingToken());
       holder != nullptr; holder = lock.holders.After(holder->token)) {
    const absl::Status status = AuditHolder(slot, *holder);
    if (!status.ok()) return status;
  }
  for (const auto& [ticket, waiter] : lock.queue) {
    const Claim& claim = waiter.claim;
    const absl::Status status = AuditParts(claim, {slot, ticket});
    if (!status.ok()) return status;
    if (claim.part > 0) continue;
    const auto* waiting = std::get_if<Waiting>(
        &sessions_[claim.session].memos.Find(claim.acquire));
    if (waiting == nullptr || waiting->ticket != ticket) {
      return absl::InternalError("a place in the queue for nobody");
    }
  }
  return absl::OkStatus();
}

absl::Status LockTable::AuditParts(const Claim& claim,
                                   const Place& place) const {
  if (claim.parts == 1) return absl::OkStatus();
  const auto terms_at = [&](const Place& part) {
    const bool waits = part.ticket != Ticket();
    const Holder holder = waits ? Holder{.claim = locks_.WaiterAt(part).claim}
                                : *locks_[part.lock].holders.FindGrantOf(
                                      claim.session, claim.acquire);
    return std::tuple(
        holder.token, holder.granted_at, holder.deadline,
        holder.revoke_reason.ToString(), holder.claim.parts,
        holder.claim.delay_ms, holder.claim.ttl, holder.claim.holder,
        holder.claim.attempt, holder.claim.has_moved,
        waits ? locks_.WaiterAt(part).holding : std::vector<FencingToken>());
  };
  const auto terms = terms_at(place);
  for (const Place& part : locks_.PlacesOf(claim, place)) {
    if (terms_at(part) != terms) {
      return absl::InternalError("a claim whose parts differ");
    }
  }
  return absl::OkStatus();
}

absl::Status LockTable::AuditHolder(LockSlot slot, const Holder& holder) const {
  const absl::Status parts = AuditParts(holder.claim, {slot});
  if (!parts.ok() || holder.claim.part > 0) return parts;
  if (holder.token > tokens_.last() || holder.granted_at > applied_) {
    return absl::InternalError("a grant that is yet to come");
  }
  if (holder.deadline > time_ + limits::TtlMax()) {
    return absl::InternalError("a lock that outlives every ttl");
  }
  const Session& session = sessions_[holder.claim.session];
  const LockSlot* const held = session.held.Find(holder.token);
  if (held == nullptr || *held != slot) {
    return absl::InternalError("a holder that does not list its lock");
  }
  if (session.is_parked && !holder.claim.is_portable()) {
    return absl::InternalError("a grant that outlives its session");
  }

  if (holder.is_attached() && (session.shared == nullptr || session.is_parked ||
                               !holder.revoke_reason.empty())) {
    return absl::InternalError("a grant without a lease");
  }

  const Sequence acquire = holder.claim.acquire;
  if (session.memos.IsForgotten(acquire)) return absl::OkStatus();
  const auto* decided = std::get_if<Decided>(&session.memos.Find(acquire));
  if (decided == nullptr || decided->token != holder.token ||
      decided->granted_at != holder.granted_at) {
    return absl::InternalError("a holder that was not told of its grant");
  }
  return absl::OkStatus();
}

}  // namespace cachalot
