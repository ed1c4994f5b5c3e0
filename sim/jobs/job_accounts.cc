#include "sim/jobs/job_accounts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "engine/jobs/job_status.h"

namespace cachalot::sim {
namespace {

bool Covers(const JobDrop& drop, absl::Time tick, uint32_t attempt) {
  return drop.attempt == attempt && drop.first <= tick && tick <= drop.last;
}

bool Describes(const JobRun& shown, const SimulatedRun& run) {
  return shown.tick == run.order.tick && shown.host == run.host &&
         shown.attempt == run.order.attempt &&
         shown.is_triggered == run.order.is_triggered &&
         shown.start >= shown.tick &&
         shown.exit_code ==
             (run.is_timed_out ? JobRun::kTimedOut : run.exit_code) &&
         shown.duration.has_value() &&
         absl::AbsDuration(*shown.duration - (run.CommandEnd() - run.start)) <
             absl::Milliseconds(5);
}

Complaint CheckDescription(const JobStatus& status, const JobOptions& job) {
  if (status.schedule != job.schedule.text() ||
      status.zone != job.schedule.zone_name() ||
      status.command != job.command ||
      status.alert_after.value_or(absl::ZeroDuration()) !=
          job.policy.alert_after)
    return "the status shows other options than the job has";
  if (status.current.has_value() || !status.unknown_lines.empty())
    return "the status has a current run or an unknown line";
  return std::nullopt;
}

Complaint CheckHistory(const JobStatus& status, const JobJudge::Runs& runs) {
  const auto failures = static_cast<uint64_t>(
      std::ranges::count_if(runs, &SimulatedRun::HasFailed));
  if (status.runs != runs.size() || status.failures != failures ||
      status.history.size() != std::min(runs.size(), JobStatus::kHistoryMax) ||
      status.last_success.has_value() != (failures < runs.size())) {
    return Say("the status counts ", status.runs, " runs and ", status.failures,
               " failures, not ", runs.size(), " and ", failures);
  }
  for (size_t i = 0; i < status.history.size(); ++i) {
    const JobRun& shown = status.history[i];
    if (!Describes(shown, runs[runs.size() - 1 - i]) ||
        (shown.exit_code == 0 && shown.start > status.last_success))
      return Say("entry ", i, " of the history is not what has run");
  }
  return std::nullopt;
}

Complaint CheckDrops(const JobStatus& status,
                     const std::vector<JobDrop>& logged,
                     const JobJudge::Runs& runs) {
  uint64_t total = 0;
  for (const JobDrop& drop : logged) total += drop.count;
  uint64_t total_shown = 0;
  for (const JobDrop& shown : status.drops) {
    uint64_t count = 0;
    for (const JobDrop& drop : logged) {
      if (drop.reason == shown.reason && Covers(shown, drop.last, drop.attempt))
        count += drop.count;
    }
    if (count == 0 || count != shown.count)
      return Say("the log lacks: ", shown.ToString());
    total_shown += count;
    for (const SimulatedRun& run : runs) {
      if (!run.order.is_triggered &&
          Covers(shown, run.order.tick, run.order.attempt))
        return Say("a run has started although the status says: ",
                   shown.ToString());
    }
  }
  if (status.dropped != total ||
      (status.drops.size() < JobStatus::kHistoryMax && total_shown != total))
    return Say("the status counts ", status.dropped, " drops and lists ",
               total_shown, ", but the log has ", total);
  return std::nullopt;
}

Complaint CheckLog(JobJudge& judge, const JobOptions& job) {
  for (const SimulatedRun& run : judge.RunsOf(job.name)) {
    const StartRun& order = run.order;
    const std::string name = NameRun(order.tick, order.attempt);
    const std::string tick = absl::FormatTime(order.tick, absl::UTCTimeZone());
    const auto has = [&](const auto&... words) {
      return judge.CountLines(job.name, Say(words...)) > 0;
    };
    const bool has_end =
        run.is_timed_out ? has(tick, ": the run has reached its time limit")
        : run.HasFailed()
            ? has(tick, ": the command exited with code ", run.exit_code)
            : has(name, " succeeded");
    if (!has(name, " started on ", run.host) || !has_end)
      return Say("the log lacks the start or the end of ", name);
    const bool needs_retry = run.HasFailed() && !run.is_interrupted &&
                             order.attempt <= job.policy.retries;
    if (needs_retry != has(NameRun(order.tick, order.attempt + 1)))
      return Say("the log is wrong about the retry of ", name);
  }
  return std::nullopt;
}

}  // namespace

Complaint CheckAccounts(JobStage& stage, const JobOptions& job) {
  const JobStatus status = stage.ReadStatus(job.name);
  JobJudge& judge = stage.judge();
  const JobJudge::Runs& runs = judge.RunsOf(job.name);
  return Either(
      Either(CheckDescription(status, job), CheckHistory(status, runs)),
      Either(CheckDrops(status, judge.DropsOf(job.name), runs),
             CheckLog(judge, job)));
}

}  // namespace cachalot::sim
