#include "tools/cli/cron/job_mail.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "io/os/forked_child.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "io/recipes/host_name.h"
#include "tools/base/child_process.h"
#include "tools/cli/client/ask.h"
#include "tools/cli/cron/host_programs.h"
#include "tools/cli/cron/job_environment.h"
#include "tools/cli/run/job_process.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration kMailerTimeout = absl::Minutes(1);
// Of what a mailer prints. It fits a line of the log even if it is escaped.
constexpr off_t kReportBytesMax = 800;

// The end of what the mailer has printed, after a colon; or nothing.
std::string ReadReport(int report) {
  struct stat info = {};
  fstat(report, &info);
  std::string text(kReportBytesMax, '\0');
  const ssize_t count =
      pread(report, text.data(), text.size(),
            std::max<off_t>(info.st_size - kReportBytesMax, 0));
  text.resize(static_cast<size_t>(std::max<ssize_t>(count, 0)));
  const std::string line = absl::StrJoin(
      absl::StrSplit(text, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty()), " ");
  return line.empty() ? "" : ": " + EscapeUnprintable(line);
}

// Exim prints its reason for a refusal only with -oep. Otherwise it mails it.
bool IsExim(const std::string& mailer) {
  std::error_code error;
  return absl::StrContains(
      std::filesystem::canonical(mailer, error).filename().string(), "exim");
}

// Debian's mailers complete an address with this domain.
std::string ReadMailName() {
  const std::string text =
      ReadSmallFile("/etc/mailname", "the mail name").value_or("");
  return std::string(
      absl::StripAsciiWhitespace(text.substr(0, text.find('\n'))));
}

}  // namespace

bool JobMail::IsWanted(const JobCommand& command) {
  return command.line.has_value() &&
         !ParseAddresses(command.line->variables.Find("MAILTO").value).empty();
}

absl::Status JobMail::Send() const {
  const std::string program = FindMailer();
  if (program.empty())
    return absl::NotFoundError("this host has no sendmail; install a mailer");
  // Not a pipe, because what the mailer starts may stay, and write to it later.
  const FileDescriptor report(memfd_create("mailer", MFD_CLOEXEC));
  if (!report.is_open()) return SystemError("memfd_create", errno);
  absl::StatusOr<ForkedChild> mailer =
      ForkedChild::Start([&] { return BecomeMailer(program, report.get()); });
  if (!mailer.ok()) return mailer.status();
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  const WaitDeadline deadline = WaitDeadline::After(kMailerTimeout);
  while (!deadline.has_passed()) {
    if (const std::optional<int> status = mailer->Poll()) {
      if (*status == 0) return absl::OkStatus();
      return absl::UnavailableError(absl::StrCat(
          program, " exited with code ",
          ExitStatus::FromWaitStatus(*status).value, ReadReport(report.get())));
    }
    const timespec left = absl::ToTimespec(deadline.left());
    sigtimedwait(&child, nullptr, &left);
  }
  if (const auto group = ProcessId::From(mailer->pid()))
    group->SignalGroup(SIGKILL);
  mailer->Detach();
  return absl::DeadlineExceededError(program + " has not ended in a minute" +
                                     ReadReport(report.get()));
}

int JobMail::BecomeMailer(const std::string& mailer, int report) const {
  setpgid(0, 0);
  dup2(report, STDOUT_FILENO);
  dup2(report, STDERR_FILENO);
  const auto fail = [](const absl::Status& status) {
    Complain(status.message());
    return static_cast<int>(ExitCode::kNotExecutable);
  };
  const absl::Status entered = EnterAccount(job_.user, CrontabFormat::kUser);
  if (!entered.ok()) return fail(entered);
  const CrontabVariables& variables = job_.variables;
  const std::vector<std::string> to = ParseAddresses(variables.Get("MAILTO"));
  const std::vector<std::string> from =
      ParseAddresses(variables.Get("MAILFROM"));
  // With -i, a line with only a dot does not end the message.
  std::vector<std::string> words = {mailer, "-i"};
  if (IsExim(mailer)) words.emplace_back("-oep");
  if (!from.empty()) words.insert(words.end(), {"-f", from.front()});
  words.append_range(to);
  const std::string message =
      ComposeMail(job_,
                  {.user = Environment("LOGNAME"),
                   .host = NameOfThisHost(),
                   .domain = ReadMailName(),
                   .time = absl::Now(),
                   .zone = absl::LocalTimeZone(),
                   .process = static_cast<uint64_t>(getpid())},
                  output_.ToString());
  const absl::Status passed = SetInput(message);
  return passed.ok() ? Execute(words) : fail(passed);
}

}  // namespace cachalot::tools
