#ifndef TOOLS_CLI_COMMAND_LINE_H_
#define TOOLS_CLI_COMMAND_LINE_H_

#include <optional>
#include <string>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/types/limits.h"
#include "tools/agent/agent.h"
#include "tools/agent/config_file.h"
#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/commands/admin_commands.h"
#include "tools/cli/commands/client_commands.h"
#include "tools/cli/commands/inspect_commands.h"
#include "tools/cli/commands/jobs_command.h"
#include "tools/cli/commands/journal_command.h"
#include "tools/cli/commands/lock_commands.h"
#include "tools/cli/commands/monitor_command.h"
#include "tools/cli/commands/security_commands.h"
#include "tools/cli/commands/snapshot_command.h"
#include "tools/cli/commands/upgrade_command.h"
#include "tools/cli/cron/cron_commands.h"
#include "tools/cli/replay/replay_command.h"
#include "tools/cli/run/run_command.h"

namespace cachalot::tools {

// All that the command line can say. CLI11 fills it; the chosen command's
// callback reads it and sets `exit_code`.
struct CommandLine {
  std::vector<std::string> words;  // as they were given, the program first
  AgentOptions agent;
  ClientOptions client;
  LockArguments lock;
  absl::Duration wait = absl::Seconds(30);  // of `lock` alone
  bool hold = false;                        // of `lock` alone
  absl::Duration status_wait;
  RunArguments run;
  RunArguments lead = {.lock = {/*default_ttl=*/absl::Seconds(15),
                                /*default_wait=*/limits::WaitMax()},
                       .leftovers = Leftovers::kEnd};  // of `elect`
  CronArguments cron;
  JobsArguments jobs;
  InspectArguments inspect;
  std::string value;  // of `value` and `elect`
  bool stays = false;
  ListArguments list;
  AdminArguments admin;
  JournalArguments journal;
  SnapshotArguments snapshot;
  MonitorArguments monitor;
  KeyArguments key;
  CertArguments cert;
  AccessArguments access;
  ReplayArguments replay;
  ConfigFile config;   // of `agent`
  bool force = false;  // of `release`
  std::string reason;
  ExitCode exit_code = ExitCode::kOk;
  std::optional<int> run_exit_code;  // of `run`: whatever its command returns
};

CLI::App& AddCommand(CLI::App& app, const std::string& name,
                     const std::string& description, const std::string& example,
                     absl::string_view exit_codes = ExitCodesHelp());
// Which agent, and for how long it is waited for.
void AddAgentOptions(CLI::App& command, ClientOptions& options);
// A flag for ReadMoment().
CLI::Option* AddMoment(CLI::App& command, const std::string& flag,
                       absl::Time& time, const std::string& description);

void AddAgent(CLI::App& app, CommandLine& line);
// Those that work on an agent's files, or watch it.
void AddOperatorCommands(CLI::App& app, CommandLine& line);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMAND_LINE_H_
