#ifndef TOOLS_AGENT_CONFIG_FILE_H_
#define TOOLS_AGENT_CONFIG_FILE_H_

#include <map>
#include <string>
#include <vector>

#include "CLI/CLI.hpp"

namespace cachalot::tools {

// The options of a command, from the environment and a TOML file:
// CACHALOT_SESSION_TTL=30s and `session-ttl = "30s"` are `--session-ttl 30s`.
// The command line counts before the environment, and that before the file.
class ConfigFile {
 public:
  // Adds `--config`, `--print-config` and `--check-config`. To be called before
  // the options that may be in the file are added: CLI11 takes them in this
  // order. The command and this outlive the parsing.
  void AddTo(CLI::App& command);

  // Whether to print what holds, and not to run.
  bool is_to_be_printed() const { return is_to_be_printed_; }
  bool is_to_be_checked() const { return is_to_be_checked_; }
  // What holds, as such a file: each option that was given, and where; then the
  // defaults of the others, as comments.
  std::string Print(const CLI::App& command) const;
  // The same by name, without origins; with "config" if a file was read.
  std::map<std::string, std::vector<std::string>> Given(
      const CLI::App& command) const;
  // "FILE:LINE" or "$VARIABLE", of those that are not from the command line.
  std::map<std::string, std::string> Origins() const;
  // Throws CLI::ValidationError if both have a text, and one is not from the
  // command line: it says where each was given.
  void RequireApart(const CLI::App& command, const std::string& one,
                    const std::string& other) const;

 private:
  // Both throw CLI::ValidationError, which names the variable, or the file and
  // the line.
  void ApplyEnvironment(CLI::App& command);
  void ApplyFile(CLI::App& command, const std::string& path);
  std::string OriginOf(const CLI::Option& option) const;
  // Unless it was given before.
  void Take(CLI::Option& option, const std::vector<std::string>& texts,
            std::string origin);

  std::map<const CLI::Option*, std::string> origins_;  // "FILE:LINE", "$NAME"
  bool is_to_be_printed_ = false;
  bool is_to_be_checked_ = false;
  std::string path_;  // empty if no file was read
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_CONFIG_FILE_H_
