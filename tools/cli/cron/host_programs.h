#ifndef TOOLS_CLI_CRON_HOST_PROGRAMS_H_
#define TOOLS_CLI_CRON_HOST_PROGRAMS_H_

#include <string>

#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {

// The PATH that cron(8) gives a job.
inline constexpr char kCronPath[] = "/usr/bin:/bin";

// The PATH of a job that sets none.
std::string DefaultPath(CrontabFormat format);

// The path of a program, as a shell finds it in `folders`. Empty if there is
// none.
std::string FindProgram(const std::string& name, const std::string& folders);

// The machine's sendmail, which no crontab chooses. Empty if there is none.
std::string FindMailer();

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_HOST_PROGRAMS_H_
