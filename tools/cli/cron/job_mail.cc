#include "tools/cli/cron/job_mail.h"

#include <unistd.h>

#include <csignal>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "io/os/escape.h"
#include "io/os/forked_child.h"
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
// A line has at most 998 bytes (RFC 5322), and escaping can make four of one.
constexpr size_t kHeaderBytesMax = 240;

bool IsAddress(absl::string_view text) {
  return text[0] != '-' && text.size() <= kHeaderBytesMax &&
         absl::c_all_of(text, [](char letter) {
           return absl::ascii_isalnum(static_cast<unsigned char>(letter)) ||
                  absl::StrContains("@.-_+=%'", letter);
         });
}

std::string MailHeader(const char* name, const std::string& text) {
  return absl::StrCat(name, ": ", Escape(text.substr(0, kHeaderBytesMax)),
                      "\n");
}

}  // namespace

std::vector<std::string> ParseAddresses(absl::string_view list) {
  // To 0.11.0, "0" meant no mail.
  if (list == "0") return {};
  std::vector<std::string> addresses;
  for (const absl::string_view item :
       absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    if (!IsAddress(addresses.emplace_back(absl::StripAsciiWhitespace(item))))
      return {};
  }
  return addresses;
}

bool JobMail::IsWanted(const JobCommand& command) {
  return command.line.has_value() &&
         !ParseAddresses(command.line->variables.Find("MAILTO").value).empty();
}

void JobMail::Append(absl::string_view output) {
  const absl::string_view kept = output.substr(0, kBodyBytesMax - body_.size());
  absl::StrAppend(&body_, kept);
  omitted_ += output.size() - kept.size();
}

absl::Status JobMail::Send() const {
  const std::string program = FindMailer();
  if (program.empty())
    return absl::NotFoundError("this host has no sendmail; install a mailer");
  absl::StatusOr<ForkedChild> mailer =
      ForkedChild::Start([&] { return BecomeMailer(program); });
  if (!mailer.ok()) return mailer.status();
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  const WaitDeadline deadline = WaitDeadline::After(kMailerTimeout);
  while (!deadline.has_passed()) {
    if (const std::optional<int> status = mailer->Poll()) {
      if (*status == 0) return absl::OkStatus();
      return absl::UnavailableError(
          absl::StrCat(program, " exited with code ",
                       ExitStatus::FromWaitStatus(*status).value));
    }
    const timespec left = absl::ToTimespec(deadline.left());
    sigtimedwait(&child, nullptr, &left);
  }
  if (const auto group = ProcessId::From(mailer->pid()))
    group->SignalGroup(SIGKILL);
  mailer->Detach();
  return absl::DeadlineExceededError(program + " has not ended in a minute");
}

int JobMail::BecomeMailer(const std::string& mailer) const {
  setpgid(0, 0);
  // What it starts may stay, and must not have the runner's streams.
  RedirectToNull(STDOUT_FILENO);
  RedirectToNull(STDERR_FILENO);
  constexpr int kFailed = static_cast<int>(ExitCode::kNotExecutable);
  if (!EnterAccount(job_.user, CrontabFormat::kUser).ok()) return kFailed;
  const CrontabVariables& variables = job_.variables;
  const std::vector<std::string> to = ParseAddresses(variables.Get("MAILTO"));
  const std::vector<std::string> from =
      ParseAddresses(variables.Get("MAILFROM"));
  // With -i, a line with only a dot does not end the message.
  std::vector<std::string> words = {mailer, "-i"};
  if (!from.empty()) words.insert(words.end(), {"-f", from.front()});
  words.insert(words.end(), to.begin(), to.end());
  std::string message = absl::StrCat(
      MailHeader("From", from.empty() ? "root (Cron Daemon)" : from.front()),
      "To: ", absl::StrJoin(to, ",\n "), "\n",
      MailHeader("Subject", absl::StrCat("Cron <", Environment("LOGNAME"), "@",
                                         NameOfThisHost(), "> ", job_.command)),
      MailHeader("X-Cachalot-Job", job_.name),
      "Auto-Submitted: auto-generated\nMIME-Version: 1.0\n",
      MailHeader("Content-Type",
                 variables.Get("CONTENT_TYPE", "text/plain; charset=UTF-8")),
      MailHeader("Content-Transfer-Encoding",
                 variables.Get("CONTENT_TRANSFER_ENCODING", "8bit")),
      "\n", body_);
  if (omitted_ > 0)
    absl::StrAppend(&message, "\n[", omitted_,
                    " more bytes are only in the log]\n");
  return SetInput(message).ok() ? Execute(words) : kFailed;
}

}  // namespace cachalot::tools
