#include "io/disk/value_files.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "engine/base/checksum.h"
#include "engine/lifecycle/stored_log.h"
#include "engine/storage/backup_file.h"
#include "io/disk/snapshot_file.h"
#include "io/disk/state_dir.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/telemetry/log_event.h"

namespace cachalot {
namespace {

using enum Backup::Use;

constexpr std::array kUses = {kOrdered, kSalvaged, kOutdated};
constexpr std::array kPendingNames = {"values", "values.salvaged",
                                      "values.outdated"};
constexpr absl::string_view kOrphanPrefix = "orphaned-values.";
constexpr absl::string_view kUnrestoredSuffix = ".unrestored";
// A status reply has room for so many.
constexpr size_t kUnclaimedMax = 64;

bool IsOrphan(absl::string_view path) {
  const absl::string_view name = path.substr(path.rfind('/') + 1);
  return absl::StartsWith(name, kOrphanPrefix) && !absl::EndsWith(name, ".new");
}

}  // namespace

std::string ValueFiles::PathOf(Backup::Use use) const {
  return absl::StrCat(directory_, "/",
                      kPendingNames.at(static_cast<size_t>(use)));
}

absl::StatusOr<std::vector<Backup>> ValueFiles::ReadPending(
    const Memory& memory) const {
  std::vector<Backup> pending;
  for (const Backup::Use use : kUses) {
    if (access(PathOf(use).c_str(), F_OK) != 0 && errno == ENOENT) continue;
    absl::StatusOr<Backup> backup =
        ReadSnapshotFile(PathOf(use), cluster_name_);
    if (!backup.ok()) return backup.status();
    pending.emplace_back(*std::move(backup)).use = use;
  }
  if (pending.empty() && memory.cluster.IsNone() &&
      access((PathOf(kOrdered) + ".new").c_str(), F_OK) == 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        "a restore into ", Escape(directory_),
        " was interrupted: run `cachalot snapshot restore` again"));
  }
  return pending;
}

absl::StatusOr<Boxed<Backup>> ValueFiles::Open(const Memory& memory) {
  absl::StatusOr<std::vector<Backup>> pending = ReadPending(memory);
  if (!pending.ok()) return pending.status();
  for (; pending->size() > 1; pending->pop_back()) {
    if (absl::Status kept = WriteOrphan(pending->back()); !kept.ok())
      return kept;
    Remove(pending->back().use);
  }
  List();
  Boxed<Backup> first;
  if (!pending->empty()) first.Make() = std::move(pending->front());
  return first;
}

absl::Status ValueFiles::SaveAdditions(absl::Span<const StateChange> changes) {
  const Backup* last = nullptr;
  for (const StateChange& change : changes) {
    if (change.restore == nullptr) continue;
    for (const Backup& orphan : change.orphans) {
      if (absl::Status kept = WriteOrphan(orphan); !kept.ok()) return kept;
    }
    has_removal_ = change.restore->memory.cluster.IsNone();
    if (!has_removal_) last = change.restore.get();
  }
  if (last == nullptr) return absl::OkStatus();
  if (absl::Status kept = Write(PathOf(last->use), *last); !kept.ok())
    return kept;
  for (const Backup::Use use : kUses) {
    if (use != last->use) Remove(use);
  }
  List();
  return absl::OkStatus();
}

void ValueFiles::SaveRemovals() {
  if (std::exchange(has_removal_, false)) {
    for (const Backup::Use use : kUses) Remove(use);
    List();
  } else if (absl::AbsDuration(absl::Now() - listed_at_) >= absl::Seconds(1)) {
    List();  // an operator may have removed a file
  }
}

absl::Status ValueFiles::Write(const std::string& path, const Backup& backup) {
  const absl::Status made = StateDir::MakeDirectory(directory_);
  return made.ok() ? SaveValueFile(path, cluster_name_, backup) : made;
}

// The name follows from the values, so that a repetition adds no file, and
// other values replace none.
absl::Status ValueFiles::WriteOrphan(const Backup& backup) {
  const uint64_t hash =
      Checksum(EncodeBackup(cluster_name_, {.values = backup.values}));
  const std::string path = absl::StrCat(
      directory_, "/", kOrphanPrefix, backup.memory.cluster.ToShortString(),
      ".", absl::Hex(hash, absl::kZeroPad16),
      IsOrderedRestore(backup) ? kUnrestoredSuffix : "");
  if (absl::Status written = Write(path, backup); !written.ok()) return written;
  LogTo(log_.get(), LogEvent::kValuesOrphaned, [&] {
    return LogText{Describe(Escape(path)),
                   {{"path", path},
                    {"cluster", backup.memory.cluster.ToString()},
                    {"values", uint64_t{backup.values.size()}}}};
  });
  return absl::OkStatus();
}

// If the file stays, the next process settles its values again.
void ValueFiles::Remove(Backup::Use use) {
  const std::string path = PathOf(use);
  if (unlink(path.c_str()) == 0) SyncParent(path);
}

void ValueFiles::List() {
  listed_at_ = absl::Now();
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator file(directory_, error), end;
       !error && file != end && paths.size() < kUnclaimedMax;
       file.increment(error)) {
    std::string path =
        absl::StrCat(directory_, "/", file->path().filename().string());
    if (IsOrphan(path) || path == PathOf(kSalvaged) ||
        path == PathOf(kOutdated))
      paths.push_back(std::move(path));
  }
  if (error) return;  // the files may still be there
  absl::c_sort(paths);
  const std::lock_guard lock(mutex_);
  unclaimed_ = std::move(paths);
}

std::vector<std::string> ValueFiles::unclaimed() const {
  const std::lock_guard lock(mutex_);
  return unclaimed_;
}

std::string ValueFiles::Describe(absl::string_view path) {
  if (!IsOrphan(path)) {
    return absl::StrCat(
        "the values of this member's former log wait in ", path,
        " until it has caught up with a cluster; keep that file");
  }
  if (absl::EndsWith(path, kUnrestoredSuffix)) {
    return absl::StrCat(
        "the backup was not restored, or only in part, and is saved in ", path,
        ": remove that file, or stop all members, empty all their directories, "
        "and restore the backup again");
  }
  return absl::StrCat(
      "values of an earlier cluster were not carried over, and are saved in ",
      path,
      ": read it with `cachalot snapshot show`, restore what is needed, and "
      "then remove it");
}

}  // namespace cachalot
