#include "tools/cli/run/process_tree.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <map>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "io/os/socket.h"

namespace cachalot::tools {
namespace {

bool HasChildren() {
  siginfo_t ignored;
  return waitid(P_ALL, 0, &ignored, WEXITED | WNOHANG | WNOWAIT | __WALL) == 0;
}

}  // namespace

ProcessTree::ProcessTree() {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  // A shell forks `>(tee log)` from the process that then becomes this program.
  if (HasChildren()) outsiders_ = Descendants();
}

bool ProcessTree::IsEmpty() const {
  return outsiders_.empty() ? !HasChildren() : Descendants().empty();
}

void ProcessTree::Terminate(std::optional<ProcessId> group) const {
  // Listed first, so that what a signal handler starts can do its clean-up.
  const std::vector<Process> processes = Descendants();
  for (const int signal : {SIGTERM, SIGCONT}) {
    if (group.has_value()) group->SignalGroup(signal);
    for (const Process& process : processes) {
      if (!group.has_value() || process.group != group->number())
        Signal(process, signal);
    }
  }
}

void ProcessTree::Kill(std::optional<ProcessId> group) const {
  if (group.has_value()) group->SignalGroup(SIGKILL);
  const std::vector<Process> processes = Descendants();
  // Stopped first, so that no script goes on to its next command. Children die
  // first, because a parent may be the watchdog that holds a lock for them.
  for (const Process& process : processes) Signal(process, SIGSTOP);
  for (size_t i = processes.size(); i > 0; --i) {
    Signal(processes[i - 1], SIGKILL);
  }
}

std::optional<ProcessTree::Process> ProcessTree::Read(int directory,
                                                      const std::string& path) {
  const FileDescriptor file(
      openat(directory, path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 1024> buffer;
  const ssize_t size = read(file.get(), buffer.data(), buffer.size());
  if (size <= 0) return std::nullopt;
  // "PID (NAME) STATE PARENT GROUP ...", where NAME can have any character.
  const absl::string_view line(buffer.data(), static_cast<size_t>(size));
  const std::vector<absl::string_view> fields =
      absl::StrSplit(line.substr(line.rfind(')') + 1), ' ', absl::SkipEmpty());
  Process process;
  if (fields.size() < 20 ||
      !absl::SimpleAtoi(line.substr(0, line.find(' ')), &process.pid) ||
      !absl::SimpleAtoi(fields[1], &process.parent) ||
      !absl::SimpleAtoi(fields[2], &process.group) ||
      !absl::SimpleAtoi(fields[19], &process.start_time)) {
    return std::nullopt;
  }
  return process;
}

// Through the directory, because the pid may have been reused, and because
// /proc may number the processes as an outer PID namespace does.
void ProcessTree::Signal(const Process& process, int signal) {
  const FileDescriptor directory(
      open(absl::StrCat("/proc/", process.pid).c_str(),
           O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const std::optional<Process> now = Read(directory.get(), "stat");
  if (!now.has_value() || now->start_time != process.start_time) return;
  if (syscall(SYS_pidfd_send_signal, directory.get(), signal, nullptr, 0) ==
          0 ||
      errno == ESRCH) {
    return;
  }
  // A seccomp filter may refuse that call.
  const std::optional<Process> self = Read(AT_FDCWD, "/proc/self/stat");
  if (!self.has_value() || self->pid != getpid()) return;
  if (const auto id = ProcessId::From(process.pid)) id->Signal(signal);
}

std::vector<ProcessTree::Process> ProcessTree::Descendants() const {
  const std::optional<Process> self = Read(AT_FDCWD, "/proc/self/stat");
  if (!self.has_value()) return {};
  std::map<pid_t, std::vector<Process>> children;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end;
       !error && entry != end; entry.increment(error)) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(entry->path().filename().string(), &pid)) continue;
    const std::optional<Process> process =
        Read(AT_FDCWD, entry->path() / "stat");
    if (!process.has_value()) continue;
    const auto is_same = [&process](const Process& other) {
      return other.pid == process->pid &&
             other.start_time == process->start_time;
    };
    if (absl::c_none_of(outsiders_, is_same)) {
      children[process->parent].push_back(*process);
    }
  }
  std::vector<Process> found = {*self};
  for (size_t i = 0; i < found.size(); ++i) {
    if (const auto node = children.extract(found[i].pid)) {
      found.insert(found.end(), node.mapped().begin(), node.mapped().end());
    }
  }
  found.erase(found.begin());
  return found;
}

}  // namespace cachalot::tools
