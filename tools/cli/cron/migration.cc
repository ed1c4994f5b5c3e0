#include "tools/cli/cron/migration.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "engine/base/checksum.h"
#include "tools/cli/cron/environment_file.h"
#include "tools/cli/cron/host_programs.h"

namespace cachalot::tools {
namespace {

constexpr size_t kStemWordsMax = 3;
constexpr size_t kStemBytesMax = 40;
constexpr char kIdentifierLetters[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";

// Commands that prepare for the work.
constexpr absl::string_view kPreparations[] = {
    "",    "cd",    "command", "eval", "export", "fi",    "if",   "mkdir",
    "set", "sleep", "source",  "test", "ulimit", "umask", "which"};
// Words that do not tell what a job does.
constexpr absl::string_view kWrappers[] = {
    "bash", "bundle", "chronic", "env",  "exec",   "flock",  "ionice",
    "nice", "node",   "nohup",   "perl", "php",    "python", "ruby",
    "sh",   "sudo",   "then",    "time", "timeout"};

std::string ToSlug(absl::string_view text) {
  std::string slug;
  for (const char letter : absl::AsciiStrToLower(text)) {
    if (slug.size() == kStemBytesMax) break;
    if (absl::StrContains(kIdentifierLetters, letter)) {
      slug += letter;
    } else if (!slug.empty() && slug.back() != '-') {
      slug += '-';
    }
  }
  if (slug.ends_with('-')) slug.pop_back();
  return slug;
}

// The file's name without its extension, or the host of a URL.
std::string SlugOfWord(absl::string_view word) {
  if (const size_t scheme = word.find("://"); scheme != word.npos) {
    word = word.substr(scheme + 3);
    word = word.substr(word.rfind('@') + 1);
    return ToSlug(word.substr(0, word.find_first_of("/:?")));
  }
  word = word.substr(word.rfind('/') + 1);
  return ToSlug(word.substr(0, word.rfind('.')));
}

// Empties each quoted value of a variable, and of an option other than a
// shell's -c.
std::string WithoutQuotedValues(std::string command) {
  for (size_t open = 0;
       (open = command.find_first_of("'\"", open)) != command.npos; ++open) {
    const absl::string_view before = absl::StripTrailingAsciiWhitespace(
        absl::string_view(command).substr(0, open));
    const absl::string_view word =
        before.substr(before.find_last_of(" \t") + 1);
    const bool is_option =
        absl::StartsWith(word, "-") && !absl::EndsWith(word, "c");
    const size_t close = command.find(command[open], open + 1);
    if (close != command.npos && (is_option || absl::EndsWith(word, "=")))
      command.replace(open, close + 1 - open, "=");
  }
  return command;
}

// The program of a simple command, and its first operands. Everybody can read a
// name, so it omits what follows an option, which may be a password.
std::string DescribeStep(absl::string_view step) {
  std::vector<std::string> parts;
  bool follows_option = false;
  for (const absl::string_view word :
       absl::StrSplit(step.substr(0, step.find_first_of("<>#")),
                      absl::ByAnyChar(" \t'\""), absl::SkipEmpty())) {
    if (parts.size() == 1 && parts[0] == "run-parts" && word[0] == '/')
      return ToSlug(absl::StrCat("run-parts", word));
    const bool is_url = absl::StrContains(word, "://");
    const bool is_value = std::exchange(follows_option, word[0] == '-');
    if (word[0] == '-' || absl::EndsWith(word, ".lock") ||
        (!is_url &&
         (absl::StrContains(word, '=') || (is_value && !parts.empty())))) {
      continue;
    }
    const std::string slug = SlugOfWord(word);
    if (parts.empty() && std::ranges::contains(kPreparations, slug)) break;
    const std::string unversioned =
        slug.substr(0, slug.find_first_of("0123456789"));
    if (unversioned.empty() || std::ranges::contains(kWrappers, unversioned))
      continue;
    parts.push_back(slug);
    if (parts.size() == kStemWordsMax) break;
  }
  return ToSlug(absl::StrJoin(parts, " "));
}

std::string DescribeWork(const Crontab::Job& job) {
  // Ansible writes "None" for a task without a name.
  if (std::string title = ToSlug(job.title); !title.empty() && title != "none")
    return title;
  const std::string command =
      absl::StrReplaceAll(WithoutQuotedValues(job.command),
                          {{"(", ""}, {")", ""}, {"{", ""}, {"}", ""}});
  for (const absl::string_view step :
       absl::StrSplit(command, absl::ByAnyChar(";&|"))) {
    if (std::string stem = DescribeStep(step); !stem.empty()) return stem;
  }
  // The only step may be a script that is read with "." or "source".
  absl::string_view rest = command;
  const absl::string_view first = TakeWord(rest);
  const std::string script =
      first == "." || first == "source" ? SlugOfWord(TakeWord(rest)) : "";
  return script.empty() ? "job" : script;
}

uint64_t HashWork(const Crontab::Job& job) {
  return Checksum(absl::StrCat(job.user, "\n", job.command, "\n", job.input,
                               "\n", job.variables.hash()));
}

// Whether the file comes from cron(8), and has a job without this variable.
bool IsNewAndLacks(const Crontab& crontab, const std::string& variable) {
  return absl::c_all_of(
             crontab.jobs,
             [](const Crontab::Job& job) { return job.name.empty(); }) &&
         !crontab.jobs.empty() &&
         crontab.jobs.front().variables.Find(variable).line == 0;
}

}  // namespace

std::map<size_t, std::string> SuggestNames(const Crontab& crontab) {
  std::set<std::string> taken;
  for (const Crontab::Job& job : crontab.jobs) taken.insert(job.name);
  std::map<size_t, std::string> names;
  for (const Crontab::Job& job : crontab.jobs) {
    if (!job.name.empty()) continue;
    const std::string stem = DescribeWork(job);
    // One command may have several schedules, or be there twice.
    uint64_t hash = Checksum(absl::StrCat(HashWork(job), " ", job.schedule));
    std::string& name = names[job.line];
    do {
      name =
          absl::StrCat(stem, "-", absl::Hex(hash & 0xffffff, absl::kZeroPad6));
      hash = Checksum(absl::StrCat(hash, " ", job.line));
    } while (!taken.insert(name).second);
  }
  return names;
}

bool NeedsZone(const Crontab& crontab) {
  return IsNewAndLacks(crontab, "CRON_TZ");
}

// Ubuntu's cron passes that PATH on, and Debian's sets kCronPath. With the
// directories of both, a job finds its programs whichever has run it.
std::string FindPathToKeep(const Crontab& crontab,
                           absl::string_view environment) {
  Variables variables;
  ApplyEnvironmentFile(environment, variables);
  std::string path = variables["PATH"];
  if (path.empty() || !IsNewAndLacks(crontab, "PATH")) return "";
  const std::vector<std::string> folders = absl::StrSplit(path, ':');
  for (const absl::string_view folder : absl::StrSplit(kCronPath, ':')) {
    if (!absl::c_linear_search(folders, folder))
      absl::StrAppend(&path, ":", folder);
  }
  return path;
}

std::string Migrate(absl::string_view text, Crontab crontab,
                    const std::string& zone, const std::string& user,
                    const std::string& path) {
  for (Crontab::Job& job : crontab.jobs) {
    if (!user.empty()) job.user = user;
  }
  const std::map<size_t, std::string> names = SuggestNames(crontab);
  const char* const line_end = absl::StrContains(text, "\r\n") ? "\r\n" : "\n";
  std::string moved =
      zone.empty() ? "" : absl::StrCat("CRON_TZ=", zone, line_end);
  if (!path.empty()) absl::StrAppend(&moved, "PATH=", path, line_end);
  auto job = crontab.jobs.begin();
  size_t number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    if (++number > 1) moved += '\n';
    if (const auto name = names.find(number); name != names.end())
      absl::StrAppend(&moved, "# cachalot: ", name->second, line_end);
    if (!user.empty() && job != crontab.jobs.end() && job->line == number) {
      absl::StrAppend(&moved, line.substr(0, job->column), user, " ");
      line.remove_prefix(job++->column);
    }
    absl::StrAppend(&moved, line);
  }
  return moved;
}

}  // namespace cachalot::tools
