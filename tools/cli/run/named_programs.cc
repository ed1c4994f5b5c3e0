#include "tools/cli/run/named_programs.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace cachalot::tools {
namespace {

using CommandWords = std::vector<std::string>;

constexpr absl::string_view kShellNames[] = {"ash", "bash", "dash",
                                             "ksh", "sh",   "zsh"};
// The words of a shell after which a command begins.
constexpr absl::string_view kCommandPrefixes[] = {
    "!",    "{",  "command", "do",   "elif",  "else",
    "exec", "if", "then",    "time", "until", "while"};
// Programs that run their first operand that is a program.
constexpr absl::string_view kWrapperPrograms[] = {
    "chronic", "chrt",   "env",     "flock", "ionice",  "nice", "nohup",
    "setsid",  "stdbuf", "taskset", "time",  "timeout", "xargs"};
constexpr int kShellDepthMax = 8;

// The simple commands of a shell's text, without quotes and comments.
std::vector<CommandWords> SplitShellText(absl::string_view text) {
  std::vector<CommandWords> commands(1);
  std::string word;
  bool is_redirected = false;  // the next word is a file or a descriptor
  const auto end_word = [&] {
    if (!word.empty() && !std::exchange(is_redirected, false))
      commands.back().push_back(word);
    word.clear();
  };
  char quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char letter = text[i];
    const bool is_syntax =
        quote != 0 ? letter == quote
                   : absl::StrContains("'\"<> \t;&|()`\n", letter) ||
                         (letter == '#' && word.empty());
    if (letter == '\\' && quote != '\'' && i + 1 < text.size()) {
      if (text[++i] != '\n') word += text[i];
    } else if (!is_syntax) {
      word += letter;
    } else if (letter == '\'' || letter == '"') {
      quote = quote == 0 ? letter : '\0';
    } else if (letter == '#') {
      i = std::min(text.find('\n', i), text.size()) - 1;
    } else if (letter == '<' || letter == '>') {
      if (word.find_first_not_of("0123456789") == word.npos) word.clear();
      end_word();
      is_redirected = true;
      if (text.substr(i + 1, 1) == "&") ++i;
    } else if (letter == ' ' || letter == '\t') {
      end_word();
    } else {
      end_word();
      is_redirected = false;
      commands.emplace_back();
    }
  }
  end_word();
  return commands;
}

bool IsShellsCommandOption(const std::string& word) {
  return word.starts_with('-') && !word.starts_with("--") && word.contains('c');
}

struct ProgramSearch {
  // As execvp(3) finds it.
  std::optional<std::filesystem::path> Resolve(const std::string& name) const {
    const std::vector<std::string> folders =
        absl::StrSplit(name.contains('/') ? "" : absl::string_view(path), ':');
    for (const std::string& folder : folders) {
      std::filesystem::path file = directory / folder / name;
      std::error_code error;
      if (std::filesystem::is_regular_file(file, error) &&
          access(file.c_str(), X_OK) == 0) {
        return file;
      }
    }
    return std::nullopt;
  }

  void AddCommand(absl::Span<const std::string> words, int depth) {
    bool is_wrapped = false;
    for (; !words.empty(); words.remove_prefix(1)) {
      const std::optional<std::filesystem::path> file = Resolve(words.front());
      if (!file.has_value() && is_wrapped) continue;
      if (!file.has_value()) return;
      found.push_back(file->lexically_normal().string());
      const std::string name = file->filename().string();
      if (std::ranges::contains(kShellNames, name))
        return AddShell(words.subspan(1), depth);
      is_wrapped = std::ranges::contains(kWrapperPrograms, name);
      if (!is_wrapped) return;
    }
  }

  void AddShell(absl::Span<const std::string> arguments, int depth) {
    const auto* const option =
        std::ranges::find_if(arguments, IsShellsCommandOption);
    if (arguments.end() - option < 2 || depth == kShellDepthMax) return;
    for (const CommandWords& command : SplitShellText(option[1])) {
      absl::Span<const std::string> words = command;
      while (!words.empty() &&
             (words.front().contains('=') ||
              std::ranges::contains(kCommandPrefixes, words.front()))) {
        words.remove_prefix(1);
      }
      AddCommand(words, depth + 1);
    }
  }

  std::string path;
  std::filesystem::path directory;
  std::vector<std::string> found;
};

}  // namespace

std::vector<std::string> FindNamedPrograms(
    const std::vector<std::string>& command, const std::string& path,
    const std::string& directory) {
  ProgramSearch search = {path, directory};
  search.AddCommand(command, 0);
  return std::move(search.found);
}

}  // namespace cachalot::tools
