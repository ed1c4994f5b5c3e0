#include "tools/cli/cron/job_environment.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>

#include "io/os/file_bytes.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/cron/account.h"
#include "tools/cli/cron/environment_file.h"
#include "tools/cli/cron/host_programs.h"
#include "tools/cli/run/job_process.h"

namespace cachalot::tools {
namespace {

// What an isolated job keeps of the environment: its run and its agent, but not
// the runner's certificate.
constexpr const char* kRunVariables[] = {
    "CACHALOT_AGENT", "CACHALOT_AGENT_USER", "CACHALOT_ATTEMPT",
    "CACHALOT_KEY",   "CACHALOT_TICK",       "CACHALOT_TOKEN"};

void ReadEnvironmentFile(const char* path, Variables& variables) {
  ApplyEnvironmentFile(ReadSmallFile(path, "the environment").value_or(""),
                       variables);
}

void ResetSignals() {
  for (int number = 1; number < NSIG; ++number) signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
}

}  // namespace

absl::Status EnterAccount(const std::string& user, CrontabFormat format) {
  ResetSignals();
  Variables variables;
  ReadEnvironmentFile("/etc/environment", variables);
  ReadEnvironmentFile("/etc/default/locale", variables);
  variables["PATH"] = kCronPath;
  variables["SHELL"] = "/bin/sh";
  // The user of a container often has no account.
  const absl::StatusOr<Account> account = Account::Find(user);
  if (!account.ok() && !user.empty()) return account.status();
  variables["HOME"] = account.ok() ? account->home : Environment("HOME");
  if (account.ok()) variables["LOGNAME"] = account->name;
  if (format != CrontabFormat::kUnstated) {
    for (const char* const name : kRunVariables) {
      if (const char* const value = getenv(name)) variables[name] = value;
    }
    clearenv();
    umask(022);
  }
  for (const auto& [name, value] : variables)
    setenv(name.c_str(), value.c_str(), 0);
  return user.empty() ? absl::OkStatus() : account->Become();
}

absl::Status EnterJob(const Crontab::Job& job, CrontabFormat format) {
  for (const auto& [name, value] : job.variables.All()) {
    if (name != "LOGNAME" || format == CrontabFormat::kUnstated)
      setenv(name.c_str(), value.c_str(), 1);
  }
  const std::string home = Environment("HOME");
  if (chdir(home.c_str()) != 0) {
    const int error = errno;
    return SystemError("cannot enter the directory HOME=" + home, error);
  }
  return SetInput(job.input);
}

absl::Status SetInput(const std::string& text) {
  if (text.empty()) {
    RedirectToNull(STDIN_FILENO);
    return absl::OkStatus();
  }
  const FileDescriptor input(memfd_create("input", MFD_CLOEXEC));
  dup2(input.get(), STDIN_FILENO);
  return WriteBytes(input.get(), 0, text, "cannot pass on the standard input");
}

}  // namespace cachalot::tools
