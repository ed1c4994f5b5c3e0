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
#include "engine/types/features.h"
#include "engine/types/ids.h"
#include "io/disk/backup_series.h"
#include "io/disk/offline.h"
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
                               arguments.directory, arguments.declares_loss);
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

void WarnAboutRestore(const Backup& backup) {
  if (backup.values.empty()) {
    Complain("the backup has no values, only the highest token");
  }
  for (const auto& [key, value] : backup.values) {
    if (key != kUpgradeHoldKey) continue;
    Complain(
        "the backup has an upgrade hold, but a new cluster enables all "
        "features of its founders; to be able to roll back, start them with "
        "the former release");
  }
}

absl::Status SaveAndKeepFormer(const std::string& path,
                               const std::string& cluster_name,
                               const TakenBackup& taken) {
  const absl::StatusOr<std::string> kept =
      SaveNextBackup(path, cluster_name, taken.backup, taken.is_current);
  if (kept.ok() && !kept->empty()) {
    Complain(
        absl::StrCat("warning: the former file is kept as ", Escape(*kept),
                     ", because this backup is not known to continue it; "
                     "restore that file if values are missing, or remove it"));
  }
  return kept.status();
}

// The error of the disk has advice for an agent whose directory was removed.
absl::Status NameMissingDirectory(const absl::Status& status,
                                  const std::string& path) {
  const std::filesystem::path directory =
      std::filesystem::path(path).parent_path();
  if (!absl::IsNotFound(status) || directory.empty() ||
      access(directory.c_str(), F_OK) == 0)
    return status;
  return absl::NotFoundError(absl::StrCat(
      "cannot save the snapshot: the directory ", Escape(directory.string()),
      " does not exist; create it, or correct the path"));
}

ExitCode WriteSnapshot(const SnapshotArguments& arguments,
                       const std::string& cluster_name,
                       const TakenBackup& taken) {
  const std::string& path = arguments.file;
  const Backup& backup = taken.backup;
  const absl::Status saved = arguments.is_forced
                                 ? SaveSnapshotFile(path, cluster_name, backup)
                                 : SaveAndKeepFormer(path, cluster_name, taken);
  if (absl::IsAborted(saved)) {
    Complain(absl::StrCat("cannot save the snapshot: ", saved.message()));
    return ExitCode::kRefused;
  }
  if (!saved.ok()) {
    const ExitCode code = Fail(kProgram, NameMissingDirectory(saved, path));
    return code == ExitCode::kInvalid ? code : ExitCode::kOutput;
  }
  const size_t count = backup.values.size();
  return Finish(WriteOutput(absl::StrCat(
      count == 0 ? "" : absl::StrCat("values saved: ", count, "\n"),
      Escape(path), " covers the tokens of cluster ",
      backup.memory.cluster.ToShortString(), " up to ",
      backup.memory.tokens_seen.ToString(), "\n")));
}

}  // namespace

ExitCode SaveSnapshot(const ClientOptions& options,
                      const SnapshotArguments& arguments) {
  if (!arguments.from.empty()) {
    const absl::StatusOr<Backup> backup =
        BackUpJournal(arguments.from, arguments.cluster);
    if (!backup.ok()) return Fail(kProgram, AboutFile(backup.status()));
    return WriteSnapshot(arguments, arguments.cluster, {*backup});
  }
  const Asked status =
      AskOrRefuse(options, StatusRequest(), "cannot get the status");
  if (!status.reply.has_value()) return status.exit_code;
  const AgentStatus agent = status.reply->status.value_or(AgentStatus());
  const absl::StatusOr<TakenBackup> backup =
      ReadBackup(options, agent, !arguments.is_tokens_only);
  if (!backup.ok())
    return Refuse(options, "cannot save the snapshot",
                  NoAnswer(backup.status()));
  return WriteSnapshot(arguments, agent.cluster_name, *backup);
}

ExitCode ShowSnapshot(const SnapshotArguments& arguments, bool as_json) {
  const absl::StatusOr<Backup> backup =
      ReadSnapshotFile(arguments.file, arguments.cluster);
  if (!backup.ok()) return Fail(kProgram, AboutFile(backup.status()));
  const std::string cluster = backup->memory.cluster.ToString();
  if (as_json) {
    Json body = {{"cluster", cluster}, {"values", Json::array()}};
    for (const auto& [key, value] : backup->values) {
      Json& each = body["values"].emplace_back(Json::object());
      AddText(each, "key", key);
      AddText(each, "value", value);
    }
    return Finish(WriteJson(body));
  }
  std::string text = absl::StrCat("values of cluster ", cluster, ": ",
                                  backup->values.size(), "\n");
  for (const auto& [key, value] : backup->values)
    absl::StrAppend(&text, Escape(key), "\t", Escape(value), "\n");
  return Finish(WriteOutput(text));
}

ExitCode RestoreSnapshot(const SnapshotArguments& arguments) {
  const std::string created = FindFirstMissing(arguments.directory);
  const absl::StatusOr<FencingToken> last = RestoreForOwner(arguments);
  if (!last.ok()) return Fail(kProgram, AboutFile(last.status()));
  const auto backup = ReadSnapshotFile(arguments.file, arguments.cluster);
  if (backup.ok()) WarnAboutRestore(*backup);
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
