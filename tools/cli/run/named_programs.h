#ifndef TOOLS_CLI_RUN_NAMED_PROGRAMS_H_
#define TOOLS_CLI_RUN_NAMED_PROGRAMS_H_

#include <string>
#include <vector>

namespace cachalot::tools {

// The files of the programs that `command` starts, as far as its words show
// that: its own program, the one behind a wrapper such as `env` or `timeout`,
// and each in the text of a shell's -c. It reads no script and expands nothing.
//
// `path` is the command's PATH, and `directory` its working directory.
std::vector<std::string> FindNamedPrograms(
    const std::vector<std::string>& command, const std::string& path,
    const std::string& directory);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_NAMED_PROGRAMS_H_
