#include "tools/cli/commands/snapshot_command.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <string>
#include <system_error>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "engine/storage/backup_file.h"
#include "engine/types/ids.h"
#include "io/disk/snapshot_file.h"
#include "io/local/protocol.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/socket.h"
#include "io/telemetry/agent_status.h"
#include "tools/base/output.h"
#include "tools/cli/commands/read_backup.h"

namespace cachalot::tools {
namespace {

// The outermost directory that must be created for `path`; empty if it exists.
std::string FindFirstMissing(const std::string& path) {
  std::filesystem::path prefix;
  for (const std::filesystem::path& part : std::filesystem::path(path)) {
    prefix /= part;
    if (access(prefix.c_str(), F_OK) != 0) return prefix.string();
  }
  return "";
}

// Gives the open `directory`, which is at `path`, and its files to the user and
// group of `owner`. Follows no link, because that user may control the path.
absl::Status GiveTo(const struct stat& owner, int directory,
                    const std::string& path) {
  std::error_code error;
  for (std::filesystem::directory_iterator file(path, error), end;
       !error && file != end; file.increment(error)) {
    if (fchownat(directory, file->path().filename().c_str(), owner.st_uid,
                 owner.st_gid, AT_SYMLINK_NOFOLLOW) != 0) {
      error.assign(errno, std::generic_category());
      break;
    }
  }
  if (fchown(directory, owner.st_uid, owner.st_gid) != 0) {
    error.assign(errno, std::generic_category());
  }
  if (!error) return absl::OkStatus();
  return DiskError(absl::StrCat("cannot give ", Escape(path),
                                " and its files to user ", owner.st_uid),
                   error.value());
}

// RestoreSnapshotFile(), but also into a directory of another user, who
// then owns the files.
absl::StatusOr<FencingToken> RestoreForOwner(
    const SnapshotArguments& arguments) {
  const auto restore = [&arguments] {
    return RestoreSnapshotFile(arguments.file, arguments.cluster,
                               arguments.directory);
  };
  // With a slash at the end, a symbolic link would be followed.
  std::string path = arguments.directory;
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  const FileDescriptor directory(
      open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  struct stat owner;
  if (!directory.is_open() || fstat(directory.get(), &owner) != 0 ||
      owner.st_uid == geteuid() || !MayRestoreInto(path)) {
    return restore();
  }
  // StateDir refuses a directory to which another user can write.
  if (fchown(directory.get(), geteuid(), owner.st_gid) != 0) {
    return absl::PermissionDeniedError(
        absl::StrCat(Escape(path), " belongs to user ", owner.st_uid,
                     ": run this command as that user"));
  }
  absl::StatusOr<FencingToken> last = restore();
  const absl::Status given = GiveTo(owner, directory.get(), path);
  if (last.ok() && !given.ok()) return given;
  return last;
}

bool BelongsToRoot(const std::string& path) {
  struct stat status;
  return stat(path.c_str(), &status) == 0 && status.st_uid == 0;
}

}  // namespace

ExitCode SaveSnapshot(const ClientOptions& options,
                      const SnapshotArguments& arguments) {
  const Asked status = AskOrRefuse(
      options, {.operation = LocalOperation::kStatus}, "cannot get the status");
  if (!status.reply.has_value()) return status.exit_code;
  const AgentStatus agent = status.reply->status.value_or(AgentStatus());
  const absl::StatusOr<Backup> backup = ReadBackup(options, agent);
  if (!backup.ok())
    return Refuse(options, "cannot save the snapshot",
                  NoAnswer(backup.status()));
  const size_t count = backup->values.size();
  const absl::Status saved =
      SaveSnapshotFile(arguments.file, agent.cluster_name, *backup);
  if (!saved.ok()) {
    const ExitCode code = Fail(kProgram, saved);
    return code == ExitCode::kInvalid ? code : ExitCode::kOutput;
  }
  return Finish(WriteOutput(absl::StrCat(
      count == 0 ? "" : absl::StrCat("values saved: ", count, "\n"),
      Escape(arguments.file), " covers the tokens of cluster ",
      backup->memory.cluster.ToShortString(), " up to ",
      backup->memory.tokens_seen.ToString(), "\n")));
}

ExitCode RestoreSnapshot(const SnapshotArguments& arguments) {
  const std::string created = FindFirstMissing(arguments.directory);
  const absl::StatusOr<FencingToken> last = RestoreForOwner(arguments);
  if (!last.ok()) return Fail(kProgram, AboutFile(last.status()));
  if (BelongsToRoot(arguments.directory)) {
    Complain(absl::StrCat(
        "the restored files belong to root; if the agent runs as another "
        "user, run: chown -R USER: ",
        Escape(created.empty() ? arguments.directory : created)));
  }
  return Finish(
      WriteOutput(absl::StrCat(Escape(arguments.directory),
                               " is ready: an agent that starts with it "
                               "bootstraps a new cluster, with tokens above ",
                               last->ToString(), "\n")));
}

}  // namespace cachalot::tools
