#ifndef TOOLS_CLI_COMMANDS_JOURNAL_COMMAND_H_
#define TOOLS_CLI_COMMANDS_JOURNAL_COMMAND_H_

#include <string>

#include "engine/types/options.h"
#include "tools/base/exit_codes.h"

namespace cachalot::tools {

struct JournalArguments {
  std::string what;  // "verify" or "dump"
  std::string directory;
  std::string cluster = kDefaultCluster;
  bool json = false;
};

// Prints what the files of a journal say. Changes nothing. kRefused if an agent
// cannot resume from the directory or, for "dump", if any file is damaged.
ExitCode ShowJournal(const JournalArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_JOURNAL_COMMAND_H_
