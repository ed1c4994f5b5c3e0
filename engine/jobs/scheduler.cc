#include "engine/jobs/scheduler.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "engine/base/check.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"

namespace cachalot {
namespace {

constexpr absl::Duration kWatchWait = absl::Seconds(30);
// Gathers the events of a busy cluster.
constexpr absl::Duration kWatchPause = absl::Milliseconds(100);
constexpr absl::Duration kWatchDenialPause = absl::Minutes(1);
constexpr absl::Duration kPollInterval = absl::Seconds(1);
// Ticks may be waiting for the first comparison of the clocks.
constexpr absl::Duration kUrgentComparisonPause = absl::Milliseconds(100);
constexpr absl::Duration kComparisonFailurePause = absl::Seconds(2);

}  // namespace

void Scheduler::ForEachJob(const JobTime& now, const auto& tell) {
  for (auto next = jobs_.begin(); next != jobs_.end();) {
    const auto job = next++;
    tell(job->first, job->second.job);
    Settle(now, job);
  }
}

void Scheduler::Configure(const JobTime& host, std::vector<JobOptions> jobs,
                          const std::set<std::string>& belated) {
  if (is_stopped_) return;
  const JobTime now = clock_.Correct(host);
  const bool is_reload = std::exchange(is_configured_, true);
  std::set<std::string> names;
  for (JobOptions& options : jobs) {
    const std::string& name = *names.insert(options.name).first;
    if (const auto known = jobs_.find(name); known != jobs_.end()) {
      known->second.job.Reconfigure(now, std::move(options), port_);
    } else {
      const bool is_added = is_reload && !belated.contains(name);
      jobs_.emplace(
          name, Entry{ScheduledJob(now, std::move(options), host_, is_added)});
    }
  }
  KeepComparing(now.fast);
  ForEachJob(now, [&](const std::string& name, ScheduledJob& job) {
    if (!names.contains(name)) job.Remove(now, port_);
  });
}

void Scheduler::Stop(const JobTime& host, absl::Duration drain) {
  const JobTime now = clock_.Correct(host);
  is_stopped_ = true;
  ForEachJob(now, [&](const std::string& /*name*/, ScheduledJob& job) {
    job.Stop(now.fast + drain, port_);
  });
}

void Scheduler::Settle(const JobTime& now, Jobs::iterator job) {
  auto& [name, entry] = *job;
  entry.job.Advance(now, port_);
  locks_ -= std::exchange(entry.has_lock, entry.job.has_lock()) ? 1U : 0U;
  locks_ += entry.has_lock ? 1U : 0U;
  const FastInstant due = entry.job.NextDeadline();
  if (due != entry.due) {
    timers_.erase({std::exchange(entry.due, due), name});
    if (due != FastInstant::Never()) timers_.emplace(due, name);
  }
  if (entry.job.has_ended()) jobs_.erase(job);
  KeepWatching(now.fast);
}

void Scheduler::OnAnswer(const JobTime& host, RequestId request,
                         const Answer& answer) {
  const JobPort::Asker asker = port_.Take(request);
  if (request == comparison_) return OnClocks(host, asker.job, answer);
  const JobTime now = clock_.Correct(host);
  if (request == watch_) return OnEvents(now, answer);
  const auto job = jobs_.find(asker.job);
  if (job != jobs_.end() &&
      job->second.job.OnAnswer(now, request, answer, port_)) {
    return Settle(now, job);
  }
  // The grant has crossed its withdrawal.
  if (answer.outcome == Outcome::kOk && !asker.acquired_key.empty())
    port_.Submit(asker.job, ReleaseRequest{asker.acquired_key, answer.token});
}

void Scheduler::OnNotice(const JobTime& host, const NotifyHolder& notice) {
  const auto job = jobs_.find(absl::StripPrefix(notice.key, kCronPrefix));
  if (job == jobs_.end()) return;
  job->second.job.OnNotice(notice);
  Settle(clock_.Correct(host), job);
}

void Scheduler::OnRunEnded(const JobTime& host, absl::string_view job,
                           int exit_code, RunEnd end) {
  const auto found = jobs_.find(job);
  if (found == jobs_.end()) return;
  const JobTime now = clock_.Correct(host);
  found->second.job.OnRunEnded(now, exit_code, end, port_);
  Settle(now, found);
}

void Scheduler::OnForcedEnd(const JobTime& host, const std::string& job,
                            const ForcedEnd& end) {
  port_.Trace(job, end.ToString());
  const auto found = jobs_.find(job);
  if (found == jobs_.end()) return;
  found->second.job.OnForcedEnd(end);
  Settle(clock_.Correct(host), found);
}

void Scheduler::OnLockUnused(const JobTime& host, absl::string_view job) {
  const auto found = jobs_.find(job);
  if (found == jobs_.end()) return;
  found->second.job.OnLockUnused();
  Settle(clock_.Correct(host), found);
}

void Scheduler::OnTime(const JobTime& host) {
  const JobTime now = clock_.Correct(host);
  KeepComparing(now.fast);
  while (!timers_.empty() && timers_.begin()->first <= now.fast)
    Settle(now, jobs_.find(timers_.begin()->second));
  if (poll_at_ <= now.fast) {
    poll_at_ =
        watch_at_ > now.fast ? now.fast + kPollInterval : FastInstant::Never();
    ForEachJob(now, [](const std::string& /*name*/, ScheduledJob& job) {
      job.OnStatusChanged(std::nullopt);
    });
  }
  KeepWatching(now.fast);
}

FastInstant Scheduler::NextDeadline() const {
  FastInstant next =
      timers_.empty() ? FastInstant::Never() : timers_.begin()->first;
  if (locks_ > 0 && watch_ == RequestId()) next = std::min(next, watch_at_);
  return std::min({next, poll_at_, NextComparison()});
}

void Scheduler::CheckInvariants() const {
  size_t locks = 0;
  size_t timers = 0;
  for (const auto& [name, entry] : jobs_) {
    entry.job.CheckInvariants();
    CHECK(!entry.job.has_ended()) << name;
    CHECK(entry.has_lock == entry.job.has_lock()) << name;
    CHECK(entry.due == entry.job.NextDeadline()) << name;
    locks += entry.has_lock ? 1U : 0U;
    if (entry.due == FastInstant::Never()) continue;
    ++timers;
    CHECK(timers_.contains({entry.due, name})) << name;
  }
  CHECK(locks == locks_);
  CHECK(timers == timers_.size());
  if (watch_ != RequestId()) CHECK(locks_ > 0);
}

// A single job may lack the right to other keys.
void Scheduler::KeepWatching(FastInstant now) {
  const bool is_prefix = jobs_.size() > 1;
  const std::string key =
      locks_ == 0 ? ""
      : is_prefix
          ? kCronPrefix
          : absl::StrCat(kCronPrefix, jobs_.begin()->first, kJobStatusSuffix);
  if (key != watched_.key) {
    watched_ = {.key = key, .is_prefix = is_prefix, .wait = kWatchWait};
    if (watch_ != RequestId())
      port_.out().withdrawals.push_back(std::exchange(watch_, {}));
  }
  if (locks_ > 0 && watch_ == RequestId() && watch_at_ <= now)
    watch_ = port_.Submit("", watched_);
}

void Scheduler::OnEvents(const JobTime& now, const Answer& answer) {
  watch_ = RequestId();
  if (answer.outcome != Outcome::kOk) {
    watch_at_ =
        now.fast + (answer.outcome == Outcome::kInvalid ? kWatchDenialPause
                                                        : kPollInterval);
    poll_at_ = std::min(poll_at_, now.fast + kPollInterval);
    return;
  }
  watch_at_ = now.fast + kWatchPause;
  watched_.from = answer.news.next;
  if (answer.news.missed)
    poll_at_ = std::min(poll_at_, now.fast + kPollInterval / 2);
  for (const LockEvent& event : answer.news.events) {
    absl::string_view name = absl::StripPrefix(event.key, kCronPrefix);
    if (event.kind != LockEvent::Kind::kValueSet ||
        !absl::ConsumeSuffix(&name, kJobStatusSuffix)) {
      continue;
    }
    const auto job = jobs_.find(name);
    if (job == jobs_.end()) continue;
    job->second.job.OnStatusChanged(event.text);
    Settle(now, job);
  }
}

FastInstant Scheduler::NextComparison() const {
  if (comparison_ != RequestId() || jobs_.empty() || is_stopped_)
    return FastInstant::Never();
  if (locks_ > 0 && !clock_.is_checked())
    return compared_at_ + kUrgentComparisonPause;
  return std::max(clock_.due(), compare_not_before_);
}

// Any read has the clocks. The process may read the key of a lock that it has.
void Scheduler::KeepComparing(FastInstant now) {
  if (NextComparison() > now) return;
  auto job = std::ranges::find_if(
      jobs_, [](const auto& entry) { return entry.second.has_lock; });
  if (job == jobs_.end()) job = jobs_.begin();
  compared_at_ = now;
  comparison_ =
      port_.Submit(job->first, GetRequest{.key = kCronPrefix + job->first});
}

void Scheduler::OnClocks(const JobTime& host, const std::string& job,
                         const Answer& answer) {
  comparison_ = RequestId();
  if (answer.outcome != Outcome::kOk) {
    compare_not_before_ = host.fast + kComparisonFailurePause;
    return;
  }
  const JobTime before = clock_.Correct(host);
  std::string verdict = clock_.Compare(host, compared_at_, answer.voter_clocks);
  if (!verdict.empty())
    port_.out().messages.push_back({job, std::move(verdict)});
  const JobTime now = clock_.Correct(host);
  if (now.wall == before.wall && now.trust == before.trust) return;
  ForEachJob(now, [](const std::string& /*name*/, ScheduledJob& /*job*/) {});
}

}  // namespace cachalot
