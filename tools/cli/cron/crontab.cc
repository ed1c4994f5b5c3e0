#include "tools/cli/cron/crontab.h"

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/typed_duration.h"
#include "engine/jobs/field_text.h"

namespace cachalot::tools {
namespace {

constexpr char kBlanks[] = " \t";
// Each word makes the duration be parsed again, so its length needs a limit.
constexpr size_t kDurationBytesMax = 1000;

constexpr absl::string_view kTitlePrefixes[] = {
    "Ansible:", "Puppet Name:", "Chef Name:"};

bool ConsistsOf(absl::string_view word, const char* letters) {
  return word.find_first_not_of(letters) == absl::string_view::npos;
}

// The words after "# cachalot:".
std::optional<std::vector<std::string>> ParseDirective(absl::string_view line) {
  constexpr absl::string_view kKeyword = "cachalot";
  line = absl::StripLeadingAsciiWhitespace(line.substr(1));
  if (!absl::StartsWithIgnoreCase(line, kKeyword)) return std::nullopt;
  line = absl::StripLeadingAsciiWhitespace(line.substr(kKeyword.size()));
  if (!absl::ConsumePrefix(&line, ":")) return std::nullopt;
  return absl::StrSplit(line, absl::ByAnyChar(kBlanks), absl::SkipEmpty());
}

absl::string_view Unquote(absl::string_view text) {
  const bool is_quoted = text.size() >= 2 && text.front() == text.back() &&
                         (text.front() == '"' || text.front() == '\'');
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

std::string TakeSchedule(absl::string_view& line) {
  std::string schedule(TakeWord(line));
  if (absl::EqualsIgnoreCase(schedule, "@every")) {
    std::string duration(TakeWord(line));
    // As in "@every 5 minutes" and "@every 1h 30m".
    for (absl::string_view rest = line; !rest.empty(); line = rest) {
      const std::string longer = absl::StrCat(duration, " ", TakeWord(rest));
      if (rest.empty() || longer.size() > kDurationBytesMax ||
          !ParseTypedDuration(longer).has_value())
        break;
      duration = longer;
    }
    return absl::StrCat(schedule, " ", duration);
  }
  if (absl::StartsWith(schedule, "@")) return schedule;
  for (int field = 1; field < 5 && !line.empty(); ++field)
    absl::StrAppend(&schedule, " ", TakeWord(line));
  return schedule;
}

// The first "%" ends the command, each later one a line of its input, and "\%"
// is a percent sign. Debian's cron also halves two backslashes in a command.
void SplitAtPercent(absl::string_view text, CrontabFormat format,
                    Crontab::Job& job) {
  std::string* part = &job.command;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) {
      const bool is_halved = text[++i] == '\\' && part == &job.command &&
                             format != CrontabFormat::kUnstated;
      if (text[i] != '%' && !is_halved) part->push_back('\\');
      part->push_back(text[i]);
    } else if (text[i] != '%') {
      part->push_back(text[i]);
    } else if (std::exchange(part, &job.input) == &job.input) {
      job.input.push_back('\n');
    }
  }
  job.has_input = part == &job.input;
  if (!job.input.empty() && job.input.back() != '\n') job.input.push_back('\n');
}

// Empty if there is none.
std::string ParseJob(absl::string_view text, CrontabFormat format,
                     Crontab::Job& job) {
  const std::string masked = MaskSpaces(text);
  absl::string_view line = masked;
  // cronie does not log a job with this prefix.
  absl::ConsumePrefix(&line, "-");
  if (absl::StartsWith(line, "export ") && absl::StrContains(line, '='))
    return "a crontab has no \"export\"; write NAME=VALUE";
  job.schedule = TakeSchedule(line);
  job.column += text.size() - line.size();
  absl::string_view command = line;
  if (format == CrontabFormat::kSystem)
    job.user = absl::StrCat(TakeWord(command));
  SplitAtPercent(text.substr(text.size() - command.size()), format, job);
  if (absl::EqualsIgnoreCase(job.schedule, "@reboot")) {
    return "@reboot concerns one machine; leave the line to cron(8), or run a "
           "service under `cachalot elect`";
  }
  if (job.command.empty() && job.user.empty()) {
    return "expected a variable, or a schedule and a command, as in "
           "\"30 2 * * * backup\"";
  }
  const absl::string_view first = TakeWord(line);
  if (ConsistsOf(first, "0123456789*?,/-")) {
    return "the schedule has more than five fields; remove the seconds or the "
           "year, or write \"@every 30s\"";
  }
  if (job.command.empty() ||
      job.user.find_first_of("/=") != std::string::npos) {
    return "expected a user and a command after the schedule; add the user, or "
           "read the file with --format user";
  }
  return "";
}

// What the comments since the last job say of the next.
struct JobHeading {
  void Read(size_t number, absl::string_view comment) {
    if (auto directive = ParseDirective(comment)) {
      words = *std::move(directive);
      line = number;
    }
    comment = absl::StripLeadingAsciiWhitespace(comment.substr(1));
    // A job that is disabled takes its title with it.
    if (comment.find_first_of("0123456789*@") == 0) title.clear();
    for (const absl::string_view prefix : kTitlePrefixes) {
      if (absl::ConsumePrefix(&comment, prefix)) title = absl::StrCat(comment);
    }
  }

  size_t line = 0;  // of `words`
  std::vector<std::string> words;
  std::string title;
};

void AddJob(absl::string_view line, CrontabFormat format,
            const JobHeading& heading, Crontab::Job job, Crontab& crontab) {
  job.title = heading.title;
  if (!heading.words.empty()) {
    job.name = heading.words.front();
    job.options.assign(heading.words.begin() + 1, heading.words.end());
  }
  if (std::string problem = ParseJob(line, format, job); !problem.empty()) {
    crontab.problems.push_back({job.line, std::move(problem)});
  } else if (!job.name.empty() && heading.line + 1 != job.line) {
    crontab.problems.push_back(
        {heading.line,
         absl::StrCat(
             "the name ", job.name,
             " has no job directly below it; move it to the job of line ",
             job.line, ", or remove it")});
  } else {
    crontab.jobs.push_back(std::move(job));
  }
}

}  // namespace

std::optional<AssignmentText> ParseAssignment(absl::string_view line) {
  const size_t equals = line.find('=');
  if (equals == absl::string_view::npos) return std::nullopt;
  const absl::string_view name = Unquote(StripSpaces(line.substr(0, equals)));
  if (name.empty() ||
      MaskSpaces(name).find_first_of(kBlanks) != std::string::npos)
    return std::nullopt;
  return AssignmentText{name, StripSpaces(line.substr(equals + 1))};
}

bool IsPlainLine(absl::string_view line) {
  return !absl::StrContains(line, '\0') && !absl::StrContains(line, '\r');
}

absl::string_view TakeWord(absl::string_view& text) {
  const absl::string_view word = text.substr(0, text.find_first_of(kBlanks));
  text = absl::StripLeadingAsciiWhitespace(text.substr(word.size()));
  return word;
}

bool IsUserName(absl::string_view word) {
  return !word.empty() && word[0] != '-' && word[0] != '.' &&
         absl::c_all_of(word, [](char letter) {
           return absl::ascii_isalnum(static_cast<unsigned char>(letter)) ||
                  absl::StrContains("_-.@", letter);
         });
}

Crontab Crontab::Parse(absl::string_view text, CrontabFormat format) {
  Crontab crontab;
  CrontabVariables above;
  JobHeading heading;
  size_t number = 0;
  for (const absl::string_view whole : absl::StrSplit(text, '\n')) {
    const absl::string_view line = StripSpaces(whole);
    const std::optional<AssignmentText> set = ParseAssignment(line);
    Variable variable = {.line = ++number};
    if (set.has_value()) {
      variable.name = std::string{set->name};
      variable.value = std::string(Unquote(set->value));
    }
    if (!IsPlainLine(line)) {
      crontab.problems.push_back({number,
                                  "the line has a zero byte or a lone carriage "
                                  "return; save the file as plain text"});
    } else if (line.empty()) {
      continue;
    } else if (line.front() == '#') {
      heading.Read(number, WithPlainSpaces(line));
    } else if (!set.has_value()) {
      const auto column = static_cast<size_t>(line.data() - whole.data());
      AddJob(line, format, std::exchange(heading, {}),
             {.line = number, .column = column, .variables = above}, crontab);
    } else if (variable.name == "RANDOM_DELAY" && !variable.value.empty() &&
               variable.value != "0") {
      crontab.problems.push_back(
          {number,
           "RANDOM_DELAY is not supported; remove it, and add --spread "
           "DURATION after the names of the jobs"});
    } else {
      above.Set(number, variable.name, variable.value);
      crontab.variables.push_back(std::move(variable));
    }
  }
  return crontab;
}

}  // namespace cachalot::tools
