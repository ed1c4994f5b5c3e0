#include "tools/cli/cron/job_set.h"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "engine/jobs/job_status.h"
#include "engine/types/backup.h"
#include "engine/types/limits.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"

namespace cachalot::tools {
namespace {

constexpr size_t kProblemsShownMax = 50;

std::string FindVariable(const Crontab::Job& job, const char* name,
                         const std::string& otherwise) {
  const auto found = job.variables->find(name);
  return found == job.variables->end() || found->second.empty() ? otherwise
                                                                : found->second;
}

// As in /etc/crontab. Some users, such as "sync", have the name of a program.
bool BeginsWithUser(const Crontab::Job& job, std::string& user) {
  const size_t blank = job.command.find_first_of(" \t");
  user = job.command.substr(0, blank);
  if (blank == std::string::npos || absl::StrContains(user, '/')) return false;
  passwd entry = {};
  passwd* found = nullptr;
  std::array<char, 4096> buffer = {};
  getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
  if (found == nullptr && user != "root") return false;
  const std::vector<std::string> folders =
      absl::StrSplit(FindVariable(job, "PATH", Environment("PATH")), ':');
  return absl::c_none_of(folders, [&user](const std::string& folder) {
    return access(absl::StrCat(folder, "/", user).c_str(), X_OK) == 0;
  });
}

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
  if (std::string user; BeginsWithUser(job, user)) {
    return absl::StrCat(
        Escape(user),
        " is a user, but all jobs run as the user of this "
        "process; remove that column, and give each user a file");
  }
  return "";
}

bool IsLocalTimeUtc() {
  const absl::TimeZone local = absl::LocalTimeZone();
  const absl::Time now = absl::Now();
  return local.At(now).offset == 0 &&
         local.At(now + absl::Hours(24 * 182)).offset == 0;
}

absl::Status DescribeProblems(const std::string& path,
                              std::vector<Crontab::Problem> problems) {
  absl::c_stable_sort(
      problems, [](const auto& a, const auto& b) { return a.line < b.line; });
  std::vector<std::string> lines;
  for (const auto& [line, text] : problems) {
    if (lines.size() == kProblemsShownMax) {
      lines.push_back(absl::StrCat("and ", problems.size() - lines.size(),
                                   " more problems"));
      break;
    }
    lines.push_back(absl::StrCat(Escape(path), ":", line, ": ", text));
  }
  return absl::InvalidArgumentError(absl::StrJoin(lines, "\n"));
}

}  // namespace

absl::Status JobSet::Add(const std::string& name, const std::string& schedule,
                         const JobFlags& flags, JobCommand command) {
  const absl::StatusOr<absl::TimeZone> zone =
      zones.Find(flags.zone.value_or("UTC"));
  if (!zone.ok()) return zone.status();
  absl::StatusOr<CronSchedule> parsed = CronSchedule::Parse(schedule, *zone);
  if (!parsed.ok()) return parsed.status();
  JobOptions options = {name, *std::move(parsed), flags.policy};
  options.policy.ttl = flags.run.lock.ttl;
  options.policy.owner = ToAcquireRequest(flags.run.lock).owner;
  command.on_lost = flags.run.on_lost;
  command.leftovers = flags.run.leftovers;
  command.grace = flags.run.grace;
  const bool is_new =
      jobs.emplace(name, Job{std::move(options),
                             std::make_shared<JobCommand>(std::move(command))})
          .second;
  if (is_new) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "an earlier job has the name ", Escape(name), "; rename one of them"));
}

absl::Status JobSet::AddCrontab(const std::string& path,
                                const JobFlags& defaults,
                                const FlagParser& parse_flags) {
  const absl::StatusOr<std::string> text = ReadSmallFile(path, "the crontab");
  if (!text.ok()) return text.status();
  Crontab crontab = Crontab::Parse(*text);
  if (crontab.jobs.size() > kJobsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat(Escape(path), " has ", crontab.jobs.size(),
                     " jobs, and the limit is ", kJobsMax, "; split the file"));
  }
  const std::map<size_t, std::string> suggestions = crontab.SuggestNames();
  bool assumes_utc = false;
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
    if (std::string zone = FindVariable(job, "CRON_TZ", ""); !zone.empty())
      flags.zone = std::move(zone);
    if (!job.options.empty() && !name.starts_with('-')) {
      const absl::Status parsed = parse_flags(job.options, flags);
      if (!parsed.ok())
        crontab.problems.push_back(
            {job.line - 1, absl::StrCat(parsed.message())});
    }
    assumes_utc |= !flags.zone.has_value();
    if (refuse(FindProblem(job, flags))) continue;
    refuse(Add(name, job.schedule, flags,
               {.words = {FindVariable(job, "SHELL", "/bin/sh"), "-c",
                          job.command},
                .variables = job.variables,
                .input = job.input})
               .message());
  }
  if (assumes_utc && !IsLocalTimeUtc()) {
    warnings.push_back(absl::StrCat("warning: the schedules of ", Escape(path),
                                    " are in UTC, unlike this host's clock; "
                                    "begin the file with CRON_TZ=NAME"));
  }
  if (crontab.problems.empty()) return absl::OkStatus();
  return DescribeProblems(path, std::move(crontab.problems));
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
