#ifndef TOOLS_CLI_RUN_RECIPE_COMMANDS_H_
#define TOOLS_CLI_RUN_RECIPE_COMMANDS_H_

#include <string>
#include <vector>

#include "engine/jobs/cron_schedule.h"
#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/run/run_command.h"

namespace cachalot::tools {

// `elect` and `cron`: `run` with the locks and values of io/recipes/election.h
// and io/recipes/cron.h, so that commands and embedded members take part side
// by side. The key in `run` is the name of the election, or of the job.

// Waits to lead, proclaims `value` unless it is empty, and leads for as long as
// the command runs. Ends as `run` does.
int Elect(const ClientOptions& options, RunArguments run,
          const std::string& value);
// Prints who leads, now and after each change.
ExitCode ObserveElection(const ClientOptions& options, const std::string& name);

struct CronArguments {
  std::string schedule;
  std::string zone = "UTC";
  MissedTicks missed = MissedTicks::kRunOnce;
  // All words of this program, with which it starts again after a loss.
  std::vector<std::string> program;
};

// Runs the command at each tick for which this process has the job, until a
// signal ends it.
int Cron(const ClientOptions& options, RunArguments run,
         const CronArguments& cron);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_RECIPE_COMMANDS_H_
