#ifndef TOOLS_CLI_CRON_JOB_ENVIRONMENT_H_
#define TOOLS_CLI_CRON_JOB_ENVIRONMENT_H_

#include <string>

#include "absl/status/status.h"
#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {

// Gives this process the user, the variables and the signals that cron(8) gives
// a job, but not the variables of its file. Errors: those of Account.
absl::Status EnterAccount(const std::string& user, CrontabFormat format);

// After EnterAccount(): the variables of the file, the directory and the
// standard input. Errors: those of SystemError().
absl::Status EnterJob(const Crontab::Job& job, CrontabFormat format);

// Makes `text` the standard input. Errors: those of WriteBytes().
absl::Status SetInput(const std::string& text);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_JOB_ENVIRONMENT_H_
