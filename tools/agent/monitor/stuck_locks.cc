#include "tools/agent/monitor/stuck_locks.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <ranges>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "tools/agent/monitor/metrics_text.h"

namespace cachalot::tools {
namespace {

// The longest duration of each key.
class AgeMetric {
 public:
  explicit AgeMetric(bool shows_keys) : shows_keys_(shows_keys) {}

  void Note(const std::string& key, absl::Duration age) {
    // Each short lock would leave a time series behind.
    if (age < absl::Seconds(10)) return;
    absl::Duration& longest = ages_[shows_keys_ ? key : ""];
    longest = std::max(longest, age);
  }

  void AddTo(MetricsText& text, absl::string_view name,
             absl::string_view help) const {
    text.Begin(name, help, "gauge");
    for (const auto& [key, age] : ages_) text.Add({{"key", key}}, age);
  }

 private:
  const bool shows_keys_;
  std::map<std::string, absl::Duration> ages_;
};

}  // namespace

LongestWaits LongestWaits::From(const Answer& answer) {
  if (answer.locks.size() != answer.waiters.size()) return {};
  LongestWaits waits = {.more = answer.more};
  for (const auto& [lock, waiter] :
       std::views::zip(answer.locks, answer.waiters))
    waits.locks.push_back({lock, waiter});
  return waits;
}

std::string FormatStuckLocks(const StuckLocks& stuck, bool shows_keys) {
  AgeMetric waits(shows_keys);
  AgeMetric holds(shows_keys);
  for (const auto& [lock, waiter] : stuck.waits.locks)
    waits.Note(lock.key, waiter.waited);
  for (const LockInfo& lock : stuck.holds) {
    // A cached lock stays with its member while nobody uses it.
    if (!lock.is_cached) holds.Note(lock.key, lock.held_for);
  }
  MetricsText text;
  waits.AddTo(text, "cachalot_lock_wait_seconds",
              "Time for which the longest waiter of a lock has waited.");
  holds.AddTo(text, "cachalot_lock_hold_seconds",
              "Time for which the oldest holder of a lock has held it.");
  return text.text();
}

}  // namespace cachalot::tools
