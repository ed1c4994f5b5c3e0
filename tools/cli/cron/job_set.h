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
  };
  // Applies the options in a job's comment.
  using FlagParser =
      std::function<absl::Status(const std::vector<std::string>&, JobFlags&)>;

  // Errors: InvalidArgument.
  absl::Status Add(const std::string& name, const std::string& schedule,
                   const JobFlags& flags, JobCommand command);
  // `path` is a file or a directory.
  // Errors: those of ListCrontabs(); InvalidArgument, with a line of text for
  // each problem.
  absl::Status AddCrontab(const std::string& path, CrontabFormat format,
                          const JobFlags& defaults,
                          const FlagParser& parse_flags);
  // Moves the schedules to the rules of `refreshed`.
  void UseZones(ZoneTable refreshed);

  std::map<std::string, Job> jobs;
  ZoneTable zones;
  std::vector<std::string> warnings;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_JOB_SET_H_
