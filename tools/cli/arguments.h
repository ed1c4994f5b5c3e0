#ifndef TOOLS_CLI_ARGUMENTS_H_
#define TOOLS_CLI_ARGUMENTS_H_

#include <string>
#include <vector>

#include "CLI/CLI.hpp"

namespace cachalot::tools {

// Makes the options of all commands of `app` read what people type, by the name
// of their type: N, PORT and PPM are decimal, a list has commas, a path may
// begin with "~/", and a SIZE may have a fraction. Values from the environment
// and from a file pass through the same rules.
void NormalizeValues(CLI::App& app);

// Parses `words`, which lack the program's name. Unlike CLI11 alone, it reads
// "--name=" as an empty value, leaves "[a,b]" as it is, knows the commands
// `help` and `version`, and refuses a line from which an unset shell variable
// has evidently removed a word. Throws CLI::ParseError.
void ParseArguments(CLI::App& app, std::vector<std::string> words);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_ARGUMENTS_H_
