#ifndef TOOLS_CLI_CRON_CRONTAB_PRIVACY_H_
#define TOOLS_CLI_CRON_CRONTAB_PRIVACY_H_

#include <string>
#include <vector>

#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {

// A warning if every user can read the file at `path`, from which `crontab` was
// parsed, and it sets a variable that may be a secret. Settings such as PATH,
// MAILTO and CRON_TZ do not count. The warning does not show the value.
std::vector<Crontab::Problem> WarnOfReaders(const std::string& path,
                                            const Crontab& crontab);

// Before a copy of the crontab at `path` is written to `output`: if the crontab
// is private, and `output` is an empty file, takes the permissions from its
// group and others that the crontab denies them. Returns false if `output`
// remains a file that more users can read.
bool KeepPrivate(const std::string& path, int output);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_CRONTAB_PRIVACY_H_
