#include "engine/locks/deadlock.h"

#include <algorithm>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "engine/types/demand.h"

namespace cachalot {
namespace {

// Whether the holder must give up the lock before the waiter can have it.
bool IsInTheWayOf(const Waiter& waiter, const Holder& holder) {
  const Demand& demand = waiter.claim.demand;
  const bool is_own = std::binary_search(waiter.holding.begin(),
                                         waiter.holding.end(), holder.token);
  if (is_own && demand.permits == 0) return false;
  return !waiter.FitsBeside(holder);
}

class Search {
 public:
  Search(const Locks& locks, const Place& start, size_t& steps_left)
      : locks_(locks),
        start_(locks.PlacesOfWaiter(start)),
        steps_left_(steps_left) {}

  // Whether who waits at the start waits for himself.
  bool FindsRing() {
    return std::any_of(
        start_.begin(), start_.end(),
        [this](const Place& place) { return LeadsBackFrom(place); });
  }
  std::vector<GrantOfLock> TakeRing() { return std::move(ring_); }

 private:
  // Whether who waits at `place` waits there for who waits at the start.
  bool LeadsBackFrom(const Place& place) {
    return LeadsBackByHolder(place) || LeadsBackByQueue(place);
  }
  bool LeadsBackByHolder(const Place& place);
  bool LeadsBackByQueue(const Place& place);
  // The same for a place that the search has come to.
  bool Follow(const Place& place) {
    return IsStart(place) ||
           (seen_.insert(place).second && LeadsBackFrom(place));
  }
  bool HasStepsLeft() const { return steps_left_ > 0 && steps_left_-- > 0; }
  // The next holder of a lock, after `token`, who waits; null: there is none.
  const Holder* NextWhoWaits(const Lock& lock, FencingToken token) const;
  // Whether who waits at `place`, or one before him, waits for the holder.
  bool WaitsFor(const Place& place, const Holder& holder);
  bool IsStart(const Place& place) const {
    return std::any_of(start_.begin(), start_.end(), [&](const Place& start) {
      return place.lock == start.lock && place.ticket >= start.ticket;
    });
  }

  const Locks& locks_;
  const Places start_;
  std::vector<GrantOfLock> ring_;  // from the start to what is looked at
  absl::btree_set<Place> seen_;    // looked up, never walked
  // How far LeadsBackByQueue() has come in each queue. Never walked.
  absl::btree_map<LockSlot, Ticket> followed_;
  size_t& steps_left_;
};

bool Search::LeadsBackByHolder(const Place& place) {
  const Lock& lock = locks_[place.lock];
  const Holder* holder = NextWhoWaits(lock, FencingToken());
  for (; holder != nullptr && steps_left_ > 0;
       holder = NextWhoWaits(lock, holder->token)) {
    if (!WaitsFor(place, *holder)) continue;
    ring_.push_back({place.lock, holder->token});
    auto keeper = locks_.keepers().lower_bound({holder->token, Sequence()});
    for (; keeper != locks_.keepers().end() &&
           keeper->first.first == holder->token && HasStepsLeft();
         ++keeper) {
      for (const Place& next : locks_.PlacesOfWaiter(keeper->second)) {
        if (Follow(next)) return true;
      }
    }
    ring_.pop_back();
  }
  return false;
}

// Whoever comes first in the queue and wants other locks, too, keeps this one
// from those behind him until he has them all.
bool Search::LeadsBackByQueue(const Place& place) {
  const auto& parts = locks_.waiting_parts();
  ring_.push_back({.lock = place.lock});
  while (!parts.empty()) {
    const auto before = parts.upper_bound({place.lock, followed_[place.lock]});
    if (before == parts.end() || *before >= place || !HasStepsLeft()) break;
    followed_[place.lock] = before->ticket;
    for (const Place& next : locks_.PlacesOfWaiter(*before)) {
      if (next.lock != place.lock && Follow(next)) return true;
    }
  }
  ring_.pop_back();
  return false;
}

// Thousands may hold the lock, and few of them wait.
const Holder* Search::NextWhoWaits(const Lock& lock, FencingToken token) const {
  const Holder* holder = lock.holders.After(token);
  while (holder != nullptr && HasStepsLeft()) {
    const auto keeper =
        locks_.keepers().lower_bound({holder->token, Sequence()});
    if (keeper == locks_.keepers().end()) return nullptr;
    const FencingToken kept = keeper->first.first;
    if (kept == holder->token) return holder;
    const Holder* const its_holder = lock.holders.Find(kept);
    holder = its_holder != nullptr ? its_holder : lock.holders.After(kept);
  }
  return nullptr;
}

bool Search::WaitsFor(const Place& place, const Holder& holder) {
  const auto& queue = locks_[place.lock].queue;
  auto waiter = queue.find(place.ticket);
  while (HasStepsLeft()) {
    if (IsInTheWayOf(waiter->second, holder)) return true;
    if (waiter == queue.begin()) return false;
    --waiter;
  }
  return false;
}

}  // namespace

std::vector<GrantOfLock> FindDeadlock(const Locks& locks, const Place& place,
                                      size_t& steps_left) {
  Search search(locks, place, steps_left);
  if (!search.FindsRing()) return {};
  return search.TakeRing();
}

}  // namespace cachalot
