#include "tools/cli/run/proc_entry.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "io/os/process_id.h"

namespace cachalot::tools {
namespace {

// Empty if the file cannot be read.
std::string ReadProcFile(int directory, const std::string& path) {
  const FileDescriptor file(
      openat(directory, path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  std::array<char, 4096> buffer;
  while (true) {
    const ssize_t size = read(file.get(), buffer.data(), buffer.size());
    if (size <= 0) return text;
    text.append(buffer.data(), static_cast<size_t>(size));
  }
}

// The names in a directory that are numbers.
std::vector<pid_t> ListIds(int directory, const char* path) {
  const int fd = openat(directory, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return {};
  DIR* const entries = fdopendir(fd);
  if (entries == nullptr) {
    close(fd);
    return {};
  }
  std::vector<pid_t> ids;
  while (const dirent* entry = readdir(entries)) {
    if (pid_t id = 0; absl::SimpleAtoi(entry->d_name, &id)) ids.push_back(id);
  }
  closedir(entries);
  return ids;
}

std::string StatPath(pid_t pid) { return absl::StrCat("/proc/", pid, "/stat"); }

}  // namespace

std::optional<ProcEntry> ProcEntry::Self() {
  return Read(AT_FDCWD, "/proc/self/stat");
}

std::vector<ProcEntry> ProcEntry::All() {
  std::vector<ProcEntry> all;
  for (const pid_t pid : ListIds(AT_FDCWD, "/proc")) {
    if (const auto entry = Read(AT_FDCWD, StatPath(pid))) all.push_back(*entry);
  }
  return all;
}

bool ProcEntry::CanListChildren() {
  return access("/proc/thread-self/children", F_OK) == 0;
}

bool ProcEntry::IsSameAs(const ProcEntry& other) const {
  return pid_ == other.pid_ && (start_time_ == other.start_time_ ||
                                hidden_ != nullptr || other.hidden_ != nullptr);
}

std::vector<ProcEntry> ProcEntry::Children() const {
  const FileDescriptor directory = OpenDirectory();
  std::vector<ProcEntry> children;
  for (const pid_t thread : ListIds(directory.get(), "task")) {
    const std::string list = ReadProcFile(
        directory.get(), absl::StrCat("task/", thread, "/children"));
    for (const absl::string_view word : absl::StrSplit(list, ' ')) {
      pid_t pid = 0;
      if (!absl::SimpleAtoi(word, &pid)) continue;
      if (auto child = Child(pid)) children.push_back(*std::move(child));
    }
  }
  return children;
}

void ProcEntry::Pin() {
  FileDescriptor directory = OpenDirectory();
  if (directory.is_open())
    pinned_ = std::make_shared<const FileDescriptor>(std::move(directory));
}

void ProcEntry::Signal(int signal) const {
  if (pinned_ != nullptr && (syscall(SYS_pidfd_send_signal, pinned_->get(),
                                     signal, nullptr, 0) == 0 ||
                             errno == ESRCH)) {
    return;
  }
  const FileDescriptor directory = OpenDirectory();
  if (hidden_ == nullptr && !directory.is_open()) return;
  const int fd = hidden_ != nullptr ? hidden_->get() : directory.get();
  if (syscall(SYS_pidfd_send_signal, fd, signal, nullptr, 0) == 0 ||
      errno == ESRCH) {
    return;
  }
  // A seccomp filter may refuse the calls for pidfds.
  const std::optional<ProcessId> id = ProcessId::From(pid_);
  if (id.has_value() && HasOurNumbers()) id->Signal(signal);
}

std::optional<ProcEntry> ProcEntry::Read(int directory,
                                         const std::string& path) {
  // "PID (NAME) STATE PARENT GROUP SESSION ...", where NAME can have any
  // character.
  const std::string text = ReadProcFile(directory, path);
  const absl::string_view line = text;
  const std::vector<absl::string_view> fields =
      absl::StrSplit(line.substr(line.rfind(')') + 1), ' ', absl::SkipEmpty());
  ProcEntry entry;
  if (fields.size() < 20 ||
      !absl::SimpleAtoi(line.substr(0, line.find(' ')), &entry.pid_) ||
      !absl::SimpleAtoi(fields[1], &entry.parent_) ||
      !absl::SimpleAtoi(fields[2], &entry.group_) ||
      !absl::SimpleAtoi(fields[3], &entry.session_) ||
      !absl::SimpleAtoi(fields[19], &entry.start_time_)) {
    return std::nullopt;
  }
  return entry;
}

bool ProcEntry::HasOurNumbers() {
  const std::optional<ProcEntry> self = Self();
  return self.has_value() && self->pid_ == getpid();
}

std::optional<ProcEntry> ProcEntry::Child(pid_t pid) const {
  if (std::optional<ProcEntry> child = Read(AT_FDCWD, StatPath(pid))) {
    // Since it was listed, it may have been adopted, or its pid reused.
    return child->parent_ == pid_ ? child : std::nullopt;
  }
  ProcEntry child;
  child.pid_ = pid;
  child.parent_ = pid_;
  int pidfd = -1;
  if (HasOurNumbers()) {
    child.group_ = getpgid(pid);
    child.session_ = getsid(pid);
    pidfd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
    if (pidfd < 0 && errno == ESRCH) return std::nullopt;
  }
  child.hidden_ = std::make_shared<const FileDescriptor>(pidfd);
  return child;
}

FileDescriptor ProcEntry::OpenDirectory() const {
  if (hidden_ != nullptr) return {};
  FileDescriptor directory(open(absl::StrCat("/proc/", pid_).c_str(),
                                O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const std::optional<ProcEntry> now = Read(directory.get(), "stat");
  if (!now.has_value() || !IsSameAs(*now)) return {};
  return directory;
}

}  // namespace cachalot::tools
