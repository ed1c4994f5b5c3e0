#ifndef TOOLS_CLI_HELP_H_
#define TOOLS_CLI_HELP_H_

#include <string>

#include "CLI/CLI.hpp"

namespace cachalot::tools {

// The group of commands with which the help begins.
inline constexpr char kEverydayCommands[] = "Everyday commands";

// The text of --help, in lines of at most 100 columns. Commands are listed by
// their groups, each with the first line of its description. The options of the
// default group precede those of the named groups.
std::string FormatHelp(const CLI::App& app);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_HELP_H_
