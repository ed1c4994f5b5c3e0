#include "tools/cli/arguments.h"

#include <unistd.h>

#include <cmath>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "tools/base/flags.h"
#include "tools/base/spelling.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {
namespace {

std::string Trimmed(const std::string& text) {
  return std::string(absl::StripAsciiWhitespace(text));
}

std::string Lowered(const std::string& text) {
  return absl::AsciiStrToLower(text);
}

// CLI11 would read "010" as octal.
std::string Decimal(const std::string& text) {
  int64_t number = 0;
  if (absl::SimpleAtoi(text, &number)) return absl::StrCat(number);
  if (absl::StartsWithIgnoreCase(text, "0x")) return text;
  throw CLI::ValidationError(
      absl::StrCat("\"", text, "\" is not a whole number"));
}

std::string Bytes(const std::string& text) {
  const std::string size = Trimmed(text);
  const size_t digits =
      std::min(size.find_first_not_of("0123456789."), size.size());
  std::string unit = "1" + size.substr(digits);
  double number = 0;
  double factor = 0;
  if (absl::SimpleAtod(size.substr(0, digits), &number) &&
      CLI::AsSizeValue(/*kb_is_1000=*/true)(unit).empty() &&
      absl::SimpleAtod(unit, &factor) && number * factor < std::ldexp(1, 63)) {
    return absl::StrCat(static_cast<uint64_t>(number * factor));
  }
  throw CLI::ValidationError(absl::StrCat(
      "\"", text, "\" is not a size; write, for example, 500MB or 1.5GiB"));
}

// No shell expands "~" in a file or after "=". A directory of that name may
// have data of an earlier release, so a path that exists is left alone.
std::string WithHome(const std::string& path) {
  const std::string home = Environment("HOME");
  if (!absl::StartsWith(path, "~/") || access(path.c_str(), F_OK) == 0) {
    return path;
  }
  if (home.empty())
    throw CLI::ValidationError("\"~\" needs $HOME, which is unset");
  return home + path.substr(1);
}

// CLI11 splits a word like [a,b] into a list, and its later versions read
// [[aa]] as [a]. It leaves a word alone that ends in a zero byte, which no word
// of a command line can have.
void Protect(std::string& word) {
  if (absl::EndsWith(word, "]")) word += '\0';
}

std::string Unprotected(const std::string& word) {
  return std::string(absl::StripSuffix(word, absl::string_view("", 1)));
}

// CLI11 adds their descriptions to the name of the type.
void HideValidators(CLI::Option& option) {
  try {
    for (int i = 0;; ++i) option.get_validator(i)->description("");
  } catch (const CLI::OptionNotFound&) {
    return;  // that was the last
  }
}

void Normalize(CLI::Option& option) {
  if (option.get_items_expected_max() == 0) return;
  HideValidators(option);
  const std::string type = option.get_type_name();
  if (type == "N" || type == "PORT" || type == "PPM") option.transform(Decimal);
  if (type == "DIR" || type == "FILE" || type == "PATH") {
    option.transform(WithHome);
  }
  if (type == "SIZE") option.transform(Bytes);
  if (absl::EndsWith(type, ",...")) option.delimiter(',')->transform(Trimmed);
  if (type == "HOST:PORT" || type == "TOKEN") option.transform(Trimmed);
  if (option.get_name() == "action") option.transform(Lowered);
  // The last to be added is the first to be applied.
  option.transform(Unprotected);
}

bool IsExecutable(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored) &&
         access(path.c_str(), X_OK) == 0;
}

bool IsProgram(const std::string& word) {
  if (absl::StrContains(word, '/')) return IsExecutable(word);
  const std::vector<std::string> folders =
      absl::StrSplit(Environment("PATH"), ':');
  return absl::c_any_of(folders, [&word](const std::string& folder) {
    return IsExecutable(std::filesystem::path(folder) / word);
  });
}

// The words of other tools, and what to run instead.
constexpr std::pair<absl::string_view, absl::string_view> kFamiliarWords[] = {
    {"unlock free", "release KEY --token TOKEN"},
    {"acquire take exec", "run KEY -- COMMAND"},
    {"trylock try-lock", "try KEY"},
    {"list ls", "locks"},
    {"revoke break steal force-unlock", "release KEY --force --reason TEXT"},
    {"extend refresh keepalive", "renew KEY --token TOKEN"},
    {"get show describe inspect", "why KEY"},
    {"info health", "status"},
    {"nodes peers", "members"},
    {"start serve server daemon", "agent"},
    {"join", "agent --join HOST:PORT"},
    {"remove force-leave", "kick MEMBER"},
    {"backup", "snapshot save FILE"},
    {"restore", "snapshot restore FILE DIRECTORY"},
    {"lead campaign", "elect NAME -- COMMAND"}};

// Empty if there is none.
std::string SuggestCommand(const std::string& word,
                           const std::vector<std::string>& commands) {
  for (const auto& [words, command] : kFamiliarWords) {
    for (const absl::string_view familiar : absl::StrSplit(words, ' ')) {
      if (absl::EqualsIgnoreCase(word, familiar))
        return absl::StrCat("`cachalot ", command, "`");
    }
  }
  return FindIntended(word, commands);
}

const CLI::App& FindCommand(const CLI::App& app, const std::string& name) {
  std::vector<std::string> names;
  for (const CLI::App* command : app.get_subcommands({})) {
    if (command->get_name() == name) return *command;
    names.push_back(command->get_name());
  }
  const std::string intended = SuggestCommand(name, names);
  throw CLI::ValidationError(absl::StrCat(
      "unknown command \"", name, "\"",
      intended.empty() ? "" : absl::StrCat("; did you mean ", intended, "?")));
}

// Null unless `word` is exactly the long name of one.
const CLI::Option* FindOption(const CLI::App& command,
                              const std::string& word) {
  if (!absl::StartsWith(word, "--")) return nullptr;
  return command.get_option_no_throw(word);
}

void RefuseUnknownOption(const CLI::App& command, const std::string& flag) {
  std::vector<std::string> flags;
  for (const CLI::Option* option : command.get_options()) {
    for (const std::string& name : option->get_lnames()) {
      flags.push_back("--" + name);
    }
  }
  const std::string intended = FindIntended(flag, flags);
  if (intended.empty()) return;  // CLI11 refuses it
  throw CLI::ValidationError(
      absl::StrCat("unknown option ", flag, "; did you mean ", intended, "?"));
}

// `words` begin with the name of `command`.
void Prepare(const CLI::App& command, std::vector<std::string>& words) {
  size_t at = 1;
  bool has_operand = false;
  bool is_in_list = false;  // of an option that takes all following words
  for (; at < words.size() && words[at] != "--"; ++at) {
    if (!absl::StartsWith(words[at], "--")) {
      has_operand = true;
      if (!is_in_list && !words[at].starts_with('-')) Protect(words[at]);
      continue;
    }
    const std::string flag = words[at].substr(0, words[at].find('='));
    const CLI::Option* const option = FindOption(command, flag);
    if (option == nullptr) RefuseUnknownOption(command, flag);
    is_in_list = option != nullptr && option->get_allow_extra_args();
    if (option == nullptr || option->get_items_expected_max() == 0) continue;
    if (words[at] == flag + "=") {
      words[at] = flag;
      words.emplace(words.begin() + static_cast<ptrdiff_t>(++at));
    } else if (words[at] == flag && option->get_items_expected_min() > 0 &&
               // NOLINTNEXTLINE(bugprone-inc-dec-in-conditions): && orders it
               ++at < words.size() &&
               (words[at] == "--" ||
                FindOption(command,
                           words[at].substr(0, words[at].find('='))))) {
      throw CLI::ValidationError(
          absl::StrCat(flag, " needs a value, but ", words[at],
                       " follows it; is a shell variable empty? If that is the "
                       "value, write ",
                       flag, "=", words[at]));
    }
    // The value, or "--flag=value".
    if (!is_in_list && at < words.size()) Protect(words[at]);
  }
  const bool runs_command = command.get_option_no_throw("command") != nullptr;
  if (runs_command && !has_operand && at + 1 < words.size() &&
      IsProgram(words[at + 1])) {
    throw CLI::ValidationError(
        absl::StrCat("the name of the lock is missing before \"-- ",
                     words[at + 1], "\"; is a shell variable empty?"));
  }
  for (; at < words.size(); ++at) Protect(words[at]);
}

// In `run a b -- make`, CLI11 takes "b" for the program, and so blames "make".
void RefuseOperandBeforeProgram(const CLI::App& command) {
  const CLI::Option* const program = command.get_option_no_throw("command");
  if (program == nullptr || program->count() == 0) return;
  std::vector<std::string> unknown_options = command.remaining();
  std::erase(unknown_options, "--");
  if (!unknown_options.empty()) return;
  const std::string& word = program->results().front();
  throw CLI::ValidationError(absl::StrCat(
      "unexpected argument \"", word.substr(0, word.find('\0')), "\" before --",
      FindOption(command, "--also") == nullptr
          ? ""
          : "; each further key needs its own --also"));
}

}  // namespace

void NormalizeValues(CLI::App& app) {
  for (CLI::App* const command : app.get_subcommands({})) {
    for (CLI::Option* const option : command->get_options()) Normalize(*option);
  }
}

void ParseArguments(CLI::App& app, std::vector<std::string> words) {
  if (words.empty()) throw CLI::ValidationError("a command is required");
  if (words[0] == "version") words[0] = "--version";
  if (words[0] == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  if (absl::StartsWith(words[0], "-")) return ParseFlags(app, std::move(words));
  const CLI::App& command = FindCommand(app, words[0]);
  Prepare(command, words);
  try {
    ParseFlags(app, std::move(words));
  } catch (const CLI::ExtrasError&) {
    RefuseOperandBeforeProgram(command);
    throw;
  }
}

}  // namespace cachalot::tools
