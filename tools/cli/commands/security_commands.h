#ifndef TOOLS_CLI_COMMANDS_SECURITY_COMMANDS_H_
#define TOOLS_CLI_COMMANDS_SECURITY_COMMANDS_H_

#include <string>
#include <vector>

#include "io/local/access_rules.h"
#include "tools/base/exit_codes.h"

namespace cachalot::tools {

// The commands that work on the files of tools/docs/security.md, without an
// agent.

struct KeyArguments {
  std::string what = "generate";  // or add, use, remove, list
  std::string id;
  std::string file;  // empty: generate prints the key
};
ExitCode EditKeys(const KeyArguments& arguments);

struct CertArguments {
  std::string what;  // ca, node, client, revoke
  std::vector<std::string> names;
  std::vector<std::string> hosts;  // --san
  std::string directory = ".";
  int days = 0;                      // 0: ten years for an authority, else one
  std::vector<std::string> serials;  // revoke: only these, as typed
  bool all = false;                  // revoke: every certificate of each name
};
ExitCode MakeCertificates(const CertArguments& arguments);

struct AccessArguments {
  std::string what;  // "check"
  std::string file;
  std::string who;  // empty: only the file is checked
  std::string right;
  std::string keys = "*";
};
// kRefused if the rules deny it.
ExitCode CheckAccess(const AccessArguments& arguments);
// Prints AccessRules::Warnings() on standard error.
void WarnAboutRules(const std::string& file, const AccessRules& rules);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_SECURITY_COMMANDS_H_
