#ifndef TOOLS_CLI_COMMANDS_SNAPSHOT_COMMAND_H_
#define TOOLS_CLI_COMMANDS_SNAPSHOT_COMMAND_H_

#include <string>

#include "engine/types/options.h"
#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

struct SnapshotArguments {
  std::string what;  // "save" or "restore"
  std::string file;
  // These are for restore.
  std::string directory;
  std::string cluster = kDefaultCluster;
};

// Keeps in a file what the next cluster needs (io/disk/snapshot_file.h), as the
// running agent's leader knows it.
ExitCode SaveSnapshot(const ClientOptions& options,
                      const SnapshotArguments& arguments);
// Makes a directory for an agent from that file.
ExitCode RestoreSnapshot(const SnapshotArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_SNAPSHOT_COMMAND_H_
