#ifndef TOOLS_CLI_CRON_CRON_COMMANDS_H_
#define TOOLS_CLI_CRON_CRON_COMMANDS_H_

#include <string>

#include "absl/time/time.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/cron/job_set.h"

namespace cachalot::tools {

struct CronArguments {
  JobFlags flags;
  absl::Duration drain;
  // Of `cron`, whose command is in `flags`.
  std::string name;
  std::string schedule;
  // Of `crontab`.
  std::string file;
  CrontabFormat format = CrontabFormat::kUnstated;
  std::string user;  // for the column that is added with the names
  bool only_checks = false;
  bool adds_names = false;
};

// Both run jobs until a signal ends them, and return the exit code.
int Cron(const ClientOptions& options, const CronArguments& cron);
int RunCrontab(const ClientOptions& options, const CronArguments& cron,
               const JobSet::FlagParser& parse_flags);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_CRON_COMMANDS_H_
