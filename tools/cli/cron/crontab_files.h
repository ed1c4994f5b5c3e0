#ifndef TOOLS_CLI_CRON_CRONTAB_FILES_H_
#define TOOLS_CLI_CRON_CRONTAB_FILES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {

// `path`, or if it is a directory, the files that cron(8) would read in
// /etc/cron.d. Adds a warning for each other file. Errors: as ReadCrontab().
absl::StatusOr<std::vector<std::string>> ListCrontabs(
    const std::string& path, CrontabFormat format,
    std::vector<std::string>& warnings);

// Errors: those of ReadSmallFile(); FailedPrecondition (the format is stated,
// and another user than root or that of this process can write the file).
absl::StatusOr<std::string> ReadCrontab(const std::string& path,
                                        CrontabFormat format);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_CRONTAB_FILES_H_
