#ifndef TOOLS_CLI_CRON_JOB_ENVIRONMENT_H_
#define TOOLS_CLI_CRON_JOB_ENVIRONMENT_H_

#include <string>

#include "absl/status/status.h"
#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {

// The PATH of a job that sets none.
std::string DefaultPath(CrontabFormat format);

// The path of a program, as a shell finds it in `folders`. Empty if there is
// none.
std::string FindProgram(const std::string& name, const std::string& folders);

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
