// A claim from its arrival to the end of its grant: who is granted what, and
// when.

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/locks/deadlock.h"
#include "engine/locks/lock_table.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

static_assert(limits::kCachedTokensMax < TokenCounter::kStep);

Decided Refusal(Outcome outcome, HolderSeen seen) {
  const FencingToken token = seen.token;
  return {.outcome = outcome,
          .token = token,
          .holder = std::make_shared<const HolderSeen>(std::move(seen))};
}

}  // namespace

// --- A new claim ------------------------------------------------------------

void LockTable::TakeClaim(SessionSlot session, const Acquire& command,
                          Turn& turn) {
  const auto decide = [&](Decided&& decided) {
    Decide(session, command.sequence, std::move(decided), turn);
  };
  if (command.portable.is_set() && TakeOver(session, command, turn)) return;
  if (!command.holding.empty() && !HoldsAll(session, command.holding)) {
    return decide({.outcome = Outcome::kNotHeld});
  }
  const Limit limit = FindLockLimit(session, command);
  if (limit != Limit::kNone) return decide(Busy(limit));
  if (GrantUncontended(session, command, turn)) return;
  Parts parts = MakeParts(session, command, turn.time);
  turn.other_work += command.also.size();
  const auto blocked = absl::c_find_if_not(parts, [&](const Part& part) {
    return CanGrantAtOnce(part, command.is_fair);
  });
  if (blocked == parts.end()) return Grant(std::move(parts), turn);
  std::optional<Decided> refusal =
      FindRefusal(parts, *blocked, command, turn.time);
  if (!refusal.has_value()) return Enqueue(parts, turn);
  decide(*std::move(refusal));
  for (const Part& part : parts) {
    TellWanted(part.lock, turn);
    RemoveIfUnused(part.lock, turn);
  }
}

bool LockTable::HoldsAll(SessionSlot session,
                         const std::vector<FencingToken>& tokens) const {
  const Session& holder = sessions_[session];
  return std::all_of(
      tokens.begin(), tokens.end(), [&holder](const FencingToken& token) {
        return holder.held.contains(token) && !holder.revoked.contains(token);
      });
}

Limit LockTable::FindLockLimit(SessionSlot session,
                               const Acquire& command) const {
  const Session& asking = sessions_[session];
  const size_t keys = 1 + command.also.size();
  if (asking.held.size() + asking.more_keys + keys >
      limits::kLocksPerSessionMax) {
    return Limit::kLocksPerSession;
  }
  if (locks_.bytes() >= lock_bytes_max_) return Limit::kLockBytes;
  const bool has_room = locks_.size() + keys <= limits::kLocksMax ||
                        (keys == 1 && locks_.Find(command.key).has_value());
  return has_room ? Limit::kNone : Limit::kLocks;
}

inline Claim LockTable::MakeClaim(SessionSlot session, const Acquire& command,
                                  ClusterTime time) {
  return {.session = session,
          .parts = static_cast<uint8_t>(1 + command.also.size()),
          .delay_ms = command.delay_ms,
          .ttl = command.ttl,
          .acquire = command.sequence,
          .demand = command.demand,
          .is_cached = command.is_cached,
          .owner = last_owner_.Reuse(command.owner),
          .client = command.client,
          .since = command.client.empty() ? ClusterTime() : time,
          .holder = command.portable.holder,
          .attempt = command.portable.attempt};
}

LockTable::Parts LockTable::MakeParts(SessionSlot session,
                                      const Acquire& command,
                                      ClusterTime time) {
  Parts parts(1 + command.also.size());
  for (size_t i = 0; i < parts.size(); ++i) {
    Part& part = parts[i];
    part.lock =
        locks_.FindOrAdd(i == 0 ? command.key : command.also[i - 1].key);
    Claim& claim = part.waiter.claim;
    claim = MakeClaim(session, command, time);
    claim.part = static_cast<uint8_t>(i);
    if (i > 0) claim.demand = command.also[i - 1].demand;
    part.waiter.is_resizable = command.is_resizable && claim.demand.permits > 0;
    if (command.holding.empty()) continue;
    part.waiter.holding = command.holding;
    part.waiter.keeps_turn =
        command.is_fair && locks_[part.lock].CanKeepTurn(part.waiter);
  }
  return parts;
}

bool LockTable::CanGrantAtOnce(const Part& part, bool is_fair) const {
  const Lock& lock = locks_[part.lock];
  if (!lock.IsInUse()) return true;
  const Claim& claim = part.waiter.claim;
  if (!lock.AgreesWith(claim.demand, part.waiter.is_resizable)) return false;
  const LockDelay* const delay = lock.delay();
  if (delay == nullptr) return lock.AdmitsAtOnce(part.waiter);
  // The delay protects nothing from a caller that has the lock anyway.
  if (is_fair && lock.IsCoveredFor(part.waiter)) {
    return lock.HasRoomFor(part.waiter);
  }
  // Who lost the lock knows what he has left under way.
  return delay->node == sessions_[claim.session].id.node &&
         delay->owner == claim.owner.view() && lock.HasRoomFor(part.waiter);
}

std::optional<Decided> LockTable::FindRefusal(const Parts& parts,
                                              const Part& blocked,
                                              const Acquire& command,
                                              ClusterTime time) const {
  bool is_full = false;
  for (const auto& [slot, waiter] : parts) {
    const Lock& lock = locks_[slot];
    const bool outwaits =
        command.is_fair && command.waits && !lock.IsHeldBy(waiter);
    if (!lock.AgreesWith(waiter.claim.demand, waiter.is_resizable) &&
        !outwaits) {
      return Refusal(Outcome::kInvalid, SeeObstacle(lock, waiter, time));
    }
    is_full |= lock.queue.size() >= limits::kWaitersPerLockMax;
  }
  if (!command.waits) {
    return Refusal(Outcome::kHeld,
                   SeeObstacle(locks_[blocked.lock], blocked.waiter, time));
  }
  if (is_full) return Busy(Limit::kWaitersPerLock);
  const Session& session = sessions_[blocked.waiter.claim.session];
  if (session.memos.waiting() + session.more_waits + parts.size() >
      limits::kWaitersPerSessionMax) {
    return Busy(Limit::kWaitersPerSession);
  }
  return std::nullopt;
}

// --- Waiting ----------------------------------------------------------------

// Into all queues in one step: so any two claims stand in the same order
// wherever they meet, and cannot wait for each other, unless they hold locks.
void LockTable::Enqueue(Parts& parts, Turn& turn) {
  const bool holds = !parts.front().waiter.holding.empty();
  sessions_.more_waits(parts.front().waiter.claim.session) += parts.size() - 1;
  Places places;
  for (auto& [lock, waiter] : parts) {
    places.push_back({lock, locks_.Enqueue(lock, std::move(waiter))});
  }
  const Place& first = places.front();
  if (holds) {
    const bool is_refused = RefuseDeadlock(first, turn);
    for (const Place& place : places) {
      // It may stand before one who was to be served next.
      locks_.NoteServed(place.lock);
      RemoveIfUnused(place.lock, turn);
    }
    if (is_refused) return;
  }
  for (const Place& place : places) {
    Record(LockEvent::Kind::kWanted, place.lock, locks_.WaiterAt(place).claim,
           FencingToken(), turn);
  }
  const Claim& claim = locks_.WaiterAt(first).claim;
  sessions_.memos(claim.session)
      .Put(claim.acquire, Waiting{first.lock, first.ticket});
  TellQueued(first, turn);
}

LockTable::Parts LockTable::Dequeue(Place place, Places& left) {
  Parts parts;
  for (const Place& part : locks_.PlacesOfWaiter(place)) {
    parts.push_back({part.lock, locks_.Dequeue(part.lock, part.ticket)});
    left.push_back(part);
  }
  sessions_.more_waits(parts.front().waiter.claim.session) -= parts.size() - 1;
  return parts;
}

Claim LockTable::EndWait(Place place, Places& left, Turn& turn) {
  Parts parts = Dequeue(place, left);
  for (const auto& [lock, waiter] : parts) {
    Record(LockEvent::Kind::kGaveUp, lock, waiter.claim, FencingToken(), turn);
  }
  return std::move(parts.front().waiter.claim);
}

bool LockTable::RefuseDeadlock(const Place& place, Turn& turn) {
  const std::vector<GrantOfLock> ring =
      FindDeadlock(locks_, place, turn.deadlock_steps);
  if (ring.empty()) return false;
  // A holder is shown only if the ring begins with one of the first key.
  HolderSeen seen;
  if (ring.front().lock == place.lock && !ring.front().token.IsNone()) {
    seen = See(*locks_[place.lock].holders.Find(ring.front().token), turn.time);
  }
  seen.text = DescribeRing(ring, place);
  Places left;
  const Parts parts = Dequeue(place, left);
  const Claim& claim = parts.front().waiter.claim;
  Decide(claim.session, claim.acquire,
         Refusal(Outcome::kDeadlock, std::move(seen)), turn);
  return true;
}

std::string LockTable::DescribeRing(const std::vector<GrantOfLock>& ring,
                                    const Place& place) const {
  const Waiter& waiter = locks_.WaiterAt(place);
  const auto is_own = [&waiter](const GrantOfLock& grant) {
    return absl::c_binary_search(waiter.holding, grant.token);
  };
  std::string text;
  for (const GrantOfLock& grant : ring) {
    const Lock& lock = locks_[grant.lock];
    if (!text.empty()) {
      absl::StrAppend(&text, ", who waits for ", lock.key, "; ");
    }
    if (grant.token.IsNone()) {
      absl::StrAppend(&text, lock.key, " is kept for an earlier caller");
    } else if (is_own(grant)) {
      absl::StrAppend(&text, lock.key, " is held by this caller");
    } else {
      const Claim& holder = lock.holders.Find(grant.token)->claim;
      absl::StrAppend(&text, lock.key, " is held by ",
                      sessions_[holder.session].name,
                      holder.owner.empty() ? "" : " for ", holder.owner.view());
    }
  }
  if (!is_own(ring.back())) {
    absl::StrAppend(&text, ", who waits for ",
                    waiter.claim.parts == 1 ? locks_[place.lock].key : "a lock",
                    " behind this caller");
  }
  text.resize(std::min(text.size(), limits::kDeadlockBytesMax));
  return text;
}

// --- Grants -----------------------------------------------------------------

FencingToken LockTable::BeginGrant(LockSlot lock, const Claim& claim) {
  const FencingToken token = tokens_.Next();
  // So last_token() is above the tokens that its node gives out, too.
  if (claim.is_cached) tokens_.Skip(TokenCounter::kStep);
  sessions_.held(claim.session).Put(token, lock);
  sessions_.more_keys(claim.session) += claim.parts - 1u;
  return token;
}

bool LockTable::GrantUncontended(SessionSlot session, const Acquire& command,
                                 Turn& turn) {
  if (!command.also.empty()) return false;
  const LockSlot lock = locks_.FindOrAdd(command.key);
  if (locks_[lock].IsInUse()) return false;
  Holder holder = {.granted_at = turn.index,
                   .deadline = turn.time + command.ttl,
                   .claim = MakeClaim(session, command, turn.time)};
  const FencingToken token = holder.token = BeginGrant(lock, holder.claim);
  Record(LockEvent::Kind::kGranted, lock, holder.claim, token, turn);
  locks_.Add(lock, std::move(holder));
  Decide(session, command.sequence,
         {.outcome = Outcome::kOk, .token = token, .granted_at = turn.index},
         turn);
  return true;
}

void LockTable::Grant(Parts&& parts, Turn& turn) {
  const Claim& first = parts.front().waiter.claim;
  const FencingToken token = BeginGrant(parts.front().lock, first);
  const SessionSlot session = first.session;
  const Sequence acquire = first.acquire;
  const ClusterTime deadline = turn.time + first.ttl;
  for (auto& [lock, waiter] : parts) {
    Record(LockEvent::Kind::kGranted, lock, waiter.claim, token, turn);
    if (!waiter.claim.client.empty()) waiter.claim.since = turn.time;
    locks_.Add(lock, {.token = token,
                      .granted_at = turn.index,
                      .deadline = deadline,
                      .claim = std::move(waiter.claim)});
  }
  Decide(session, acquire,
         {.outcome = Outcome::kOk, .token = token, .granted_at = turn.index},
         turn);
  for (const Part& part : parts) {
    if (locks_[part.lock].queue.empty()) continue;
    // It may be in the way of one who was to be served next.
    if (!locks_.unserved().empty()) locks_.NoteServed(part.lock);
    TellWanted(part.lock, turn);
  }
}

void LockTable::Serve(Places&& locks, Turn& turn, bool are_freed) {
  // Grows: who is granted several locks makes room in several queues.
  for (size_t i = 0; i < locks.size(); ++i) {
    const LockSlot slot = locks[i].lock;
    if (locks_.WasRemoved(slot)) continue;
    const Lock& lock = locks_[slot];
    while (locks_.CanServe(slot)) {
      const auto& [ticket, first] = *lock.queue.begin();
      // The first holder costs an entry no more than whoever had the lock
      // before.
      const bool is_first = are_freed && lock.holders.empty();
      if (!is_first && turn.frees == 0) break;
      turn.frees -= std::min<size_t>(turn.frees,
                                     first.claim.parts - (is_first ? 1u : 0u));
      Grant(Dequeue({slot, ticket}, locks), turn);
    }
    locks_.NoteServed(slot);
    RemoveIfUnused(slot, turn);
  }
}

void LockTable::RemoveIfUnused(LockSlot slot, Turn& turn) {
  const Lock& lock = locks_[slot];
  if (lock.IsInUse()) return;
  if (turn.history != nullptr && !lock.value().bytes.empty()) {
    turn.history->Add({.kind = LockEvent::Kind::kValueSet, .key = lock.key});
  }
  locks_.Remove(slot);
}

// --- The end of a grant -----------------------------------------------------

bool LockTable::ReleaseUncontended(SessionSlot session, const Release& command,
                                   Turn& turn) {
  const LockSlot* const held = sessions_[session].held.Find(command.token);
  if (held == nullptr || !locks_.keepers().empty()) return false;
  const LockSlot slot = *held;
  const Lock& lock = locks_[slot];
  const Holder& holder = *lock.holders.Find(command.token);
  if (lock.key != command.key || holder.claim.holder != command.holder ||
      !lock.queue.empty() || holder.claim.parts > 1 || command.is_lost ||
      !holder.revoke_reason.empty() || command.needs_custody) {
    return false;
  }
  sessions_.held(session).Erase(command.token);
  Record(LockEvent::Kind::kReleased, slot, holder.claim, command.token, turn);
  locks_.End(slot, command.token);
  Decide(session, command.sequence, {.outcome = Outcome::kOk}, turn);
  locks_.NoteServed(slot);
  RemoveIfUnused(slot, turn);
  return true;
}

void LockTable::PassOn(LockSlot lock, FencingToken token, LockEvent::Kind how,
                       Turn& turn) {
  ServeAfter(token, EndGrant(lock, token, how, turn), turn);
}

Places LockTable::EndGrant(LockSlot lock, FencingToken token,
                           LockEvent::Kind how, Turn& turn) {
  const Holder& holder = *locks_[lock].holders.Find(token);
  const SessionSlot session = holder.claim.session;
  const bool delays =
      holder.claim.delay_ms > 0 && how != LockEvent::Kind::kReleased;
  Places freed = locks_.PlacesOf(holder.claim, {lock});
  sessions_.held(session).Erase(token);
  sessions_.more_keys(session) -= freed.size() - 1;
  turn.other_work += freed.size() - 1;
  if (!holder.revoke_reason.empty()) sessions_.revoked(session).erase(token);
  if (holder.is_attached()) sessions_.shared(session).missing.insert(token);
  for (const Place& place : freed) {
    const Holder& part = *locks_[place.lock].holders.Find(token);
    Record(how, place.lock, part.claim, token, turn);
    if (delays) BeginDelay(place.lock, part, turn.time);
    locks_.End(place.lock, token);
  }
  RemoveIfDeserted(session);
  return freed;
}

void LockTable::ServeAfter(FencingToken token, Places&& freed, Turn& turn) {
  const Locks::Keepers& keepers = locks_.keepers();
  Places left;
  while (!keepers.empty()) {
    const auto keeper = keepers.lower_bound({token, Sequence()});
    if (keeper == keepers.end() || keeper->first.first != token) break;
    const Claim claim = EndWait(keeper->second, left, turn);
    Decide(claim.session, claim.acquire, {.outcome = Outcome::kNotHeld}, turn);
  }
  // They may have been in the way of those behind them.
  for (const Place& place : left) {
    if (place.lock != freed.front().lock) Serve({place}, turn);
  }
  Serve(std::move(freed), turn, /*are_freed=*/true);
}

void LockTable::BeginDelay(LockSlot lock, const Holder& loser,
                           ClusterTime time) {
  LockDelay delay = {.end = time + absl::Milliseconds(loser.claim.delay_ms)};
  if (const LockDelay* const earlier = locks_[lock].delay()) {
    // Nobody is excepted: two who have lost it wait for each other, and one who
    // loses it again and again must not keep the queue waiting.
    delay.end = std::max(delay.end, earlier->end);
  } else if (loser.revoke_reason.empty() && !loser.claim.owner.empty()) {
    delay.node = sessions_[loser.claim.session].keeper().node;
    delay.owner = loser.claim.owner.ToString();
  }
  locks_.SetDelay(lock, std::move(delay));
}

std::optional<Place> LockTable::FindHeir(LockSlot slot,
                                         const Release& release) const {
  if (release.heir.empty()) return std::nullopt;
  const Lock& lock = locks_[slot];
  size_t left = limits::kListWaitersMax;
  for (const auto& [ticket, waiter] : lock.queue) {
    if (left-- == 0) break;
    const Claim& claim = waiter.claim;
    const bool is_named = sessions_[claim.session].name == release.heir ||
                          claim.owner.view() == release.heir;
    // The wait of one who was to keep this grant ends with it.
    if (is_named && claim.parts == 1 && lock.Admits(waiter) &&
        !absl::c_binary_search(waiter.holding, release.token)) {
      return Place{slot, ticket};
    }
  }
  return std::nullopt;
}

// --- What is told -----------------------------------------------------------

// A waiter is told who holds the lock, so that its caller can be told if the
// wait ends first. It asks again and again, which repeats a recall that was
// lost.
void LockTable::TellQueued(const Place& place, Turn& turn) const {
  const Claim& claim = locks_.WaiterAt(place).claim;
  Reply* reply = turn.Tell(Reply::Kind::kQueued, sessions_[claim.session].id);
  if (reply == nullptr) return;
  reply->sequence = claim.acquire;
  const Place shown = FindObstacle(place).value_or(place);
  SeeObstacle(locks_[shown.lock], locks_.WaiterAt(shown), turn.time)
      .ShowIn(*reply);
  for (const Place& part : locks_.PlacesOf(claim, place)) {
    TellWanted(part.lock, turn);
  }
}

void LockTable::TellWanted(LockSlot lock, Turn& turn) const {
  const Holder* const cached = locks_[lock].holders.FindCached();
  if (cached == nullptr) return;
  Reply* reply =
      turn.Tell(Reply::Kind::kWanted, sessions_[cached->claim.session].id);
  if (reply == nullptr) return;
  reply->token = cached->token;
  reply->key = locks_[lock].key;
}

void LockTable::Record(LockEvent::Kind kind, LockSlot lock, const Claim& claim,
                       FencingToken token, Turn& turn,
                       absl::string_view text) const {
  if (turn.history == nullptr) return;
  turn.history->Add({.kind = kind,
                     .key = locks_[lock].key,
                     .token = token,
                     .member = sessions_[claim.session].name,
                     .owner = claim.owner.view(),
                     .demand = claim.demand,
                     .text = text});
}

}  // namespace cachalot
