#include "tools/base/flags.h"

#include <iostream>
#include <sstream>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "io/os/typed_text.h"
#include "tools/base/output.h"
#include "tools/base/words.h"

namespace cachalot::tools {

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
                    absl::string_view program) {
  if (error.get_exit_code() != 0) {
    std::string command(program);
    for (const CLI::App* chosen : app.get_subcommands()) {
      absl::StrAppend(&command, " ", chosen->get_name());
    }
    return Fail(program,
                absl::InvalidArgumentError(absl::StrCat(
                    error.what(), "\nRun `", command, " --help` for usage.")));
  }
  std::ostringstream asked_for;
  app.exit(error, asked_for, std::cerr);
  const absl::Status written = WriteOutput(asked_for.str());
  return written.ok() ? ExitCode::kOk : Fail(program, written);
}

}  // namespace cachalot::tools
