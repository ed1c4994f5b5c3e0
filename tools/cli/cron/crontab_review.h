#ifndef TOOLS_CLI_CRON_CRONTAB_REVIEW_H_
#define TOOLS_CLI_CRON_CRONTAB_REVIEW_H_

#include <vector>

#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {

// Compares a crontab with this host and with common mistakes. Returns a warning
// for each line that likely means something else than it does, or cannot run
// here. A user that would be executed is added to the problems of `crontab`.
std::vector<Crontab::Problem> ReviewCrontab(Crontab& crontab,
                                            CrontabFormat format);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_CRONTAB_REVIEW_H_
