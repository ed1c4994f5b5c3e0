#ifndef TOOLS_CLI_CRON_ENVIRONMENT_FILE_H_
#define TOOLS_CLI_CRON_ENVIRONMENT_FILE_H_

#include "absl/strings/string_view.h"
#include "tools/cli/cron/crontab_variables.h"

namespace cachalot::tools {

// Applies the text of a file such as /etc/environment to `variables`.
//
// As for pam_env(8), "#" begins a comment even within quotes, "export " is
// ignored, a backslash at the end continues a line, and a name without "="
// removes its variable. Unlike pam_env, it ignores blanks around a name or a
// value, and the carriage return of CRLF.
void ApplyEnvironmentFile(absl::string_view text, Variables& variables);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_ENVIRONMENT_FILE_H_
