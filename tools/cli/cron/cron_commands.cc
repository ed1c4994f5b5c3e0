#include "tools/cli/cron/cron_commands.h"

#include <unistd.h>

#include <iterator>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "engine/jobs/job_status.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "tools/base/output.h"
#include "tools/base/table.h"
#include "tools/cli/cron/crontab_privacy.h"
#include "tools/cli/cron/job_supervisor.h"
#include "tools/cli/cron/migration.h"
#include "tools/cli/run/job_process.h"

namespace cachalot::tools {
namespace {

int RefuseJobs(const absl::Status& status) {
  for (const absl::string_view line : absl::StrSplit(status.message(), '\n'))
    Complain(line);
  return static_cast<int>(ExitCode::kInvalid);
}

// No table, because one long cell would widen every row.
std::string ListCommands(const JobSet& set) {
  std::string text = "\n";
  for (const auto& [name, job] : set.jobs) {
    const Crontab::Job& line = *job.command->line;
    absl::StrAppend(&text, Escape(name), line.user.empty() ? "" : " as ",
                    Escape(line.user), ": ", EscapeUnprintable(line.command),
                    "\n");
    if (!line.input.empty())
      absl::StrAppend(&text, "  with the input: ", Escape(line.input), "\n");
  }
  return text;
}

ExitCode PrintNextTicks(const JobSet& set) {
  for (const std::string& warning : set.warnings) Complain(warning);
  Table table({"JOB", "SCHEDULE", "ZONE", "NEXT TICK", "SECOND", "THIRD"});
  const absl::Time now = absl::Now();
  for (const auto& [name, job] : set.jobs) {
    const CronSchedule& schedule = job.options.schedule;
    std::vector<std::string> row = {Escape(name), Escape(schedule.text()),
                                    Escape(schedule.zone_name())};
    const absl::Duration delay = job.options.delay();
    absl::Time tick = now - delay;
    for (int i = 0; i < 3; ++i) {
      tick = schedule.After(tick);
      row.push_back(absl::FormatTime("%Y-%m-%d %H:%M:%S %Z", tick + delay,
                                     schedule.zone()));
    }
    table.Add(std::move(row));
  }
  return Finish(WriteOutput(table.ToString() + ListCommands(set)));
}

// A line with a problem stays as it is.
absl::StatusOr<std::string> MigrateFile(const CronArguments& cron) {
  if (!cron.user.empty() &&
      (!IsUserName(cron.user) || cron.format == CrontabFormat::kSystem)) {
    return absl::InvalidArgumentError(
        "--user needs the name of a user, and a file without a column of "
        "users");
  }
  const absl::StatusOr<std::string> text =
      ReadSmallFile(cron.file, "the crontab");
  if (!text.ok()) return text.status();
  Crontab crontab = Crontab::Parse(*text, cron.format);
  std::vector<Crontab::Problem> notes = crontab.problems;
  absl::c_move(WarnOfReaders(cron.file, crontab), std::back_inserter(notes));
  for (const auto& [line, problem] : notes)
    Complain(absl::StrCat(Escape(cron.file), ":", line, ": ", problem));
  for (const Crontab::Variable& variable : crontab.variables) {
    if (variable.name != "CRON_TZ" || crontab.jobs.empty() ||
        !crontab.jobs.front().name.empty())
      continue;
    Complain(
        absl::StrCat(Escape(cron.file), ":", variable.line,
                     ": warning: CRON_TZ applies here, but Debian's cron "
                     "ignores it; to keep those hours, remove the line first"));
  }
  absl::StatusOr<std::string> zone = "";
  if (NeedsZone(crontab)) {
    zone = cron.flags.zone.has_value() ? *cron.flags.zone : FindLocalZone();
    if (!zone.ok()) return zone;
    if (absl::Status known = ZoneTable().Find(*zone).status(); !known.ok())
      return known;
  } else if (absl::c_any_of(crontab.jobs,
                            [](const Crontab::Job& job) {
                              return job.name.empty() &&
                                     job.variables.Find("CRON_TZ").line == 0;
                            }) &&
             !absl::EndsWith(FindLocalZone().value_or("UTC"), "UTC")) {
    Complain(
        "warning: the file already has names, so its schedules stay in UTC; "
        "for this machine's hours, set CRON_TZ");
  }
  const std::string path = FindPathToKeep(
      crontab,
      ReadSmallFile("/etc/environment", "the environment").value_or(""));
  return Migrate(*text, std::move(crontab), *zone, cron.user, path);
}

}  // namespace

int Cron(const ClientOptions& options, const CronArguments& cron) {
  JobSet jobs;
  const absl::Status added = jobs.Add(cron.name, cron.schedule, cron.flags,
                                      {.words = cron.flags.run.command});
  if (!added.ok()) return RefuseJobs(added);
  if (cron.name.ends_with(kJobStatusSuffix)) {
    Complain(
        absl::StrCat("warning: a name that ends in ", kJobStatusSuffix,
                     " is the key of another job's status; rename the job"));
  }
  WarnOfWeakness();
  return JobSupervisor({options, cron.drain}, std::move(jobs)).Run();
}

int RunCrontab(const ClientOptions& options, const CronArguments& cron,
               const JobSet::FlagParser& parse_flags) {
  if (cron.adds_names) {
    const absl::StatusOr<std::string> text = MigrateFile(cron);
    if (!text.ok()) return RefuseJobs(text.status());
    if (!KeepPrivate(cron.file, STDOUT_FILENO)) {
      Complain(absl::StrCat("warning: ", Escape(cron.file),
                            " is private, but other users can read the output; "
                            "run `chmod 600` on that file"));
    }
    return static_cast<int>(Finish(WriteOutput(*text)));
  }
  const auto load = [file = cron.file, format = cron.format, flags = cron.flags,
                     parse_flags](JobSet& jobs) {
    jobs.LoadCrontab(file, format, flags, parse_flags);
  };
  JobSet jobs;
  load(jobs);
  if (jobs.is_refused || (cron.only_checks && !jobs.problems.empty())) {
    for (const auto& [file, problems] : jobs.problems)
      absl::c_for_each(problems, Complain);
    return static_cast<int>(ExitCode::kInvalid);
  }
  if (cron.only_checks) return static_cast<int>(PrintNextTicks(jobs));
  WarnOfWeakness();
  return JobSupervisor({options, cron.drain, load}, std::move(jobs)).Run();
}

}  // namespace cachalot::tools
