#ifndef TOOLS_AGENT_MONITOR_STUCK_LOCKS_H_
#define TOOLS_AGENT_MONITOR_STUCK_LOCKS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/types/request.h"

namespace cachalot::tools {

struct ContendedLock {
  LockInfo lock;      // with its oldest holder
  WaiterInfo waiter;  // that has waited longest
};

// Locks that have waiters, the longest wait first.
struct LongestWaits {
  // From the answer to ListOrder::kLongestWait. Empty if it lacks a waiter for
  // each lock.
  static LongestWaits From(const Answer& answer);

  std::vector<ContendedLock> locks;
  bool more = false;
};

// What the metrics of long waits and long holds are made of.
struct StuckLocks {
  // Of each kind, which bounds the number of time series.
  static constexpr uint32_t kCountMax = 100;

  LongestWaits waits;
  std::vector<LockInfo> holds;  // the oldest first
};

// A sample for each key whose wait or hold has lasted ten seconds. Without
// `shows_keys`, only the longest of each kind, with an empty key.
std::string FormatStuckLocks(const StuckLocks& stuck, bool shows_keys);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_STUCK_LOCKS_H_
