#ifndef TOOLS_CLI_COMMANDS_JOBS_COMMAND_H_
#define TOOLS_CLI_COMMANDS_JOBS_COMMAND_H_

#include <string>

#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

struct JobsArguments {
  std::string what = "list";  // or "history", "trigger", "retire", "resume"
  std::string name;           // of the job; for "list" it may be empty
  bool all = false;           // list retired jobs too
  bool local = false;
};

// `cachalot jobs`.
ExitCode ManageJobs(const ClientOptions& options,
                    const JobsArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_JOBS_COMMAND_H_
