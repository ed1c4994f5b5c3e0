// The lists of ListOrder that show what is stuck. Neither reads the idle locks
// that it leaves out.

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <tuple>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "engine/locks/lock_table.h"
#include "engine/types/limits.h"

namespace cachalot {
namespace {

static_assert(limits::kListLocksMax <= limits::kListWaitersMax);

// Such a lock is held, and waited for, for as long as its service runs.
bool IsHeldByDesign(absl::string_view key) {
  return absl::StartsWith(key, kElectionPrefix) ||
         absl::StartsWith(key, kCronPrefix) || IsAnchor(key);
}

}  // namespace

Answer LockTable::ListLongestWaits(absl::string_view prefix, size_t limit,
                                   ClusterTime time) const {
  struct Wait {
    bool is_unknown;  // a request that is not fair has no time
    ClusterTime since;
    const Lock* lock;
  };
  std::vector<Wait> waits;
  for (const LockSlot slot : locks_.contended()) {
    const Lock& lock = locks_[slot];
    if (!absl::StartsWith(lock.key, prefix) || IsHeldByDesign(lock.key))
      continue;
    const Claim& claim = lock.LongestWaiter().claim;
    waits.push_back({claim.client.empty(), claim.since, &lock});
  }
  Answer answer = {.outcome = Outcome::kOk, .more = waits.size() > limit};
  const auto end =
      waits.begin() + static_cast<ptrdiff_t>(std::min(waits.size(), limit));
  std::partial_sort(waits.begin(), end, waits.end(),
                    [](const Wait& a, const Wait& b) {
                      return std::tie(a.is_unknown, a.since, a.lock->key) <
                             std::tie(b.is_unknown, b.since, b.lock->key);
                    });
  waits.erase(end, waits.end());
  for (const Wait& wait : waits) {
    const Lock& lock = *wait.lock;
    answer.locks.push_back(Describe(
        lock, lock.holders.empty() ? nullptr : &lock.holders.first(), time));
    answer.waiters.push_back(Describe(lock.LongestWaiter(), time));
  }
  return answer;
}

// Tokens are in the order of the grants, and so is what each session holds.
Answer LockTable::ListLongestHolds(size_t limit, ClusterTime time) const {
  Answer answer = {.outcome = Outcome::kOk};
  absl::btree_map<FencingToken, LockSlot> oldest;
  for (const auto& [id, session] : sessions_.by_id()) {
    for (const auto& [token, slot] : sessions_[session].held) {
      if (IsHeldByDesign(locks_[slot].key)) continue;
      oldest.emplace(token, slot);
      if (oldest.size() <= limit) continue;
      answer.more = true;
      const auto youngest = std::prev(oldest.end());
      const bool is_too_young = youngest->first == token;
      oldest.erase(youngest);
      if (is_too_young) break;
    }
  }
  for (const auto& [token, slot] : oldest) {
    const Lock& lock = locks_[slot];
    answer.locks.push_back(Describe(lock, lock.holders.Find(token), time));
  }
  return answer;
}

}  // namespace cachalot
