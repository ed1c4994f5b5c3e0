#include "sim/jobs/tick_sum.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "engine/jobs/job_drop.h"

namespace cachalot::sim {
namespace {

// How often each tick is named.
using TickCounts = std::map<absl::Time, int>;

// Adds the ticks of `drop` to `counts`, and checks their number.
Complaint CountDrop(const TickSum& sum, const JobDrop& drop,
                    TickCounts& counts) {
  uint64_t count = 0;
  for (absl::Time tick = sum.schedule.After(drop.first - absl::Nanoseconds(1));
       tick <= drop.last; tick = sum.schedule.After(tick)) {
    ++counts[tick];
    ++count;
  }
  if (count == drop.count || (sum.is_edited && count < drop.count))
    return std::nullopt;
  return Say(sum.job, " has ", count, " ticks where it ", drop.ToString());
}

// Where the ticks of a list of the status begin, if older ones may be missing.
absl::Time StartOfList(size_t size, const TickCounts& ticks) {
  if (size < JobStatus::kHistoryMax) return absl::InfinitePast();
  return ticks.empty() ? absl::InfiniteFuture() : ticks.begin()->first;
}

}  // namespace

Complaint TickSum::CheckLog(JobJudge& judge) const {
  TickCounts traces;
  TickCounts unreported;
  absl::Time last_started = absl::InfinitePast();
  for (const SimulatedRun& run : judge.RunsOf(job)) {
    if (run.order.is_triggered || run.order.attempt > 1) continue;
    ++traces[run.order.tick];
    last_started = std::max(last_started, run.order.tick);
  }
  for (const JobDrop& drop : judge.DropsOf(job)) {
    if (drop.attempt > 1) continue;
    TickCounts& counts =
        drop.reason == JobDrop::kUnreported ? unreported : traces;
    if (Complaint complaint = CountDrop(*this, drop, counts)) return complaint;
  }
  for (const auto& [tick, count] : traces) {
    if (count > 1) {
      return Say(NameRun(tick, 1), " of ", job, " has started or been dropped ",
                 count, " times");
    }
  }
  for (absl::Time tick = schedule.After(after); tick < last_started;
       tick = schedule.After(tick)) {
    const std::string name = NameRun(tick, 1);
    if (!traces.contains(tick) && !unreported.contains(tick) &&
        judge.CountLines(job, name + " was interrupted on ") == 0) {
      return Say(name, " of ", job, " has neither started nor been dropped");
    }
  }
  return std::nullopt;
}

Complaint TickSum::CheckHistory(const JobStatus& status) const {
  TickCounts started;
  const auto count_run = [&started](const JobRun& run) {
    if (!run.is_triggered && run.attempt == 1) ++started[run.tick];
  };
  for (const JobRun& run : status.history) count_run(run);
  if (status.current.has_value()) count_run(*status.current);
  TickCounts entries;
  for (const JobDrop& drop : status.drops) {
    if (drop.attempt > 1) continue;
    if (Complaint complaint = CountDrop(*this, drop, entries)) return complaint;
  }
  const absl::Time first =
      std::max({after, StartOfList(status.history.size(), started),
                StartOfList(status.drops.size(), entries)});
  for (const auto& [tick, count] : started) entries[tick] += count;
  if (entries.empty() || first == absl::InfiniteFuture()) return std::nullopt;
  const absl::Time last = std::max(entries.rbegin()->first,
                                   status.accounted_through.value_or(first));
  for (absl::Time tick = schedule.After(first); tick <= last;
       tick = schedule.After(tick)) {
    if (entries[tick] != 1) {
      return Say("the history of ", job, " has ", NameRun(tick, 1), " ",
                 entries[tick], " times");
    }
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
