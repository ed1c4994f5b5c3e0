#include "tools/cli/commands/snapshot_command.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/storage/backup_file.h"
#include "engine/types/ids.h"
#include "io/api/lock_query.h"
#include "io/disk/snapshot_file.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "io/os/disk_error.h"
#include "io/os/escape.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "io/service/value_restore.h"
#include "io/telemetry/agent_status.h"
#include "tools/base/output.h"

namespace cachalot::tools {
namespace {

// Fewer than a member takes at a time.
constexpr size_t kValuesAtATime = 256;

// A refusal of the agent as a status. InvalidArgument: an access rule.
absl::StatusOr<LocalReply> RequireOk(absl::StatusOr<LocalReply> reply) {
  if (!reply.ok()) return absl::UnavailableError(reply.status().message());
  const Answer& answer = reply->answer;
  if (answer.outcome == Outcome::kOk) return reply;
  return answer.outcome == Outcome::kInvalid
             ? absl::InvalidArgumentError(answer.text)
             : absl::UnavailableError(answer.text);
}

absl::StatusOr<std::vector<std::string>> ListStayingKeys(
    LocalClient& client, absl::Duration timeout) {
  std::vector<std::string> keys;
  LocalRequest request = {.operation = LocalOperation::kListLocks};
  while (true) {
    const absl::StatusOr<LocalReply> page =
        RequireOk(client.Call(request, timeout));
    if (!page.ok()) return page.status();
    for (const LockInfo& lock : page->answer.locks) {
      // A shared lock is listed once for each holder.
      if (lock.value_stays && lock.key != kRestoreKey &&
          lock.key != request.list.after)
        keys.push_back(lock.key);
      request.list.after = lock.key;
    }
    if (!page->answer.more) return keys;
  }
}

absl::StatusOr<KeptValues> ReadStayingValues(const ClientOptions& options) {
  const auto connected =
      ConnectToAgent(options, WaitDeadline::After(options.timeout));
  if (!connected.ok())
    return absl::UnavailableError(connected.status().message());
  LocalClient& client = **connected;
  const auto keys = ListStayingKeys(client, options.timeout);
  if (!keys.ok()) return keys.status();
  KeptValues values;
  std::map<uint64_t, std::string> asked;
  for (auto next = keys->begin(); next != keys->end() || !asked.empty();) {
    for (; next != keys->end() && asked.size() < kValuesAtATime; ++next) {
      asked[client.Send(
          {.operation = LocalOperation::kGet, .lock = {.key = *next}})] = *next;
    }
    if (absl::Status sent = client.Flush(options.timeout); !sent.ok())
      return sent;
    const absl::StatusOr<LocalReply> reply =
        RequireOk(client.Receive(options.timeout));
    if (!reply.ok()) return reply.status();
    auto key = asked.extract(reply->id);
    LockState lock = LockState::From(reply->answer);
    if (!key.empty() && lock.value_stays)
      values.emplace_back(std::move(key.mapped()), std::move(lock.value));
  }
  return values;
}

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

// RestoreSnapshotFile(), but also into an empty directory of another user, who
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
  std::error_code error;
  if (!directory.is_open() || fstat(directory.get(), &owner) != 0 ||
      owner.st_uid == geteuid() || !std::filesystem::is_empty(path, error)) {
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
  const auto ask_status = [&options] {
    return AskOrRefuse(options, {.operation = LocalOperation::kStatus},
                       "cannot get the status");
  };
  Asked status = ask_status();
  if (!status.reply.has_value()) return status.exit_code;
  // Before the token, so that it is above those that have written the values.
  absl::StatusOr<KeptValues> values = ReadStayingValues(options);
  if (absl::IsInvalidArgument(values.status())) {
    Complain(
        absl::StrCat("the backup has no values: ", values.status().message()));
    values = KeptValues();
  }
  if (!values.ok())
    return Refuse(options, "cannot save the snapshot",
                  NoAnswer(values.status()));
  const size_t count = values->size();
  // The next token is above all that were granted. The lock is given back when
  // the connection ends.
  const Asked lock = AskOrRefuse(
      options,
      {.operation = LocalOperation::kAcquire,
       .lock = {.key = absl::StrCat("cachalot snapshot ",
                                    status.reply->status->id.ToString(), " ",
                                    getpid()),
                .ttl = absl::Seconds(1)},
       .release_on_disconnect = true},
      "cannot save the snapshot");
  if (!lock.reply.has_value()) return lock.exit_code;
  const FencingToken token = lock.reply->answer.token;
  // It may have joined its cluster just now, or left one for another.
  const ClusterId before = status.reply->status->cluster;
  status = ask_status();
  if (!status.reply.has_value()) return status.exit_code;
  const AgentStatus& agent = *status.reply->status;
  if (agent.cluster.IsNone() || (!before.IsNone() && agent.cluster != before)) {
    return Fail(kProgram,
                absl::UnavailableError(
                    "the agent left its cluster during the backup; try again"));
  }
  const absl::Status saved =
      SaveSnapshotFile(arguments.file, agent.cluster_name, agent.cluster, token,
                       agent.session_ttl_max, *std::move(values));
  if (!saved.ok()) {
    const ExitCode code = Fail(kProgram, saved);
    return code == ExitCode::kInvalid ? code : ExitCode::kOutput;
  }
  return Finish(WriteOutput(absl::StrCat(
      count == 0 ? "" : absl::StrCat("values saved: ", count, "\n"),
      Escape(arguments.file), " covers the tokens of cluster ",
      agent.cluster.ToShortString(), " up to ", token.ToString(), "\n")));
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
