// What can be read of the lock table.

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/time/time.h"
#include "engine/locks/lock_table.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

// Above zero for as long as the lock has a delay, also if that is overdue.
absl::Duration DelayLeft(const Lock& lock, ClusterTime time) {
  if (lock.delay() == nullptr) return absl::ZeroDuration();
  return std::max(lock.delay()->end - time, absl::Milliseconds(1));
}

absl::Duration AgeOf(const Claim& claim, ClusterTime time) {
  if (claim.client.empty()) return absl::ZeroDuration();
  return std::max(time - claim.since, absl::ZeroDuration());
}

size_t PageSizeOf(const ListLocksRequest& request) {
  return request.limit == 0
             ? limits::kListLocksMax
             : std::min<size_t>(request.limit, limits::kListLocksMax);
}

}  // namespace

Answer LockTable::ListInOrder(const ListLocksRequest& request,
                              ClusterTime time) const {
  Answer answer = {.outcome = Outcome::kOk};
  switch (request.order) {
    case ListOrder::kLongestWait:
      return ListLongestWaits(request.prefix, PageSizeOf(request), time);
    case ListOrder::kLongestHold:
      if (!request.prefix.empty()) return answer;
      return ListLongestHolds(PageSizeOf(request), time);
    case ListOrder::kByKey:
      answer.locks = List(request, time, &answer.more);
  }
  return answer;
}

std::vector<LockInfo> LockTable::List(const ListLocksRequest& request,
                                      ClusterTime time, bool* more) const {
  const size_t limit = PageSizeOf(request);
  if (!request.anchor.IsNone()) return ListAttached(request, limit, time, more);
  const Locks::ByKey& by_key = locks_.by_key();
  auto next = request.after < request.prefix
                  ? by_key.lower_bound(request.prefix)
                  : by_key.lower_bound(request.after);
  std::vector<LockInfo> page;
  *more = false;
  const auto add = [&](const Lock& lock, const Holder* holder) {
    *more = page.size() == limit;
    if (!*more) page.push_back(Describe(lock, holder, time));
  };
  for (; next != by_key.end() && !*more; ++next) {
    if (!absl::StartsWith(next->first, request.prefix)) break;
    const Lock& lock = locks_[next->second];
    if (IsAnchor(lock.key) && !absl::StartsWith(request.prefix, kAnchorPrefix))
      continue;
    const bool is_begun = lock.key == request.after;
    if (is_begun && request.after_token.IsNone()) continue;
    const Holder* holder =
        lock.holders.After(is_begun ? request.after_token : FencingToken());
    if (lock.holders.empty() && !is_begun) add(lock, nullptr);
    for (; holder != nullptr && !*more;
         holder = lock.holders.After(holder->token)) {
      add(lock, holder);
    }
  }
  return page;
}

std::optional<LockInfo> LockTable::Find(absl::string_view key,
                                        ClusterTime time) const {
  const std::optional<LockSlot> slot = locks_.Find(key);
  if (!slot.has_value()) return std::nullopt;
  const Lock& lock = locks_[*slot];
  if (lock.holders.empty()) return std::nullopt;
  return Describe(lock, &lock.holders.first(), time);
}

std::vector<WaiterInfo> LockTable::ListWaiters(
    const ListWaitersRequest& request, ClusterTime time, bool* more) const {
  const size_t limit =
      request.limit == 0
          ? limits::kListWaitersMax
          : std::min<size_t>(request.limit, limits::kListWaitersMax);
  std::vector<WaiterInfo> page;
  *more = false;
  const std::optional<LockSlot> lock = locks_.Find(request.key);
  if (!lock.has_value()) return page;
  uint32_t place = 0;
  for (const auto& [ticket, waiter] : locks_[*lock].queue) {
    if (place++ < request.skip) continue;
    if (page.size() == limit) {
      *more = true;
      break;
    }
    page.push_back(Describe(waiter, time));
  }
  return page;
}

WaiterInfo LockTable::Describe(const Waiter& waiter, ClusterTime time) const {
  const Claim& claim = waiter.claim;
  const Session& session = sessions_[claim.session];
  return {.session = session.id,
          .name = session.name,
          .owner = claim.owner.ToString(),
          .demand = claim.demand,
          .client = claim.client.ToString(),
          .waited = AgeOf(claim, time)};
}

Answer LockTable::Get(const GetRequest& request, ClusterTime time) const {
  Answer answer = {.outcome = Outcome::kOk};
  const std::optional<LockSlot> slot = locks_.Find(request.key);
  if (!slot.has_value()) return answer;
  const Lock& lock = locks_[*slot];
  if (!request.token.IsNone()) {
    const Holder* const holder = lock.holders.FindCovering(request.token);
    if (holder != nullptr && (holder->claim.is_portable() ||
                              !sessions_[holder->claim.session].is_over)) {
      answer.locks.push_back(Describe(lock, holder, time));
    }
    return answer;
  }
  const auto key_at = [this](const std::optional<Place>& place) {
    return place.has_value() ? locks_[place->lock].key : "";
  };
  const size_t rows =
      std::clamp<size_t>(lock.holders.size(), 1, limits::kListLocksMax);
  answer.locks =
      List({.prefix = lock.key, .limit = static_cast<uint32_t>(rows)}, time,
           &answer.more);
  for (LockInfo& holder : answer.locks) {
    const auto keeper =
        locks_.keepers().lower_bound({holder.token, Sequence()});
    if (keeper != locks_.keepers().end() &&
        keeper->first.first == holder.token) {
      holder.waits_for = key_at(FindObstacle(keeper->second));
    }
  }
  answer.waiters = ListWaiters({.key = lock.key}, time, &answer.more);
  auto queued = lock.queue.begin();
  for (WaiterInfo& waiter : answer.waiters) {
    waiter.waits_for = key_at(FindObstacle({*slot, queued->first}, slot));
    ++queued;
  }
  answer.more |= lock.holders.size() > rows;
  const SharedBytes value = lock.value().bytes;
  if (!value.empty()) answer.values.emplace_back(value.view());
  return answer;
}

std::vector<LimitUse> LockTable::ListLimits(const SessionId& session) const {
  const std::optional<SessionSlot> slot = sessions_.Find(session);
  const Session none;
  const Session& own = slot.has_value() ? sessions_[*slot] : none;
  return {{"sessions", sessions_.size(), limits::kSessionsMax},
          {"locks", locks_.size(), limits::kLocksMax},
          {"lock_bytes", locks_.bytes(), lock_bytes_max_},
          {"values", locks_.values(), limits::kValuesMax},
          {"value_bytes", locks_.value_bytes(), limits::kAllValueBytesMax},
          {"member_locks", own.held.size() + own.more_keys,
           limits::kLocksPerSessionMax},
          {"member_waiters", own.memos.waiting() + own.more_waits,
           limits::kWaitersPerSessionMax}};
}

ClusterTime LockTable::SessionDeadlineOf(const Holder& holder) const {
  return holder.claim.is_portable() ? DeadlineOf(holder)
                                    : sessions_[holder.claim.session].deadline;
}

HolderSeen LockTable::See(const Holder& holder, ClusterTime time) const {
  const Session& session = sessions_[holder.claim.session];
  return {.session = session.keeper(),
          .name = session.name,
          .owner = holder.claim.owner.ToString(),
          .token = holder.token,
          .lease_remaining = DeadlineOf(holder) - time,
          .session_remaining = SessionDeadlineOf(holder) - time,
          .demand = holder.claim.demand,
          .is_cached = holder.claim.is_cached};
}

HolderSeen LockTable::SeeObstacle(const Lock& lock, const Waiter& waiter,
                                  ClusterTime time) const {
  HolderSeen seen = lock.holders.empty()
                        ? HolderSeen{.lease_remaining = DelayLeft(lock, time)}
                        : See(lock.FirstBeside(waiter), time);
  seen.part = waiter.claim.part;
  return seen;
}

LockInfo LockTable::Describe(const Lock& lock, const Holder* holder,
                             ClusterTime time) const {
  const LockValue value = lock.value();
  LockInfo info = {.key = lock.key,
                   .waiters = static_cast<uint32_t>(lock.queue.size()),
                   .has_value = !value.bytes.empty(),
                   .value_stays = value.stays,
                   .delay_remaining = DelayLeft(lock, time)};
  if (holder == nullptr) return info;
  const Session& session = sessions_[holder->claim.session];
  info.token = holder->token;
  info.holder = session.keeper();
  info.holder_name = session.name;
  info.owner = holder->claim.owner.ToString();
  info.remaining =
      std::min(DeadlineOf(*holder), SessionDeadlineOf(*holder)) - time;
  info.lease_remaining = DeadlineOf(*holder) - time;
  info.session_remaining = SessionDeadlineOf(*holder) - time;
  info.revoke_reason = holder->revoke_reason.ToString();
  info.demand = holder->claim.demand;
  info.is_cached = holder->claim.is_cached;
  info.client = holder->claim.client.ToString();
  info.held_for = AgeOf(holder->claim, time);
  if (holder->claim.is_portable()) info.portable_ttl = holder->claim.ttl;
  return info;
}

std::optional<Place> LockTable::FindObstacle(
    const Place& place, std::optional<LockSlot> except) const {
  for (const Place& part : locks_.PlacesOfWaiter(place)) {
    if (part.lock != except && !locks_[part.lock].IsReadyFor(part.ticket)) {
      return part;
    }
  }
  return std::nullopt;
}

KeptValues LockTable::ListValues() const {
  KeptValues values;
  for (const auto& [key, slot] : locks_.by_key()) {
    const LockValue value = locks_[slot].value();
    if (value.stays) values.emplace_back(key, value.bytes.view());
  }
  return values;
}

}  // namespace cachalot
