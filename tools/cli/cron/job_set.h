#ifndef TOOLS_CLI_CRON_JOB_SET_H_
#define TOOLS_CLI_CRON_JOB_SET_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/jobs/job_options.h"
#include "tools/cli/cron/crontab.h"
#include "tools/cli/cron/job_command.h"
#include "tools/cli/cron/zone_table.h"
#include "tools/cli/run/run_command.h"

namespace cachalot::tools {

// The options that `cron` has for its job, and `crontab` for each of its jobs.
struct JobFlags {
  // Its lease and owner replace those of `policy`.
  RunArguments run = {.leftovers = Leftovers::kEnd};
  JobPolicy policy;
  std::optional<std::string> zone;  // UTC unless it is set
  bool labels_output = false;
};

// The jobs of one process.
struct JobSet {
  static constexpr size_t kJobsMax = 5000;

  struct Job {
    JobOptions options;
    std::shared_ptr<const JobCommand> command;
    std::string file;  // of a crontab's job
  };
  // Applies the options in a job's comment.
  using FlagParser =
      std::function<absl::Status(const std::vector<std::string>&, JobFlags&)>;

  // Errors: InvalidArgument.
  absl::Status Add(const std::string& name, const std::string& schedule,
                   const JobFlags& flags, JobCommand command);
  // Replaces the jobs with those of `path`, a file or a directory. A file with
  // a problem is refused, and keeps the jobs that it had. Of two jobs with one
  // name in different files, only the newer or else the later one is refused.
  void LoadCrontab(const std::string& path, CrontabFormat format,
                   const JobFlags& defaults, const FlagParser& parse_flags);
  // For the log: the problems, and what follows from them.
  std::vector<std::string> DescribeRefusals() const;
  // The absolute paths of the files that have problems.
  std::vector<std::string> RefusedFiles() const;
  // Moves the schedules to the rules of `refreshed`.
  void UseZones(ZoneTable refreshed);

  std::map<std::string, Job> jobs;
  ZoneTable zones;
  std::vector<std::string> warnings;
  // Of the last load: a line of text for each problem, by the path of its file.
  std::map<std::string, std::vector<std::string>> problems;
  // The crontab's own path has a problem, so the last load has changed no job.
  bool is_refused = false;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_JOB_SET_H_
