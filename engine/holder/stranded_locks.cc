#include "engine/holder/stranded_locks.h"

namespace cachalot {

void StrandedLocks::Add(ClusterId cluster, OwedRelease release) {
  if (!release.is_portable) return;
  const FastInstant end = release.give_up_at;
  by_end_.emplace(end, std::pair(cluster, std::move(release)));
}

std::vector<OwedRelease> StrandedLocks::Take(ClusterId cluster) {
  std::vector<OwedRelease> releases;
  for (auto next = by_end_.begin(); next != by_end_.end();) {
    const auto lock = next++;
    if (lock->second.first != cluster) continue;
    releases.push_back(std::move(lock->second.second));
    by_end_.erase(lock);
  }
  return releases;
}

void StrandedLocks::Expire(FastInstant now) {
  while (!empty() && by_end_.begin()->first <= now)
    by_end_.erase(by_end_.begin());
}

}  // namespace cachalot
