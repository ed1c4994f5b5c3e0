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
  const absl::Status audit = Audit();
  CHECK(audit.ok()) << audit;
}

absl::Status LockTable::Audit() const {
  absl::Status status = locks_.Audit();
  status.Update(sessions_.Audit());
  for (const auto& [id, slot] : sessions_.by_id()) {
    status.Update(AuditSession(slot));
  }
  for (const auto& [key, slot] : locks_.by_key()) {
    status.Update(AuditLock(slot));
  }
  for (const auto& [keeper, place] : locks_.keepers()) {
    const Waiter& waiter = locks_[place.lock].queue.at(place.ticket);
    if (!sessions_[waiter.claim.session].held.contains(keeper.first)) {
      status.Update(absl::InternalError("a waiter with a lock that is over"));
    }
  }
  return status;
}

absl::Status LockTable::AuditSession(SessionSlot slot) const {
  const Session& session = sessions_[slot];
  if (session.deadline > time_ + session.ttl) {
    return absl::InternalError("a session that outlives its ttl");
  }
  for (const auto& [token, lock] : session.held) {
    const Holder* holder = locks_[lock].holders.Find(token);
    if (holder == nullptr || holder->claim.session != slot) {
      return absl::InternalError("a session lists a lock of another");
    }
  }
  for (const FencingToken& token : session.revoked) {
    const LockSlot* const held = session.held.Find(token);
    if (held == nullptr ||
        locks_[*held].holders.Find(token)->revoke_reason.empty()) {
      return absl::InternalError("a session lists a lock that is not revoked");
    }
  }
  const auto has_its_place = [&](Sequence acquire, const Memo& memo) {
    const auto* waiting = std::get_if<Waiting>(&memo);
    if (waiting == nullptr) return true;
    const auto& queue = locks_[waiting->lock].queue;
    const auto place = queue.find(waiting->ticket);
    return place != queue.end() && place->second.claim.session == slot &&
           place->second.claim.acquire == acquire;
  };
  bool all_have = true;
  const Memos& memos = session.memos;
  for (const auto& [acquire, memo] : memos.waiting_below()) {
    all_have = all_have && has_its_place(acquire, memo);
  }
  for (Sequence next = memos.first(); next < memos.end(); next = next.Next()) {
    all_have = all_have && has_its_place(next, memos.Find(next));
  }
  return all_have
             ? absl::OkStatus()
             : absl::InternalError("a waiter without its place in the queue");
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
  if (session.revoked.contains(holder.token) == holder.revoke_reason.empty()) {
    return absl::InternalError("a revoked lock that its session does not list");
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
