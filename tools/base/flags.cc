#include "tools/base/flags.h"

#include <iostream>
#include <iterator>
#include <sstream>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "engine/base/typed_duration.h"
#include "tools/base/output.h"
#include "tools/base/words.h"

namespace cachalot::tools {
namespace {

// Only the first word: after an unknown option, CLI11 takes the option's value
// for an operand, and then finds the real operand to be one too many.
std::string DescribeExtra(std::vector<std::string> words) {
  std::erase(words, "--");
  if (words.empty()) return "unexpected argument \"--\"";
  const std::string word = words[0].substr(0, words[0].find('\0'));
  if (word.size() > 1 && word[0] == '-') {
    return absl::StrCat("unknown option ", word.substr(0, word.find('=')));
  }
  return absl::StrCat("unexpected argument \"", word, "\"");
}

// In the order in which they were typed. A command leaves the words after "--"
// to its parent, whose words CLI11 would list first.
std::vector<std::string> ListExtras(const CLI::App& app) {
  std::vector<std::string> words;
  for (const CLI::App* const command : app.get_subcommands())
    absl::c_copy(command->remaining(), std::back_inserter(words));
  absl::c_copy(app.remaining(), std::back_inserter(words));
  return words;
}

// Rewords those of CLI11's messages that a user could not act on.
std::string Describe(const CLI::App& app, const CLI::ParseError& error) {
  const std::vector<std::string> outside_command = app.remaining();
  if (app.get_require_subcommand_min() > 0 && !outside_command.empty() &&
      absl::StartsWith(outside_command[0], "-")) {
    return DescribeExtra({outside_command[0]}) +
           "; write the command before its options";
  }
  const std::string text = error.what();
  const std::string name = text.substr(0, text.find(':'));
  switch (static_cast<CLI::ExitCodes>(error.get_exit_code())) {
    case CLI::ExitCodes::ExtrasError:
      return DescribeExtra(ListExtras(app));
    case CLI::ExitCodes::ExcludesError:
      return absl::StrReplaceAll(text,
                                 {{" excludes ", " cannot be used with "}});
    case CLI::ExitCodes::ConversionError:
      return absl::StrReplaceAll(text,
                                 {{"Could not convert", "invalid value"}});
    case CLI::ExitCodes::RequiredError:
      // As in `crontab -l`, where the user has not forgotten the file.
      for (const std::string& word : app.remaining(/*recurse=*/true)) {
        if (word != "--" && absl::StartsWith(word, "-"))
          return DescribeExtra({word});
      }
      if (text[0] == '-' || text.find(' ') != text.find(" is required"))
        return text;  // not an operand
      return absl::StrCat(
          "missing argument: ",
          absl::AsciiStrToLower(absl::StripSuffix(text, " is required")));
    case CLI::ExitCodes::ArgumentMismatch:
      if (absl::EndsWith(text, " missing")) return name + " needs a value";
      if (absl::StartsWithIgnoreCase(text, name + ": at most 1 ")) {
        return name + " was given more than once";
      }
      return text;
    default:
      if (!absl::StartsWith(text, name + ": Value ")) return text;
      // CLI11 2.1 writes "1 to 9", and 2.4 "[1 - 9]".
      return absl::StrReplaceAll(absl::StripSuffix(text, "]"),
                                 {{": Value ", ": "},
                                  {" not in range [", " is outside the range "},
                                  {" not in range ", " is outside the range "},
                                  {" - ", " to "}});
  }
}

}  // namespace

std::shared_ptr<CLI::App> NewApp(const std::string& description,
                                 const std::string& name) {
  return std::make_shared<CLI::App>(description, name);
}

CLI::App& AddSubcommand(CLI::App& app, const std::string& name,
                        const std::string& description) {
  return *app.add_subcommand(name, description);
}

void ParseFlags(CLI::App& app, int argc, const char* const* argv) {
  app.parse(argc, argv);
}

void ParseFlags(CLI::App& app, std::vector<std::string> words) {
  absl::c_reverse(words);  // as CLI11 wants them
  app.parse(words);
}

CLI::Option* AddDuration(CLI::App& app, const std::string& name,
                         absl::Duration& duration,
                         const std::string& description) {
  return app
      .add_option_function<std::string>(
          name,
          [name, &duration](const std::string& text) {
            const auto read = ParseTypedDuration(text);
            if (!read.has_value()) {
              throw CLI::ValidationError(
                  name, absl::StrCat("\"", text,
                                     "\" is not a duration; write a number and "
                                     "a unit, as in 30s or 1m30s"));
            }
            duration = *read;
          },
          absl::StrCat(description, " [", Words(duration), "]"))
      ->type_name("DURATION");
}

ExitCode EndParsing(const CLI::App& app, const CLI::ParseError& error,
                    absl::string_view program, absl::string_view first_word) {
  if (error.get_exit_code() != 0) {
    std::string command(program);
    for (const CLI::App* each : app.get_subcommands({})) {
      if (each->parsed() || each->get_name() == first_word)
        absl::StrAppend(&command, " ", each->get_name());
    }
    return Fail(program, absl::InvalidArgumentError(
                             absl::StrCat(Describe(app, error), "\nRun `",
                                          command, " --help` for usage.")));
  }
  std::ostringstream asked_for;
  app.exit(error, asked_for, std::cerr);
  const absl::Status written = WriteOutput(asked_for.str());
  return written.ok() ? ExitCode::kOk : Fail(program, written);
}

}  // namespace cachalot::tools
