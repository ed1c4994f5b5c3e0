#include "tools/cli/commands/snapshot_command.h"

#include <unistd.h>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "io/disk/snapshot_file.h"
#include "io/local/protocol.h"
#include "io/os/escape.h"
#include "io/telemetry/agent_status.h"
#include "tools/base/output.h"

namespace cachalot::tools {

ExitCode SaveSnapshot(const ClientOptions& options,
                      const SnapshotArguments& arguments) {
  const auto ask_status = [&options] {
    return AskOrRefuse(options, {.operation = LocalOperation::kStatus},
                       "no status");
  };
  Asked status = ask_status();
  if (!status.reply.has_value()) return status.exit_code;
  // The next token is above all that were granted. The lock is given back when
  // the connection ends.
  const Asked lock = AskOrRefuse(
      options,
      {.operation = LocalOperation::kAcquire,
       .key = absl::StrCat("cachalot snapshot ",
                           status.reply->status->id.ToString(), " ", getpid()),
       .ttl = absl::Seconds(1),
       .release_on_disconnect = true},
      "no snapshot");
  if (!lock.reply.has_value()) return lock.exit_code;
  const FencingToken token = lock.reply->answer.token;
  // It may have joined its cluster just now, or left one for another.
  const ClusterId before = status.reply->status->cluster;
  status = ask_status();
  if (!status.reply.has_value()) return status.exit_code;
  const AgentStatus& agent = *status.reply->status;
  if (agent.cluster.IsNone() || (!before.IsNone() && agent.cluster != before)) {
    return Fail(kProgram,
                absl::UnavailableError("this agent has left its cluster "
                                       "meanwhile: try again"));
  }
  const absl::Status saved =
      SaveSnapshotFile(arguments.file, agent.cluster_name, agent.cluster, token,
                       agent.session_ttl_max);
  if (!saved.ok()) {
    const ExitCode code = Fail(kProgram, saved);
    return code == ExitCode::kInvalid ? code : ExitCode::kOutput;
  }
  return Finish(WriteOutput(absl::StrCat(
      Escape(arguments.file), " has the tokens of cluster ",
      agent.cluster.ToShortString(), " up to ", token.ToString(), "\n")));
}

ExitCode RestoreSnapshot(const SnapshotArguments& arguments) {
  const absl::StatusOr<FencingToken> last = RestoreSnapshotFile(
      arguments.file, arguments.cluster, arguments.directory);
  if (!last.ok()) return Fail(kProgram, AboutFile(last.status()));
  return Finish(
      WriteOutput(absl::StrCat(Escape(arguments.directory),
                               " is for an agent that founds another cluster, "
                               "with tokens above ",
                               last->ToString(), "\n")));
}

}  // namespace cachalot::tools
