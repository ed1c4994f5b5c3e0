#ifndef TOOLS_CLI_CRON_MIGRATION_H_
#define TOOLS_CLI_CRON_MIGRATION_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "tools/cli/cron/crontab.h"

namespace cachalot::tools {

// A name for each job that lacks one, by line: words from its title or command,
// and a hash of what it does.
std::map<size_t, std::string> SuggestNames(const Crontab& crontab);

// Whether the file comes from cron(8), and has a job without a time zone. A
// file with names may be in use, and its jobs stay in UTC.
bool NeedsZone(const Crontab& crontab);

// The PATH that the file must set so that its jobs keep theirs, given the text
// of /etc/environment. Empty if it needs none.
std::string FindPathToKeep(const Crontab& crontab,
                           absl::string_view environment);

// `text`, from which `crontab` was parsed, with a name for each job. Unless
// they are empty, `zone` and `path` become its first lines, and `user` a
// column.
std::string Migrate(absl::string_view text, Crontab crontab,
                    const std::string& zone, const std::string& user,
                    const std::string& path = "");

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_MIGRATION_H_
