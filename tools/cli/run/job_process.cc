#include "tools/cli/run/job_process.h"

#include <fcntl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "io/os/escape.h"
#include "tools/base/exit_codes.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/run/process_tree.h"

namespace cachalot::tools {
namespace {

// Lets the program that this process becomes have `fd`, under a number that a
// script does not use by itself.
void Inherit(int fd) {
  constexpr int kNumberMin = 200;
  if (fcntl(fd, F_DUPFD, kNumberMin) < 0) fcntl(fd, F_SETFD, 0);
}

}  // namespace

SignalState SignalState::Take() {
  SignalState state = {};
  CHECK(sigprocmask(SIG_SETMASK, nullptr, &state.mask) == 0);
  // If SIGCHLD is ignored, nobody learns how a child ended.
  struct sigaction standard = {};
  standard.sa_handler = SIG_DFL;
  CHECK(sigaction(SIGCHLD, &standard, &state.child) == 0);
  return state;
}

void SignalState::Restore() const {
  sigaction(SIGCHLD, &child, nullptr);
  sigprocmask(SIG_SETMASK, &mask, nullptr);
}

FileDescriptor OpenSignals(absl::Span<const int> signals) {
  sigset_t read;
  sigemptyset(&read);
  sigaddset(&read, SIGCHLD);
  for (const int signal : signals) {
    // What is blocked is kept even if it is ignored: leave that alone.
    struct sigaction action = {};
    CHECK(sigaction(signal, nullptr, &action) == 0);
    if (action.sa_handler != SIG_IGN) sigaddset(&read, signal);
  }
  sigset_t blocked = read;
  sigaddset(&blocked, SIGTTOU);
  sigaddset(&blocked, SIGTTIN);
  CHECK(sigprocmask(SIG_BLOCK, &blocked, nullptr) == 0);
  FileDescriptor fd(signalfd(-1, &read, SFD_CLOEXEC | SFD_NONBLOCK));
  CHECK(fd.is_open()) << errno;
  return fd;
}

void BlockAllSignals() {
  sigset_t all;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, nullptr);
}

void WarnOfWeakness() {
  const std::string weakness = ProcessTree::FindWeakness();
  if (weakness.empty()) return;
  Complain(absl::StrCat("warning: ", weakness,
                        "; use fencing, or start no such process"));
}

void PrepareJob(HolderSession& session, const std::string& key,
                FencingToken token, uint64_t secret) {
  const LocalClient* const client = session.Borrow();
  if (client != nullptr) Inherit(client->fd());
  Inherit(session.lifeline());
  // A variable cannot hold a zero byte.
  const bool has_zero = key.contains('\0');
  setenv("CACHALOT_KEY", (has_zero ? Escape(key) : key).c_str(), 1);
  setenv("CACHALOT_TOKEN", token.ToString().c_str(), 1);
  setenv(kJobSecretVariable, absl::StrCat(secret).c_str(), 1);
  session.agents().Export(client);
}

int Execute(const std::vector<std::string>& command) {
  std::vector<char*> words;
  words.reserve(command.size() + 1);
  for (const std::string& word : command) {
    words.push_back(const_cast<char*>(word.c_str()));
  }
  words.push_back(nullptr);
  execvp(words[0], words.data());
  const int error = errno;
  Complain(SystemError(absl::StrCat("cannot run ", Escape(command[0])), error)
               .message());
  return static_cast<int>(error == ENOENT ? ExitCode::kNoSuchCommand
                                          : ExitCode::kNotExecutable);
}

void CloseInherited() {
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    int fd = 0;
    if (absl::SimpleAtoi(entry->path().filename().string(), &fd) &&
        fd > STDERR_FILENO && fcntl(fd, F_GETFD) == 0) {
      close(fd);
    }
  }
}

void CloseAllBut(std::vector<int> kept) {
  kept.push_back(INT_MAX);
  std::ranges::sort(kept);
  int first = STDERR_FILENO + 1;
  for (const int next : kept) {
    // The call needs Linux 5.9.
    if (first < next && syscall(SYS_close_range, first, next - 1, 0) != 0) {
      const int end = std::min(next, getdtablesize());
      for (int fd = first; fd < end; ++fd) close(fd);
    }
    if (next != INT_MAX) first = std::max(first, next + 1);
  }
}

void RedirectToNull(int fd) {
  const FileDescriptor null(open("/dev/null", O_RDWR | O_CLOEXEC));
  if (null.get() >= 0) dup2(null.get(), fd);
}

void LeaveStandardStreams() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    RedirectToNull(fd);
  CloseInherited();
}

bool Drain(int fd) {
  std::array<char, sizeof(signalfd_siginfo)> buffer = {};
  ssize_t count = 0;
  while ((count = read(fd, buffer.data(), buffer.size())) > 0) {
  }
  return count != 0;
}

}  // namespace cachalot::tools
