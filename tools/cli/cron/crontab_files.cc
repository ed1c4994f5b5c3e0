#include "tools/cli/cron/crontab_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/os/socket.h"
#include "io/os/typed_text.h"

namespace cachalot::tools {
namespace {

absl::Status CheckWriters(const std::string& path, const struct stat& info) {
  const char* remedy = nullptr;
  if (info.st_uid != 0 && info.st_uid != geteuid()) {
    remedy = "chown -h root";
  } else if (!S_ISLNK(info.st_mode) &&
             (info.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    remedy = "chmod go-w";
  } else {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "another user can write ", Escape(path),
      ", and so run any command; review it, and run `", remedy, "` on it"));
}

bool IsCrontabName(const std::string& name) {
  return absl::c_all_of(name, [](char letter) {
    return absl::ascii_isalnum(static_cast<unsigned char>(letter)) ||
           letter == '-' || letter == '_';
  });
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ListCrontabs(
    const std::string& path, CrontabFormat format,
    std::vector<std::string>& warnings) {
  struct stat info = {};
  if (stat(path.c_str(), &info) != 0 || !S_ISDIR(info.st_mode))
    return std::vector{path};
  if (format == CrontabFormat::kUnstated) {
    return absl::InvalidArgumentError(
        absl::StrCat(Escape(path),
                     " is a directory; add --format system if its files have a "
                     "column of users, or else --format user"));
  }
  if (absl::Status safe = CheckWriters(path, info); !safe.ok()) return safe;
  std::vector<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end;
       !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename();
    std::error_code ignored;
    if (IsCrontabName(name) && !entry->is_directory(ignored)) {
      files.push_back(entry->path());
    } else if (!name.starts_with('.')) {
      warnings.push_back(
          absl::StrCat("warning: ", Escape(entry->path().string()),
                       " is ignored; a crontab is a file whose name has only "
                       "letters, digits, - and _"));
    }
  }
  if (error) return SystemError("list " + Escape(path), error.value());
  absl::c_sort(files);
  return files;
}

absl::StatusOr<std::string> ReadCrontab(const std::string& path,
                                        CrontabFormat format) {
  if (format == CrontabFormat::kUnstated)
    return ReadSmallFile(path, "the crontab");
  // One descriptor, so that the file that is read is the one that was checked.
  const std::string doing = "read the crontab " + Escape(path);
  const FileDescriptor file(
      open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat info = {};
  struct stat link = {};
  if (!file.is_open() || fstat(file.get(), &info) != 0 ||
      lstat(path.c_str(), &link) != 0) {
    return SystemError(doing, errno);
  }
  const auto size = static_cast<size_t>(info.st_size);
  if (!S_ISREG(info.st_mode) || size > kSmallFileBytesMax) {
    return absl::InvalidArgumentError(
        doing + ": it must be a regular file of at most 4 MiB");
  }
  absl::Status safe = CheckWriters(path, link);
  std::error_code error;
  safe.Update(CheckWriters(std::filesystem::canonical(path, error), info));
  if (!safe.ok()) return safe;
  absl::StatusOr<std::string> bytes = ReadBytes(file.get(), size, doing);
  if (!bytes.ok()) return bytes;
  const absl::StatusOr<absl::string_view> text = WithoutByteOrderMark(*bytes);
  if (text.ok()) return absl::StrCat(*text);
  return absl::InvalidArgumentError(
      absl::StrCat(doing, ": ", text.status().message()));
}

}  // namespace cachalot::tools
