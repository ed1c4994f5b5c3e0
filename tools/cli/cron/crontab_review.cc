#include "tools/cli/cron/crontab_review.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/jobs/cron_schedule.h"
#include "engine/jobs/field_text.h"
#include "io/os/escape.h"
#include "tools/cli/cron/account.h"
#include "tools/cli/cron/host_programs.h"
#include "tools/cli/cron/mail_message.h"

namespace cachalot::tools {
namespace {

// The words of a shell with which a command can begin.
constexpr absl::string_view kShellWords[] = {
    "case",   "cd",    "command", "echo",  "eval", "exec",   "exit",  "export",
    "false",  "for",   "hash",    "if",    "kill", "printf", "pushd", "read",
    "set",    "sleep", "source",  "test",  "time", "trap",   "true",  "type",
    "ulimit", "umask", "unset",   "until", "wait", "while"};
constexpr absl::string_view kBashisms[] = {"&>", "|&",      "[[ ",     "<<<",
                                           "<(", "$RANDOM", " source "};

bool IsFolder(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_directory(path, error);
}

// As the first word of a system crontab's command is.
bool MayBeginWithUser(const Crontab::Job& job) {
  absl::string_view rest = job.command;
  const absl::string_view first = TakeWord(rest);
  return first.find_first_of("/=;([") == first.npos && first != "." &&
         first != "{" && !std::ranges::contains(kShellWords, first) &&
         !rest.empty() && !absl::StrContains("-<>|&;", rest[0]);
}

class CrontabReview {
 public:
  CrontabReview(Crontab& crontab, CrontabFormat format)
      : crontab_(crontab), format_(format), path_(DefaultPath(format)) {}

  std::vector<Crontab::Problem> Run() && {
    for (const Crontab::Variable& variable : crontab_.variables) {
      line_ = variable.line;
      CheckName(variable.name);
      CheckSpaces("value", variable.value);
      CheckValue(variable.value);
      if (!variable.value.empty()) CheckSetting(variable.name, variable.value);
    }
    for (const Crontab::Job& job : crontab_.jobs) {
      line_ = job.line;
      CheckName(job.name);
      CheckSpaces("command", job.command);
      CheckSchedule(job);
      CheckZone(job);
      CheckUser(job);
      CheckProgram(job);
      CheckSyntax(job);
    }
    // A user that this host lacks may have the name of one of its programs.
    if (format_ == CrontabFormat::kUnstated && !crontab_.jobs.empty() &&
        absl::c_all_of(crontab_.jobs, MayBeginWithUser)) {
      line_ = crontab_.jobs.front().line;
      Warn(
          "the first word of each command may be a user; add --format system "
          "if it is, or else --format user");
    }
    return std::move(warnings_);
  }

 private:
  void Warn(const auto&... words) {
    warnings_.push_back({line_, absl::StrCat("warning: ", words...)});
  }

  void CheckName(const std::string& name) {
    if (EscapeUnprintable(name) != name)
      Warn("the name ", Escape(name),
           " has an invisible character; type the name again");
  }

  // The character stays, because it may be part of a file's name or a message.
  void CheckSpaces(absl::string_view part, const std::string& text) {
    const std::string masked = MaskSpaces(text);
    const auto at = static_cast<size_t>(absl::c_mismatch(text, masked).first -
                                        text.begin());
    if (at == text.size()) return;
    Warn("the ", part,
         " has a character that only looks like a space, at byte ", at + 1,
         "; if it is to separate words, type a space in its place");
  }

  void CheckValue(absl::string_view value) {
    absl::string_view rest = value;
    TakeWord(rest);
    const Crontab hidden = Crontab::Parse(rest);
    if (!hidden.jobs.empty() &&
        CronSchedule::Parse(hidden.jobs.front().schedule).ok()) {
      Warn(
          "the whole line is a variable, and no job; put the job on the next "
          "line");
    } else if (absl::StrContains(value, " #") ||
               absl::StrContains(value, "\t#")) {
      Warn("the comment is part of the value; move it to its own line");
    } else if (value.find_first_of("$`") != value.npos ||
               absl::StartsWith(value, "~") || absl::StrContains(value, ":~")) {
      Warn("nothing is expanded in a variable; write the value out");
    }
  }

  void CheckSetting(const std::string& name, const std::string& value) {
    if (name == "SHELL" && FindProgram(value, path_).empty())
      Warn("this host has no shell ", value, ", so the jobs below fail here");
    if (name == "HOME" && !IsFolder(value))
      Warn("this host has no directory ", value,
           ", so the jobs below fail here");
    if ((name != "MAILTO" && name != "MAILFROM") || value == "0") return;
    if (ParseAddresses(value).empty()) {
      Warn(name, " is ignored; write plain addresses, separated by commas");
    } else if (name == "MAILTO" && FindMailer().empty()) {
      Warn("this host has no sendmail; install a mailer, or write MAILTO=\"\"");
    }
  }

  void CheckSchedule(const Crontab::Job& job) {
    const std::vector<std::string> fields = absl::StrSplit(job.schedule, ' ');
    if (fields.size() != 5 || job.schedule[0] == '@') return;
    absl::string_view command = job.user.empty() ? job.command : job.user;
    const absl::string_view sixth = TakeWord(command);
    if (CronSchedule::Parse(
            absl::StrCat("0 0 * * ", sixth.substr(0, sixth.find('#'))))
            .ok())
      Warn(sixth,
           " looks like a sixth field; a schedule has five, and no seconds");
    if (fields[0] == "*" && fields[1] != "*" &&
        !absl::StrContains(fields[1], '-'))
      Warn(
          "the job runs in every minute of its hours; write one minute, or "
          "0-59");
    if (fields[2][0] != '*' && fields[4][0] != '*')
      Warn(
          "the job runs on its days of the month and also on its weekdays, not "
          "only when both match");
    for (const auto& [field, range] :
         {std::pair(fields[0], 60), {fields[1], 24}, {fields[2], 31}}) {
      int step = 0;
      if (field.starts_with("*/") && absl::SimpleAtoi(field.substr(2), &step) &&
          step > range)
        Warn(field, " matches only the first value of its field; use @every");
    }
  }

  void CheckZone(const Crontab::Job& job) {
    const CrontabVariables::Assignment zone = job.variables.Find("TZ");
    if (zone.value.empty() || std::exchange(zone_line_, zone.line) == zone.line)
      return;
    if (zone.value != job.variables.Get("CRON_TZ", "UTC"))
      Warn("TZ of line ", zone.line,
           " applies to the command and not to the schedule; for that, set "
           "CRON_TZ");
  }

  void CheckUser(const Crontab::Job& job) {
    const char* const inherited = std::getenv("HOME");
    if (format_ == CrontabFormat::kUnstated && inherited != nullptr) {
      if (job.variables.Find("HOME").line == 0 && !IsFolder(inherited))
        Warn(
            "the runner's HOME is no directory, so the job fails here; create "
            "it, or set HOME above the job");
      return;
    }
    const absl::StatusOr<Account> user = Account::Find(job.user);
    if (!user.ok()) {
      if (!job.user.empty())
        Warn(user.status().message(), ", so the job fails here");
    } else if (geteuid() != 0 && user->uid != geteuid()) {
      Warn("only root can run a job as ", job.user);
    } else if (job.variables.Find("HOME").line == 0 && !IsFolder(user->home)) {
      Warn("this host lacks the home directory of ", user->name,
           ", so the job fails here; create it, or set HOME above the job");
    }
  }

  void CheckProgram(const Crontab::Job& job) {
    absl::string_view rest = job.command;
    const std::string first(TakeWord(rest));
    if (!IsUserName(first) || std::ranges::contains(kShellWords, first)) return;
    const bool is_program =
        !FindProgram(first, job.variables.Get("PATH", path_)).empty();
    const bool is_user = format_ != CrontabFormat::kSystem && !rest.empty() &&
                         (first == "root" || Account::Find(first).ok());
    const bool may_have_column =
        format_ == CrontabFormat::kUnstated && MayBeginWithUser(job);
    if (is_user && !is_program) {
      crontab_.problems.push_back(
          {line_, absl::StrCat(first,
                               " is a user; read a file with a column of users "
                               "with --format system")});
    } else if (may_have_column && (is_user || !is_program)) {
      Warn(first,
           " is taken for the command; if it is a user, add --format system");
    } else if (!is_program && format_ != CrontabFormat::kUnstated) {
      Warn("the job's PATH has no program ", first, " on this host");
    }
  }

  void CheckSyntax(const Crontab::Job& job) {
    const std::string command = " " + job.command;
    if (job.has_input)
      Warn(
          "% ends the command, and the rest is its input; write \\% for a "
          "percent sign");
    if (command.ends_with('\\'))
      Warn("a backslash does not continue a line; join the lines");
    if (format_ == CrontabFormat::kUnstated &&
        absl::StrContains(command, "\\\\"))
      Warn("cron(8) reads two backslashes as one; for that, add --format user");
    if (job.variables.Get("SHELL", "/bin/sh") != "/bin/sh" ||
        absl::StrContains(command, "bash -"))
      return;
    for (const absl::string_view bashism : kBashisms) {
      if (absl::StrContains(command, bashism))
        return Warn("/bin/sh may not know ",
                    absl::StripAsciiWhitespace(bashism),
                    "; set SHELL=/bin/bash");
    }
  }

  Crontab& crontab_;
  const CrontabFormat format_;
  const std::string path_;
  size_t line_ = 0;       // that is being checked
  size_t zone_line_ = 0;  // of the last TZ that was checked
  std::vector<Crontab::Problem> warnings_;
};

}  // namespace

std::vector<Crontab::Problem> ReviewCrontab(Crontab& crontab,
                                            CrontabFormat format) {
  return CrontabReview(crontab, format).Run();
}

}  // namespace cachalot::tools
