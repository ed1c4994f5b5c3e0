#ifndef TOOLS_CLI_JOB_FLAGS_H_
#define TOOLS_CLI_JOB_FLAGS_H_

#include "CLI/CLI.hpp"
#include "tools/cli/command_line.h"

namespace cachalot::tools {

// The options of all commands that run another.
void AddSupervision(CLI::App& command, RunArguments& run);
CLI::Option* AddCommandOperand(CLI::App& command, RunArguments& run);

// `cron` and `crontab`.
void AddCronCommands(CLI::App& app, CommandLine& line);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_JOB_FLAGS_H_
