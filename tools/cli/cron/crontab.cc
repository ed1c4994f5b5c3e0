#include "tools/cli/cron/crontab.h"

#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/typed_duration.h"

namespace cachalot::tools {
namespace {

constexpr char kBlanks[] = " \t";

// Variables of cron(8) that would be ignored in silence.
constexpr std::pair<absl::string_view, absl::string_view> kRefusedVariables[] =
    {{"MAILTO",
      "no mail is sent; write MAILTO=\"\", and use the alert CachalotJobFailed "
      "or pipe the command into mail(1)"},
     {"RANDOM_DELAY",
      "RANDOM_DELAY is not supported; remove it, and add --spread DURATION "
      "after the names of the jobs"}};

// Words that do not tell what a job does.
constexpr absl::string_view kWrappers[] = {
    "bash",    "chronic", "env",   "exec", "flock",  "ionice",
    "nice",    "node",    "nohup", "perl", "php",    "python",
    "python3", "ruby",    "sh",    "sudo", "timeout"};

absl::string_view TakeWord(absl::string_view& text) {
  const absl::string_view word = text.substr(0, text.find_first_of(kBlanks));
  text = absl::StripLeadingAsciiWhitespace(text.substr(word.size()));
  return word;
}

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
  text = absl::StripAsciiWhitespace(text);
  const bool is_quoted = text.size() >= 2 && text.front() == text.back() &&
                         (text.front() == '"' || text.front() == '\'');
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

// False if `line` is no assignment.
bool ParseVariable(absl::string_view line, std::string& name,
                   std::string& value) {
  const size_t equals = line.find('=');
  if (equals == absl::string_view::npos) return false;
  name = absl::StrCat(Unquote(line.substr(0, equals)));
  value = absl::StrCat(Unquote(line.substr(equals + 1)));
  return !name.empty() && name.find_first_of(kBlanks) == std::string::npos;
}

std::string TakeSchedule(absl::string_view& line) {
  std::string schedule(TakeWord(line));
  if (absl::EqualsIgnoreCase(schedule, "@every")) {
    std::string duration(TakeWord(line));
    // As in "@every 5 minutes" and "@every 1h 30m".
    for (absl::string_view rest = line; !rest.empty(); line = rest) {
      const std::string longer = absl::StrCat(duration, " ", TakeWord(rest));
      if (rest.empty() || !ParseTypedDuration(longer).has_value()) break;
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
// is a percent sign.
void SplitAtPercent(absl::string_view text, Crontab::Job& job) {
  std::string* part = &job.command;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) {
      if (text[++i] != '%') part->push_back('\\');
      part->push_back(text[i]);
    } else if (text[i] != '%') {
      part->push_back(text[i]);
    } else if (std::exchange(part, &job.input) == &job.input) {
      job.input.push_back('\n');
    }
  }
  if (!job.input.empty() && job.input.back() != '\n') job.input.push_back('\n');
}

// Empty if there is none.
std::string ParseJob(absl::string_view line, Crontab::Job& job) {
  // cronie does not log a job with this prefix.
  absl::ConsumePrefix(&line, "-");
  if (absl::StartsWith(line, "export ") && absl::StrContains(line, '='))
    return "a crontab has no \"export\"; write NAME=VALUE";
  job.schedule = TakeSchedule(line);
  SplitAtPercent(line, job);
  if (absl::EqualsIgnoreCase(job.schedule, "@reboot")) {
    return "@reboot concerns one machine; leave the line to cron(8), or run a "
           "service under `cachalot elect`";
  }
  if (job.command.empty()) {
    return "expected a variable, or a schedule and a command, as in "
           "\"30 2 * * * backup\"";
  }
  const absl::string_view first = TakeWord(line);
  if (ConsistsOf(first, "0123456789*?,/-")) {
    return "the schedule has more than five fields; remove the seconds or the "
           "year, or write \"@every 30s\"";
  }
  return "";
}

std::string NameAfterProgram(absl::string_view command) {
  // As in "cd /srv && ./backup".
  const size_t last = command.find("&&");
  if (last != absl::string_view::npos &&
      (absl::StartsWith(command, "cd ") || absl::StartsWith(command, "test ") ||
       absl::StartsWith(command, "[ "))) {
    command = absl::StripLeadingAsciiWhitespace(command.substr(last + 2));
  }
  while (!command.empty()) {
    const absl::string_view word = TakeWord(command);
    const absl::string_view file = word.substr(word.rfind('/') + 1);
    std::string name(file.substr(0, file.find('.')));
    std::erase_if(name, [](unsigned char letter) {
      return !absl::ascii_isalnum(letter) && letter != '-' && letter != '_';
    });
    if (!name.empty() &&
        absl::ascii_isalpha(static_cast<unsigned char>(name[0])) &&
        !absl::StrContains(word, '=') && !absl::EndsWith(word, ".lock") &&
        !absl::c_linear_search(kWrappers, name)) {
      return name.substr(0, 40);
    }
  }
  return "job";
}

}  // namespace

Crontab Crontab::Parse(absl::string_view text) {
  Crontab crontab;
  auto variables = std::make_shared<Variables>();
  std::vector<std::string> directive;  // of the line above
  size_t number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const auto refuse = [&](absl::string_view why) {
      crontab.problems.push_back({number, absl::StrCat(why)});
    };
    std::vector<std::string> words = std::exchange(directive, {});
    line = absl::StripAsciiWhitespace(line);
    std::string name;
    std::string value;
    if (line.find_first_of(absl::string_view("\0\r", 2)) !=
        absl::string_view::npos) {
      refuse(
          "the line has a zero byte or a lone carriage return; save the file "
          "as plain text");
    } else if (line.empty()) {
      continue;
    } else if (line.front() == '#') {
      directive = ParseDirective(line).value_or(directive);
    } else if (ParseVariable(line, name, value)) {
      for (const auto& [refused, why] : kRefusedVariables) {
        if (name == refused && !value.empty() && value != "0") refuse(why);
      }
      if (variables.use_count() > 1)
        variables = std::make_shared<Variables>(*variables);
      (*variables)[name] = value;
    } else {
      Job job = {.line = number, .variables = variables};
      if (!words.empty()) {
        job.name = words.front();
        job.options.assign(words.begin() + 1, words.end());
      }
      const std::string problem = ParseJob(line, job);
      if (problem.empty()) {
        crontab.jobs.push_back(std::move(job));
      } else {
        refuse(problem);
      }
    }
  }
  return crontab;
}

std::map<size_t, std::string> Crontab::SuggestNames() const {
  std::set<std::string> taken;
  for (const Job& job : jobs) taken.insert(job.name);
  std::map<std::string, int> counts;
  std::map<size_t, std::string> names;
  for (const Job& job : jobs) {
    if (!job.name.empty()) continue;
    const std::string stem = NameAfterProgram(job.command);
    std::string& name = names[job.line];
    do {
      const int count = ++counts[stem];
      name = count == 1 ? stem : absl::StrCat(stem, "-", count);
    } while (!taken.insert(name).second);
  }
  return names;
}

std::string Crontab::AddNames(absl::string_view text) {
  const std::map<size_t, std::string> names = Parse(text).SuggestNames();
  const char* const line_end = absl::StrContains(text, "\r\n") ? "\r\n" : "\n";
  std::string named;
  size_t number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (++number > 1) named += '\n';
    if (const auto name = names.find(number); name != names.end())
      absl::StrAppend(&named, "# cachalot: ", name->second, line_end);
    absl::StrAppend(&named, line);
  }
  return named;
}

}  // namespace cachalot::tools
