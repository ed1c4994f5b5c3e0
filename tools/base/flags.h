#ifndef TOOLS_BASE_FLAGS_H_
#define TOOLS_BASE_FLAGS_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "tools/base/exit_codes.h"

namespace cachalot::tools {

// CLI11 is all in headers. With these functions, its parser and its formatters
// are compiled once instead of in each program.
std::shared_ptr<CLI::App> NewApp(const std::string& description = "",
                                 const std::string& name = "");
CLI::App& AddSubcommand(CLI::App& app, const std::string& name,
                        const std::string& description);
// These throw CLI::ParseError. `words` lack the program's name.
void ParseFlags(CLI::App& app, int argc, const char* const* argv);
void ParseFlags(CLI::App& app, std::vector<std::string> words);

// Adds a flag with a value, which its help calls `type`.
template <typename Value>
CLI::Option* AddOption(CLI::App& command, const std::string& flag,
                       const std::string& type, Value& value,
                       const std::string& description) {
  return command.add_option(flag, value, description)->type_name(type);
}

// Adds an argument that is known by its position.
template <typename Value>
CLI::Option* AddOperand(CLI::App& command, const std::string& name,
                        Value& value, const std::string& description) {
  return AddOption(command, name, "", value, description);
}

// Adds a flag that reads "30s" or "1m30s". Its help ends with the default,
// which `duration` has at the time of the call.
CLI::Option* AddDuration(CLI::App& app, const std::string& name,
                         absl::Duration& duration,
                         const std::string& description);

// Adds a flag that reads one of a few words. The manual page and the completion
// find them in its option_text(), separated by "|".
template <typename Value>
CLI::Option& AddChoice(CLI::App& command, const std::string& flag, Value& value,
                       std::vector<std::pair<std::string, Value>> choices,
                       const std::string& description) {
  const std::string words =
      absl::StrJoin(choices, "|", [](std::string* out, const auto& choice) {
        absl::StrAppend(out, choice.first);
      });
  return *command
              .add_option_function<std::string>(
                  flag,
                  [&value, flag,
                   choices = std::move(choices)](const std::string& text) {
                    for (const auto& [word, meaning] : choices) {
                      if (!absl::EqualsIgnoreCase(
                              word, absl::StripAsciiWhitespace(text))) {
                        continue;
                      }
                      value = meaning;
                      return;
                    }
                    const auto word = [](std::string* out, const auto& choice) {
                      absl::StrAppend(out, choice.first);
                    };
                    throw CLI::ValidationError(
                        flag, absl::StrCat("\"", text, "\" is not one of ",
                                           absl::StrJoin(choices, ", ", word)));
                  },
                  description)
              ->type_name("WORD")
              ->option_text(words);
}

// What a program does when parsing has ended early: writes the help or the
// version that was asked for to standard output, or what is wrong with the
// command line to standard error. How the program ends: kOk, kInvalid, or
// kOutput if not all was written. An error points to the help of the command
// that was parsed, or else of the one that `first_word` names.
ExitCode EndParsing(const CLI::App& app, const CLI::ParseError& error,
                    absl::string_view program,
                    absl::string_view first_word = "");

}  // namespace cachalot::tools

#endif  // TOOLS_BASE_FLAGS_H_
