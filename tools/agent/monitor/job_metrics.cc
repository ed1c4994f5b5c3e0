#include "tools/agent/monitor/job_metrics.h"

#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "tools/agent/monitor/metrics_text.h"

namespace cachalot::tools {
namespace {

// A job without a value for a metric has no sample of it.
class JobMetrics {
 public:
  explicit JobMetrics(const std::vector<JobView>& jobs) {
    for (const JobView& job : jobs) {
      if (job.state != JobView::State::kRetired) jobs_.push_back(&job);
    }
  }

  void AddInfo() {
    text_.Begin("cachalot_cron_info", "A scheduled job, in labels.", "gauge");
    for (const JobView* job : jobs_) {
      const JobStatus& status = job->status;
      text_.Add(
          {{"cron_job", job->name},
           {"schedule", status.schedule},
           {"time_zone", status.zone},
           {"runner_host", status.host},
           {"last_host", status.last() == nullptr ? "" : status.last()->host}},
          1);
    }
  }

  // `find` returns an optional value.
  void Add(absl::string_view name, absl::string_view help, const auto& find) {
    text_.Begin(name, help,
                absl::EndsWith(name, "_total") ? "counter" : "gauge");
    for (const JobView* job : jobs_) {
      if (const std::optional value = find(*job); value.has_value()) {
        text_.Add({{"cron_job", job->name}}, *value);
      }
    }
  }

  void AddOfLastRun(absl::string_view name, absl::string_view help,
                    auto JobRun::* field) {
    Add(name, help, [field](const JobView& job) {
      const JobRun* const last = job.status.last();
      return last != nullptr ? std::optional((*last).*field) : std::nullopt;
    });
  }

  const std::string& text() const { return text_.text(); }

 private:
  std::vector<const JobView*> jobs_;
  MetricsText text_;
};

}  // namespace

std::string FormatJobMetrics(const std::vector<JobView>* jobs, bool has_more) {
  using enum JobView::State;
  MetricsText head;
  head.Gauge("cachalot_cron_up", "1 if the scheduled jobs can be read.",
             jobs != nullptr);
  if (jobs == nullptr) return head.text();
  head.Gauge("cachalot_cron_truncated",
             "1 if there are more scheduled jobs than are reported.", has_more);
  JobMetrics metrics(*jobs);
  metrics.AddInfo();
  metrics.Add("cachalot_cron_has_runner", "1 if a process has the job's lock.",
              [](const JobView& job) { return job.state != kNoRunner; });
  metrics.Add("cachalot_cron_running", "1 while the job runs.",
              [](const JobView& job) { return job.state == kRunning; });
  metrics.Add("cachalot_cron_running_seconds", "Age of the current run, or 0.",
              [](const JobView& job) { return job.running_for; });
  metrics.Add("cachalot_cron_overrun_seconds",
              "Time by which the current run exceeds its expected duration.",
              [](const JobView& job) { return job.overrun; });
  metrics.Add("cachalot_cron_next_tick_time_seconds",
              "Unix time of the first tick that has not started.",
              [](const JobView& job) { return job.status.next_tick; });
  metrics.Add("cachalot_cron_overdue_seconds",
              "Time for which that tick has been due.",
              [](const JobView& job) { return job.overdue; });
  metrics.AddOfLastRun("cachalot_cron_last_start_time_seconds",
                       "Unix time at which the last finished run started.",
                       &JobRun::start);
  metrics.AddOfLastRun("cachalot_cron_last_duration_seconds",
                       "Duration of the last finished run.", &JobRun::duration);
  metrics.AddOfLastRun("cachalot_cron_last_exit_code",
                       "Exit code of the last finished run; -1 if it was "
                       "interrupted.",
                       &JobRun::exit_code);
  metrics.Add("cachalot_cron_last_success_time_seconds",
              "Unix time at which the last successful run started.",
              [](const JobView& job) { return job.status.last_success; });
  metrics.Add("cachalot_cron_runs_total", "Finished runs.",
              [](const JobView& job) { return job.status.runs; });
  metrics.Add("cachalot_cron_failures_total",
              "Runs that failed or were interrupted.",
              [](const JobView& job) { return job.status.failures; });
  metrics.Add("cachalot_cron_dropped_total",
              "Ticks and retries that were due and did not start.",
              [](const JobView& job) { return job.status.dropped; });
  return head.text() + metrics.text();
}

std::string FormatRefusedFiles(const std::vector<RefusedFile>& files) {
  MetricsText text;
  text.Begin("cachalot_cron_file_refused",
             "1 for each crontab file that a runner has refused.", "gauge");
  for (const RefusedFile& file : files)
    text.Add({{"runner_host", file.host}, {"file", file.path}}, 1);
  return text.text();
}

}  // namespace cachalot::tools
