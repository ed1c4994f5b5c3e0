#include "tools/cli/cron/job_set.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <set>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"
#include "engine/types/limits.h"
#include "io/os/escape.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/cron/crontab_files.h"
#include "tools/cli/cron/crontab_privacy.h"
#include "tools/cli/cron/crontab_review.h"
#include "tools/cli/cron/host_programs.h"
#include "tools/cli/cron/migration.h"
#include "tools/cli/run/named_programs.h"
#include "tools/cli/run/setuid_check.h"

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

absl::Status CheckPrograms(const std::string& name, const JobCommand& command) {
  if (command.on_lost == OnLost::kWarn) return absl::OkStatus();
  if (!command.line.has_value()) {
    return CheckCanEndCommand(command.words,
                              absl::StrCat("cron ", Escape(name), " SCHEDULE"));
  }
  const CrontabVariables& variables = command.line->variables;
  return CheckCanEnd(
      FindNamedPrograms(command.Arguments(),
                        variables.Get("PATH", DefaultPath(command.format)),
                        variables.Get("HOME", Environment("HOME"))),
      "name the user in the line instead, and run as root: sudo cachalot "
      "crontab FILE --format system");
}

void DescribeProblems(const std::string& path,
                      std::vector<Crontab::Problem> problems, size_t shown_max,
                      std::vector<std::string>& lines) {
  std::ranges::stable_sort(problems, {}, &Crontab::Problem::line);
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

// Fills `set` with the jobs and warnings of one file, and returns its problems.
std::vector<std::string> ReadJobsOfFile(const std::string& file,
                                        CrontabFormat format,
                                        const JobFlags& defaults,
                                        const JobSet::FlagParser& parse_flags,
                                        size_t other_jobs, JobSet& set) {
  const absl::StatusOr<std::string> text = ReadCrontab(file, format);
  if (!text.ok()) return {std::string{text.status().message()}};
  Crontab crontab = Crontab::Parse(*text, format);
  if (const size_t count = other_jobs + crontab.jobs.size();
      count > JobSet::kJobsMax) {
    return {absl::StrCat("with ", Escape(file), ", the crontab has at least ",
                         count, " jobs, and the limit is ", JobSet::kJobsMax,
                         "; divide them among several processes")};
  }
  DescribeProblems(file, ReviewCrontab(crontab, format), JobSet::kJobsMax,
                   set.warnings);
  DescribeProblems(file, WarnOfReaders(file, crontab), 1, set.warnings);
  if (AddJobsOfFile(crontab, format, defaults, parse_flags, set) &&
      !IsLocalTimeUtc()) {
    set.warnings.push_back(
        absl::StrCat("warning: the schedules of ", Escape(file),
                     " are in UTC, unlike this host's clock; "
                     "begin the file with CRON_TZ=NAME"));
  }
  std::vector<std::string> problems;
  DescribeProblems(file, std::move(crontab.problems), kProblemsShownMax,
                   problems);
  return problems;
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
  if (absl::Status checked = CheckPrograms(name, command); !checked.ok())
    return checked;
  const bool is_new =
      jobs.emplace(name, Job{std::move(options),
                             std::make_shared<JobCommand>(std::move(command))})
          .second;
  if (is_new) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "an earlier job has the name ", Escape(name), "; rename one of them"));
}

void JobSet::LoadCrontab(const std::string& path, CrontabFormat format,
                         const JobFlags& defaults,
                         const FlagParser& parse_flags) {
  warnings.clear();
  problems.clear();
  absl::StatusOr<std::vector<std::string>> files =
      ListCrontabs(path, format, warnings);
  is_refused = !files.ok();
  if (is_refused) {
    problems[path].emplace_back(files.status().message());
    return;
  }
  std::map<std::string, Job> former = std::exchange(jobs, {});
  std::map<std::string, std::map<std::string, Job>> by_file;
  for (const auto& [name, job] : former) by_file[job.file].emplace(name, job);
  // At the limit of jobs, a new file must not displace one that is in use.
  absl::c_stable_partition(
      *files, [&](const std::string& file) { return by_file.contains(file); });
  std::vector<Job> loaded;
  for (const std::string& file : *files) {
    JobSet part = {.zones = zones};
    std::vector<std::string> found = ReadJobsOfFile(
        file, format, defaults, parse_flags, loaded.size(), part);
    if (found.empty()) {
      zones = std::move(part.zones);
      absl::c_move(part.warnings, std::back_inserter(warnings));
    } else {
      problems[file] = std::move(found);
      part.jobs = std::move(by_file[file]);
    }
    for (auto& [name, job] : part.jobs) {
      job.file = file;
      loaded.push_back(std::move(job));
    }
  }
  is_refused = problems.contains(path);
  if (is_refused) {
    jobs = std::move(former);
    return;
  }
  // Likewise, a name stays with the file that had it.
  absl::c_stable_partition(loaded, [&](const Job& job) {
    const auto known = former.find(job.options.name);
    return known != former.end() && known->second.file == job.file;
  });
  for (const Job& job : loaded) {
    const auto [kept, is_new] = jobs.emplace(job.options.name, job);
    if (is_new) continue;
    problems[job.file].push_back(absl::StrCat(
        Escape(job.file), ":", job.command->line->line,
        ": an earlier job has the name ", Escape(job.options.name), ", in ",
        Escape(kept->second.file), "; rename one of them"));
  }
}

std::vector<std::string> JobSet::DescribeRefusals() const {
  std::vector<std::string> lines;
  for (const auto& refusal : problems) {
    absl::c_copy(refusal.second, std::back_inserter(lines));
    const bool has_jobs = absl::c_any_of(jobs, [&](const auto& job) {
      return job.second.file == refusal.first;
    });
    if (is_refused) continue;
    lines.push_back(absl::StrCat(
        Escape(refusal.first),
        has_jobs
            ? " has problems, but the jobs that were loaded from it continue"
            : " is refused, and none of its jobs runs on this host",
        "; correct the file, and reload"));
  }
  return lines;
}

std::vector<std::string> JobSet::RefusedFiles() const {
  std::vector<std::string> files;
  for (const auto& [file, lines] : problems) {
    std::error_code error;
    const std::filesystem::path whole = std::filesystem::absolute(file, error);
    files.push_back(error ? file : whole.lexically_normal().string());
  }
  return files;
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
