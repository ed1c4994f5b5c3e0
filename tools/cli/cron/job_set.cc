#include "tools/cli/cron/job_set.h"

#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"
#include "engine/types/limits.h"
#include "io/os/escape.h"
#include "tools/cli/cron/crontab_files.h"
#include "tools/cli/cron/crontab_review.h"
#include "tools/cli/cron/migration.h"

namespace cachalot::tools {
namespace {

constexpr size_t kProblemsShownMax = 50;

// Empty if there is none.
std::string FindProblem(const Crontab::Job& job, const JobFlags& flags) {
  constexpr size_t kNameBytesMax =
      limits::kKeyBytesMax + 2 - sizeof kCronPrefix - sizeof kJobStatusSuffix;
  if (job.name.starts_with('-'))
    return "the comment above lacks the job's name; write it before the "
           "options";
  if (job.name.size() > kNameBytesMax || job.name.ends_with(kJobStatusSuffix)) {
    return absl::StrCat("a name has at most ", kNameBytesMax,
                        " bytes, and does not end in ", kJobStatusSuffix);
  }
  const LockArguments& lock = flags.run.lock;
  if (lock.ttl < limits::TtlMin() || lock.ttl > limits::TtlMax())
    return "--ttl must be from 100ms to 24h";
  if (lock.owner.size() > limits::kOwnerBytesMax)
    return absl::StrCat("--owner has at most ", limits::kOwnerBytesMax,
                        " bytes");
  return "";
}

void DescribeProblems(const std::string& path,
                      std::vector<Crontab::Problem> problems, size_t shown_max,
                      std::vector<std::string>& lines) {
  absl::c_stable_sort(
      problems, [](const auto& a, const auto& b) { return a.line < b.line; });
  for (size_t i = 0; i < problems.size(); ++i) {
    if (i == shown_max)
      return lines.push_back(
          absl::StrCat("and ", problems.size() - i, " more problems"));
    lines.push_back(absl::StrCat(Escape(path), ":", problems[i].line, ": ",
                                 problems[i].text));
  }
}

// Adds the jobs to `set`, and what is wrong with them to `crontab`. Returns
// whether any has no time zone.
bool AddJobsOfFile(Crontab& crontab, CrontabFormat format,
                   const JobFlags& defaults,
                   const JobSet::FlagParser& parse_flags, JobSet& set) {
  const std::map<size_t, std::string> suggestions = SuggestNames(crontab);
  bool assumes_utc = false;
  std::set<std::string> unknown_zones;
  for (const Crontab::Job& job : crontab.jobs) {
    const auto refuse = [&](absl::string_view why) {
      if (!why.empty())
        crontab.problems.push_back({job.line, absl::StrCat(why)});
      return !why.empty();
    };
    const bool has_name = !job.name.empty();
    const std::string& name = has_name ? job.name : suggestions.at(job.line);
    if (!has_name) {
      refuse(absl::StrCat("the job has no name; write \"# cachalot: ", name,
                          "\" directly above it, or use --add-names"));
    }
    JobFlags flags = defaults;
    const CrontabVariables::Assignment variable = job.variables.Find("CRON_TZ");
    if (!variable.value.empty()) flags.zone = absl::StrCat(variable.value);
    if (!job.options.empty() && !name.starts_with('-')) {
      const absl::Status parsed = parse_flags(job.options, flags);
      if (!parsed.ok())
        crontab.problems.push_back(
            {job.line - 1, absl::StrCat(parsed.message())});
    }
    assumes_utc |= !flags.zone.has_value();
    const std::string zone = flags.zone.value_or("UTC");
    if (refuse(FindProblem(job, flags)) || unknown_zones.contains(zone))
      continue;
    if (const absl::Status found = set.zones.Find(zone).status(); !found.ok()) {
      unknown_zones.insert(zone);
      refuse(absl::StrCat(
          zone == variable.value
              ? absl::StrCat("CRON_TZ of line ", variable.line, ": ")
              : "",
          found.message()));
      continue;
    }
    refuse(set.Add(name, job.schedule, flags, {.line = job, .format = format})
               .message());
  }
  return assumes_utc;
}

}  // namespace

absl::Status JobSet::Add(const std::string& name, const std::string& schedule,
                         const JobFlags& flags, JobCommand command) {
  const absl::StatusOr<absl::TimeZone> zone =
      zones.Find(flags.zone.value_or("UTC"));
  if (!zone.ok()) return zone.status();
  absl::StatusOr<CronSchedule> parsed = CronSchedule::Parse(schedule, *zone);
  if (!parsed.ok()) return parsed.status();
  JobOptions options = {name, *std::move(parsed), flags.policy, command.Hash()};
  options.policy.ttl = flags.run.lock.ttl;
  options.policy.owner = ToAcquireRequest(flags.run.lock).owner;
  command.on_lost = flags.run.on_lost;
  command.leftovers = flags.run.leftovers;
  command.grace = flags.run.grace;
  command.labels_output = flags.labels_output;
  const bool is_new =
      jobs.emplace(name, Job{std::move(options),
                             std::make_shared<JobCommand>(std::move(command))})
          .second;
  if (is_new) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "an earlier job has the name ", Escape(name), "; rename one of them"));
}

absl::Status JobSet::AddCrontab(const std::string& path, CrontabFormat format,
                                const JobFlags& defaults,
                                const FlagParser& parse_flags) {
  const absl::StatusOr<std::vector<std::string>> files =
      ListCrontabs(path, format, warnings);
  if (!files.ok()) return files.status();
  std::vector<std::string> problems;
  for (const std::string& file : *files) {
    const absl::StatusOr<std::string> text = ReadCrontab(file, format);
    if (!text.ok()) {
      problems.emplace_back(text.status().message());
      continue;
    }
    Crontab crontab = Crontab::Parse(*text, format);
    if (const size_t count = jobs.size() + crontab.jobs.size();
        count > kJobsMax) {
      return absl::InvalidArgumentError(absl::StrCat(
          Escape(path), " has at least ", count, " jobs, and the limit is ",
          kJobsMax, "; divide them among several processes"));
    }
    DescribeProblems(file, ReviewCrontab(crontab, format), kJobsMax, warnings);
    if (AddJobsOfFile(crontab, format, defaults, parse_flags, *this) &&
        !IsLocalTimeUtc()) {
      warnings.push_back(absl::StrCat("warning: the schedules of ",
                                      Escape(file),
                                      " are in UTC, unlike this host's clock; "
                                      "begin the file with CRON_TZ=NAME"));
    }
    DescribeProblems(file, std::move(crontab.problems), kProblemsShownMax,
                     problems);
  }
  if (problems.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrJoin(problems, "\n"));
}

void JobSet::UseZones(ZoneTable refreshed) {
  zones = std::move(refreshed);
  for (auto& [name, job] : jobs) {
    CronSchedule& schedule = job.options.schedule;
    const absl::TimeZone zone =
        zones.Find(schedule.zone_name()).value_or(schedule.zone());
    schedule = CronSchedule::Parse(schedule.text(), zone).value_or(schedule);
  }
}

}  // namespace cachalot::tools
