#ifndef TOOLS_CLI_COMMANDS_SNAPSHOT_COMMAND_H_
#define TOOLS_CLI_COMMANDS_SNAPSHOT_COMMAND_H_

#include <string>

#include "engine/types/options.h"
#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

struct SnapshotArguments {
  std::string what;  // "save", "restore" or "show"
  std::string file;
  std::string directory;  // for restore
  std::string
      from;  // for save: a data directory or journal, in place of an agent
  bool is_tokens_only = false;            // for save
  bool is_forced = false;                 // for save
  bool declares_loss = false;             // for restore
  std::string cluster = kDefaultCluster;  // unless an agent is asked
};

// Keeps in a file what the next cluster needs (io/disk/snapshot_file.h), as the
// running agent's leader knows it.
ExitCode SaveSnapshot(const ClientOptions& options,
                      const SnapshotArguments& arguments);
// Makes a directory for an agent from that file.
ExitCode RestoreSnapshot(const SnapshotArguments& arguments);
// Prints the keys and values of that file.
ExitCode ShowSnapshot(const SnapshotArguments& arguments, bool as_json);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_SNAPSHOT_COMMAND_H_
