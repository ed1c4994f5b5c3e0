#include "engine/locks/lock.h"

#include <algorithm>

#include "engine/base/check.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Whoever has the lock already, and waits for it in another way, has a ticket
// below this one: if he waited behind the others, they would wait for him.
constexpr Ticket kFirstOfOthers(uint64_t{1} << 63);

// To insert them among a million locks takes about a millisecond.
constexpr size_t kUnorderedMax = 512;
// The next lock in a slot reuses the memory of a key up to this size.
constexpr size_t kReusedKeyBytesMax = 64;

// Locks that follow each other by key are far apart in memory, and with many of
// them cache misses take most of the time: so the lock that is visited eight
// places later is prefetched now, and its key four places later.
void Prefetch(const std::vector<const Lock*>& locks, size_t visited) {
  constexpr size_t kDistance = 8;
  constexpr size_t kCacheLine = 64;
  if (visited + kDistance < locks.size()) {
    const char* const bytes =
        reinterpret_cast<const char*>(locks[visited + kDistance]);
    for (size_t i = 0; i < sizeof(Lock); i += kCacheLine) {
      __builtin_prefetch(bytes + i);
    }
  }
  if (visited + kDistance / 2 < locks.size()) {
    __builtin_prefetch(locks[visited + kDistance / 2]->key.data());
  }
}

uint64_t BytesOf(const Claim& claim) {
  return (claim.demand.IsPlain() ? 24 : 36) + (claim.HasTerms() ? 12 : 0) +
         claim.owner.size() + (claim.is_portable() ? 24 : 0) +
         (claim.client.empty() ? 0 : 16 + claim.client.size());
}

uint64_t BytesOf(const Waiter& waiter) {
  return BytesOf(waiter.claim) + 16 * waiter.holding.size() +
         (waiter.keeps_turn ? 4 : 0) + (waiter.is_resizable ? 4 : 0);
}

// Without its holders and waiters.
uint64_t BytesOf(const Lock& lock) { return 40 + lock.key.size(); }

// What the holders take who are not the first.
uint64_t BytesOfOthers(const Holders& holders) {
  return holders.size() > 1 ? 32 * (holders.size() - 1) : 0;
}

}  // namespace

bool Lock::AgreesWith(const Demand& demand, bool is_resizable) const {
  if (holders.empty() && queue.empty()) return true;
  const Claim& first =
      holders.empty() ? queue.begin()->second.claim : holders.first().claim;
  return AreOfOneKind(first.demand, demand, is_resizable);
}

bool Lock::AdmitsAtOnce(const Waiter& waiter) const {
  if (!Admits(waiter)) return false;
  if (queue.empty()) return true;
  if (!IsHeldBy(waiter)) return false;
  if (queue.begin()->first >= kFirstOfOthers && !waiter.keeps_turn) return true;
  // Nobody waits longer because its caller has the lock in one more way.
  return IsCoveredFor(waiter);
}

bool Lock::IsCoveredFor(const Waiter& waiter) const {
  return std::any_of(
      waiter.holding.begin(), waiter.holding.end(), [&](FencingToken token) {
        const Holder* const own = holders.Find(token);
        return own != nullptr && waiter.claim.demand.permits == 0 &&
               Includes(own->claim.demand.mode, waiter.claim.demand.mode);
      });
}

bool Lock::IsHeldBy(const Waiter& waiter) const {
  return std::any_of(
      waiter.holding.begin(), waiter.holding.end(),
      [this](FencingToken token) { return holders.Find(token) != nullptr; });
}

bool Lock::CanKeepTurn(const Waiter& waiter) const {
  // Permits of several holders may be in the way together.
  if (!IsHeldBy(waiter) || waiter.claim.demand.permits > 0) return false;
  // It would pass nobody.
  if (queue.empty() || queue.rbegin()->first < kFirstOfOthers) return false;
  for (const FencingToken& token : waiter.holding) {
    const Holder* const own = holders.Find(token);
    if (own == nullptr) continue;
    size_t compared = 0;
    for (const auto& [ticket, other] : queue) {
      if (++compared > limits::kComparedMax ||
          !AreCompatible(own->claim.demand, other.claim.demand)) {
        return false;
      }
    }
  }
  return true;
}

// Each half of the queue is in the order of arrival.
const Waiter& Lock::LongestWaiter() const {
  const Waiter& first = queue.begin()->second;
  const auto other = queue.lower_bound(kFirstOfOthers);
  const bool is_overtaken =
      other != queue.end() && other->second.claim.since < first.claim.since;
  return is_overtaken ? other->second : first;
}

const Holder& Lock::FirstBeside(const Waiter& waiter) const {
  const auto is_in_the_way = [&waiter](const Holder* holder) {
    return holder != nullptr && !waiter.FitsBeside(*holder) &&
           !std::binary_search(waiter.holding.begin(), waiter.holding.end(),
                               holder->token);
  };
  // A try waits for the recall only if it is shown the cached grant.
  if (is_in_the_way(holders.FindCached())) return *holders.FindCached();
  const Holder* holder = &holders.first();
  for (size_t i = 0; holder != nullptr && i < limits::kComparedMax; ++i) {
    if (is_in_the_way(holder)) return *holder;
    holder = holders.After(holder->token);
  }
  holder = &holders.first();
  while (holder != nullptr &&
         std::binary_search(waiter.holding.begin(), waiter.holding.end(),
                            holder->token)) {
    holder = holders.After(holder->token);
  }
  return holder == nullptr ? holders.first() : *holder;
}

Locks::Locks(const Locks& other)
    : locks_(other.locks_),
      unordered_(other.unordered_),
      bytes_(other.bytes_),
      values_(other.values_),
      value_bytes_(other.value_bytes_),
      deadlines_(other.deadlines_),
      delays_(other.delays_),
      parts_(other.parts_),
      waiting_parts_(other.waiting_parts_),
      unserved_(other.unserved_),
      contended_(other.contended_),
      keepers_(other.keepers_),
      attempts_(other.attempts_),
      portable_grants_(other.portable_grants_),
      last_ticket_(other.last_ticket_),
      frozen_(other.frozen_) {
  for (const auto& [key, slot] : other.by_key_) {
    by_key_.emplace_hint(by_key_.end(), locks_[slot].key, slot);
    slots_.Add(KeyIndex::HashOf(locks_[slot].key), slot);
  }
  for (const LockSlot slot : unordered_)
    slots_.Add(KeyIndex::HashOf(locks_[slot].key), slot);
}

const Locks::ByKey& Locks::by_key() const {
  for (const LockSlot slot : unordered_) {
    locks_[slot].unordered_at.reset();
    by_key_.emplace_hint(by_key_.end(), locks_[slot].key, slot);
  }
  unordered_.clear();
  return by_key_;
}

std::optional<LockSlot> Locks::Find(absl::string_view key) const {
  return Find(KeyIndex::HashOf(key), key);
}

inline std::optional<LockSlot> Locks::Find(uint32_t hash,
                                           absl::string_view key) const {
  return slots_.Find(hash,
                     [&](LockSlot slot) { return locks_[slot].key == key; });
}

LockSlot Locks::FindOrAdd(absl::string_view key) {
  const uint32_t hash = KeyIndex::HashOf(key);
  if (const std::optional<LockSlot> known = Find(hash, key)) return *known;
  const LockSlot slot = locks_.Add();
  Lock& lock = locks_[slot];
  if (key.size() <= lock.key.capacity()) {
    lock.key.append(key.data(), key.size());
  } else {
    lock.key = std::string(key);  // append() would take room to grow
  }
  slots_.Add(hash, slot);
  if (frozen_.has_value() && key > frozen_->visited) {
    frozen_->changed.try_emplace(std::string(key));
  }
  if (unordered_.size() == kUnorderedMax) by_key();
  lock.unordered_at = static_cast<uint32_t>(unordered_.size());
  unordered_.push_back(slot);
  bytes_ += BytesOf(lock);
  return slot;
}

void Locks::Remove(LockSlot slot) {
  Lock& lock = locks_[slot];
  CHECK(!lock.IsInUse()) << "a lock in use";
  if (lock.extras != nullptr) SetValue(slot, {});
  KeepFrozen(slot);
  bytes_ -= BytesOf(lock);
  slots_.Remove(KeyIndex::HashOf(lock.key), slot);
  if (lock.unordered_at.has_value()) {
    locks_[unordered_.back()].unordered_at = lock.unordered_at;
    unordered_[*lock.unordered_at] = unordered_.back();
    unordered_.pop_back();
  } else {
    by_key_.erase(by_key_.find(lock.key));
  }
  lock.extras.reset();
  lock.key.clear();
  if (lock.key.capacity() > kReusedKeyBytesMax) lock.key.shrink_to_fit();
  locks_.Recycle(slot);
}

void Locks::SetValue(LockSlot slot, LockValue value) {
  KeepFrozen(slot);
  LockValue& kept = locks_[slot].extras.Make().value;
  if (!kept.bytes.empty()) --values_;
  if (!value.bytes.empty()) ++values_;
  value_bytes_ += value.bytes.size() - kept.bytes.size();
  kept = std::move(value);
}

uint64_t Lock::LastWriteOf(uint64_t holder, FencingToken grant) const {
  if (extras == nullptr) return 0;
  for (const HolderWrite& write : extras->writes) {
    if (write.holder == holder && write.last_token >= grant)
      return write.number;
  }
  return 0;
}

void Locks::NoteWrite(LockSlot slot, const HolderWrite& write) {
  KeepFrozen(slot);
  Lock& lock = locks_[slot];
  std::vector<HolderWrite>& writes = lock.extras.Make().writes;
  std::erase_if(writes, [&](const HolderWrite& earlier) {
    return earlier.holder == write.holder ||
           earlier.last_token < lock.holders.first().token;
  });
  if (writes.size() == HolderWrite::kKeptMax) writes.erase(writes.begin());
  writes.push_back(write);
}

void Locks::LoadWrite(LockSlot slot, const HolderWrite& write) {
  locks_[slot].extras.Make().writes.push_back(write);
}

void Locks::SetDelay(LockSlot slot, std::optional<LockDelay> delay) {
  KeepFrozen(slot);
  Lock& lock = locks_[slot];
  if (lock.delay() != nullptr) delays_.erase({lock.delay()->end, lock.key});
  if (delay.has_value()) delays_.emplace(delay->end, lock.key);
  lock.extras.Make().delay = std::move(delay);
}

Places Locks::PlacesOfSeveral(const Claim& claim) const {
  Places places;
  const PartKey last = {claim.session, claim.acquire, UINT8_MAX};
  for (auto part = parts_.lower_bound(PartKey(claim.session, claim.acquire, 0));
       part != parts_.end() && part->first <= last; ++part) {
    places.push_back(part->second);
  }
  return places;
}

void Locks::Add(LockSlot slot, Holder&& holder) {
  KeepFrozen(slot);
  Holders& holders = locks_[slot].holders;
  if (holder.claim.parts > 1) parts_[KeyOf(holder.claim)] = {.lock = slot};
  if (HasDeadline(holder)) deadlines_.Put(DeadlineOf(holder), slot);
  AddAttempt(slot, holder.claim, {.token = holder.token});
  if (holder.claim.is_portable()) ++portable_grants_;
  bytes_ += BytesOf(holder.claim) + holder.revoke_reason.size();
  bytes_ -= BytesOfOthers(holders);
  holders.Add(std::move(holder));
  bytes_ += BytesOfOthers(holders);
}

void Locks::End(LockSlot slot, FencingToken token) {
  KeepFrozen(slot);
  Holders& holders = locks_[slot].holders;
  const Holder& holder = *holders.Find(token);
  if (holder.claim.parts > 1) parts_.erase(KeyOf(holder.claim));
  if (HasDeadline(holder)) deadlines_.Erase(DeadlineOf(holder));
  RemoveAttempt(slot, holder.claim);
  if (holder.claim.is_portable()) --portable_grants_;
  bytes_ -= BytesOf(holder.claim) + holder.revoke_reason.size();
  bytes_ -= BytesOfOthers(holders);
  holders.Remove(token);
  bytes_ += BytesOfOthers(holders);
}

void Locks::Extend(LockSlot slot, FencingToken token, ClusterTime deadline) {
  Holder& holder = *locks_[slot].holders.Find(token);
  if (deadline > holder.deadline) SetDeadline(slot, holder, deadline);
}

void Locks::Shorten(LockSlot slot, FencingToken token, ClusterTime deadline) {
  Holder& holder = *locks_[slot].holders.Find(token);
  if (deadline < holder.deadline) SetDeadline(slot, holder, deadline);
}

void Locks::Attach(LockSlot slot, FencingToken token) {
  SetDeadline(slot, *locks_[slot].holders.Find(token), ClusterTime());
}

void Locks::SetDeadline(LockSlot slot, Holder& holder, ClusterTime deadline) {
  KeepFrozen(slot);
  if (HasDeadline(holder)) deadlines_.Erase(DeadlineOf(holder));
  holder.deadline = deadline;
  if (HasDeadline(holder)) deadlines_.Put(DeadlineOf(holder), slot);
}

void Locks::Revoke(LockSlot slot, FencingToken token,
                   absl::string_view reason) {
  KeepFrozen(slot);
  Holder& holder = *locks_[slot].holders.Find(token);
  bytes_ += reason.size() - holder.revoke_reason.size();
  holder.revoke_reason = SharedBytes(std::string(reason));
}

void Locks::Move(LockSlot slot, FencingToken token, SessionSlot session,
                 Sequence acquire, LogIndex index) {
  KeepFrozen(slot);
  Lock& lock = locks_[slot];
  Holder& holder = *lock.holders.Find(token);
  if (holder.claim.parts > 1) parts_.erase(KeyOf(holder.claim));
  const bool stays = holder.claim.session == session;
  lock.holders.Move(token, session, acquire);
  if (holder.claim.parts > 1) parts_[KeyOf(holder.claim)] = {.lock = slot};
  holder.granted_at = index;
  // From here on the numbers of the new session order the writes, unless the
  // holder's own do.
  if (!stays && lock.value().writer == token && !lock.value().is_numbered()) {
    lock.extras->value.write = Sequence();
  }
}

void Locks::Pass(LockSlot slot, FencingToken token, uint64_t holder) {
  KeepFrozen(slot);
  Claim& claim = locks_[slot].holders.Find(token)->claim;
  if (claim.holder == holder) return;
  RemoveAttempt(slot, claim);
  claim.holder = holder;
  claim.attempt = 0;
}

Locks::Attempt Locks::FindAttempt(LockSlot slot,
                                  const Portable& portable) const {
  const auto found =
      attempts_.find(AttemptKey(slot, portable.holder, portable.attempt));
  return found == attempts_.end() ? Attempt() : found->second;
}

void Locks::MoveWaiter(const Place& place, SessionSlot session,
                       Sequence acquire) {
  KeepFrozen(place.lock);
  Claim& claim = locks_[place.lock].queue.at(place.ticket).claim;
  if (claim.parts > 1) parts_.erase(KeyOf(claim));
  claim.session = session;
  claim.acquire = acquire;
  if (claim.parts > 1) parts_[KeyOf(claim)] = place;
}

void Locks::AddAttempt(LockSlot slot, const Claim& claim, Attempt attempt) {
  if (claim.attempt == 0 || claim.part > 0) return;
  attempts_[AttemptKey(slot, claim.holder, claim.attempt)] = attempt;
}

void Locks::RemoveAttempt(LockSlot slot, const Claim& claim) {
  if (claim.attempt == 0 || claim.part > 0) return;
  attempts_.erase(AttemptKey(slot, claim.holder, claim.attempt));
}

Ticket Locks::Enqueue(LockSlot slot, Waiter waiter) {
  KeepFrozen(slot);
  Lock& lock = locks_[slot];
  last_ticket_ = last_ticket_.Next();
  const Ticket ticket =
      lock.IsHeldBy(waiter) && !waiter.keeps_turn
          ? last_ticket_
          : Ticket(kFirstOfOthers.value() + last_ticket_.value());
  // Who was the first until now may wait for other locks, too.
  if (!lock.queue.empty() && ticket < lock.queue.begin()->first) {
    MarkUnserved(slot, false);
  }
  bytes_ += BytesOf(waiter);
  AddAttempt(slot, waiter.claim, {.ticket = ticket});
  if (waiter.claim.parts > 1) {
    parts_[KeyOf(waiter.claim)] = {slot, ticket};
    waiting_parts_.insert({slot, ticket});
  }
  if (waiter.claim.part == 0) {
    for (const FencingToken& token : waiter.holding) {
      keepers_[{token, waiter.claim.acquire}] = {slot, ticket};
    }
  }
  if (lock.queue.empty()) contended_.insert(slot);
  lock.queue.emplace_hint(lock.queue.end(), ticket, std::move(waiter));
  return ticket;
}

Waiter Locks::Dequeue(LockSlot slot, Ticket ticket) {
  KeepFrozen(slot);
  auto& queue = locks_[slot].queue;
  const auto place = queue.find(ticket);
  CHECK(place != queue.end()) << "no ticket " << ticket;
  Waiter waiter = std::move(place->second);
  queue.erase(place);
  if (queue.empty()) contended_.erase(slot);
  bytes_ -= BytesOf(waiter);
  RemoveAttempt(slot, waiter.claim);
  if (waiter.claim.parts > 1) {
    parts_.erase(KeyOf(waiter.claim));
    waiting_parts_.erase({slot, ticket});
  }
  for (const FencingToken& token : waiter.holding) {
    keepers_.erase({token, waiter.claim.acquire});
  }
  return waiter;
}

bool Locks::IsFirstReady(LockSlot slot) const {
  const auto& [ticket, first] = *locks_[slot].queue.begin();
  const Places places = PlacesOf(first.claim, {slot, ticket});
  return places.size() == first.claim.parts &&
         std::all_of(places.begin(), places.end(), [this](const Place& place) {
           return locks_[place.lock].IsReadyFor(place.ticket);
         });
}

void Locks::NoteServed(LockSlot slot) { MarkUnserved(slot, CanServe(slot)); }

void Locks::MarkUnserved(LockSlot slot, bool is_unserved) {
  if (!is_unserved && unserved_.empty()) return;
  const auto& queue = locks_[slot].queue;
  if (queue.empty()) {
    unserved_.erase(locks_[slot].key);
    return;
  }
  for (const Place& place : PlacesOfWaiter({slot, queue.begin()->first})) {
    const Lock& lock = locks_[place.lock];
    if (is_unserved) {
      unserved_.insert(lock.key);
    } else if (lock.queue.begin()->first == place.ticket) {
      unserved_.erase(lock.key);
    }
  }
}

std::optional<ClusterTime> Locks::NextDeadline() const {
  std::optional<ClusterTime> next;
  if (!deadlines_.empty()) next = deadlines_.front().first.first;
  if (delays_.empty()) return next;
  const ClusterTime delay_end = delays_.begin()->first;
  return std::min(next.value_or(delay_end), delay_end);
}

std::vector<GrantOfLock> Locks::Due(ClusterTime time, size_t limit) const {
  std::vector<GrantOfLock> due;
  for (const auto& [deadline, slot] : deadlines_) {
    if (deadline.first > time || due.size() == limit) break;
    due.push_back({slot, deadline.second});
  }
  return due;
}

// A lock that is added later is in Frozen::changed, and need not be in order.
void Locks::Freeze() {
  by_key();
  frozen_.emplace();
}

bool Locks::VisitFrozen(size_t limit,
                        absl::FunctionRef<void(const Lock&)> visit) {
  CHECK(frozen_.has_value());
  std::vector<const Lock*> locks;
  locks.reserve(std::min(limit, by_key_.size() + frozen_->changed.size()));
  size_t steps = 0;
  const auto add = [&](const Lock& lock) {
    locks.push_back(&lock);
    // To copy so many bytes takes about as long as to encode a lock.
    constexpr size_t kBytesPerStep = 256;
    steps += std::max<size_t>(lock.holders.size(), 1) - 1 + lock.queue.size() +
             lock.value().bytes.size() / kBytesPerStep;
  };
  absl::string_view last = frozen_->visited;
  auto live = by_key_.upper_bound(last);
  auto changed = frozen_->changed.begin();
  const auto end = frozen_->changed.end();
  // Those that were added since count, too: there may be a hundred thousand.
  while (steps < limit && (live != by_key_.end() || changed != end)) {
    ++steps;
    if (changed == end ||
        (live != by_key_.end() && live->first < changed->first)) {
      last = live->first;
      add(locks_[live->second]);
      ++live;
      continue;
    }
    last = changed->first;
    if (live != by_key_.end() && live->first == last) ++live;
    if (changed->second.has_value()) add(*changed->second);
    ++changed;
  }
  const bool has_more = live != by_key_.end() || changed != end;
  for (size_t i = 0; i < locks.size(); ++i) {
    Prefetch(locks, i);
    visit(*locks[i]);
  }
  if (has_more) {
    frozen_->visited = std::string(last);
    frozen_->changed.erase(frozen_->changed.begin(), changed);
  } else {
    frozen_.reset();
  }
  return has_more;
}

void Locks::KeepFrozen(LockSlot slot) {
  if (!frozen_.has_value()) return;
  const Lock& lock = locks_[slot];
  if (lock.key <= frozen_->visited) return;
  const auto place = frozen_->changed.lower_bound(lock.key);
  if (place != frozen_->changed.end() && place->first == lock.key) return;
  frozen_->changed.emplace_hint(place, lock.key, lock);
}

bool Locks::DestroyMore(size_t limit) {
  by_key();
  while (limit > 0 && !by_key_.empty()) {
    // One may be longer than all others together.
    auto& queue = locks_[by_key_.begin()->second].queue;
    const size_t count = queue.size();
    if (!cachalot::DestroyMore(queue, limit)) return false;
    limit -= std::min(limit, count + 1);
    by_key_.erase(by_key_.begin());
  }
  if (!by_key_.empty()) return false;
  const bool has_deadlines = !cachalot::DestroyMore(deadlines_, limit);
  const bool has_keepers = !cachalot::DestroyMore(keepers_, limit);
  const bool has_delays = !cachalot::DestroyMore(delays_, limit);
  const bool has_parts = !cachalot::DestroyMore(parts_, limit) ||
                         !cachalot::DestroyMore(waiting_parts_, limit) ||
                         !cachalot::DestroyMore(attempts_, limit);
  const bool has_changed =
      frozen_.has_value() && !cachalot::DestroyMore(frozen_->changed, limit);
  return locks_.DestroyMore(limit) && !has_deadlines && !has_keepers &&
         !has_delays && !has_parts && !has_changed;
}

void Locks::CheckInvariants() const {
  struct {
    size_t bytes, values, value_bytes, delays, unserved, keepers, parts,
        waiting_parts, attempts, portable_grants, contended;
  } found = {};
  const auto count = [&found](const Claim& claim) {
    if (claim.parts > 1) ++found.parts;
    if (claim.attempt != 0 && claim.part == 0) ++found.attempts;
  };
  absl::btree_set<FencingToken> tokens;
  for (const auto& [key, slot] : by_key()) {
    const Lock& lock = locks_[slot];
    CHECK(lock.key == key);
    CHECK(Find(key) == slot);
    CHECK(CanServe(slot) == unserved_.contains(lock.key));
    for (const Holder* holder = lock.holders.After(FencingToken());
         holder != nullptr; holder = lock.holders.After(holder->token)) {
      count(holder->claim);
      found.bytes += BytesOf(holder->claim) + holder->revoke_reason.size();
      if (holder->claim.is_portable()) ++found.portable_grants;
      if (!HasDeadline(*holder)) continue;
      CHECK(deadlines_.contains(DeadlineOf(*holder)));
      CHECK(*deadlines_.Find(DeadlineOf(*holder)) == slot);
      CHECK(tokens.insert(holder->token).second);
    }
    for (const auto& [ticket, waiter] : lock.queue) {
      count(waiter.claim);
      found.bytes += BytesOf(waiter);
      if (waiter.claim.parts > 1) ++found.waiting_parts;
      if (waiter.claim.part > 0) continue;
      found.keepers += waiter.holding.size();
      const Place place = {slot, ticket};
      for (const FencingToken& token : waiter.holding)
        CHECK(keepers_.at({token, waiter.claim.acquire}) == place);
    }
    found.bytes += BytesOf(lock) + BytesOfOthers(lock.holders);
    found.value_bytes += lock.value().bytes.size();
    if (!lock.value().bytes.empty()) ++found.values;
    if (lock.delay() != nullptr) ++found.delays;
    if (CanServe(slot)) ++found.unserved;
    CHECK(lock.queue.empty() != contended_.contains(slot));
    if (!lock.queue.empty()) ++found.contended;
  }
  CHECK(slots_.size() == by_key_.size());
  CHECK(locks_.used() == by_key_.size());
  CHECK(deadlines_.size() == tokens.size());
  CHECK(bytes_ == found.bytes);
  CHECK(values_ == found.values);
  CHECK(value_bytes_ == found.value_bytes);
  CHECK(delays_.size() == found.delays);
  CHECK(unserved_.size() == found.unserved);
  CHECK(contended_.size() == found.contended);
  CHECK(keepers_.size() == found.keepers);
  CHECK(parts_.size() == found.parts);
  CHECK(waiting_parts_.size() == found.waiting_parts);
  // A damaged snapshot may name one attempt twice.
  CHECK(attempts_.size() <= found.attempts);
  CHECK(portable_grants_ == found.portable_grants);
}

Locks& Locks::operator=(const Locks& other) { return *this = Locks(other); }

}  // namespace cachalot
