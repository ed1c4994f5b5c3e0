#ifndef TOOLS_CLI_COMMANDS_REVOKE_CERTIFICATES_H_
#define TOOLS_CLI_COMMANDS_REVOKE_CERTIFICATES_H_

#include "tools/base/exit_codes.h"
#include "tools/cli/commands/security_commands.h"

namespace cachalot::tools {

// `cachalot cert revoke`. It refuses a name that has several valid
// certificates, and lists them, unless `serials` or `all` selects among them. A
// name that is refused or unknown does not keep the others from being revoked.
ExitCode RevokeCertificates(const CertArguments& arguments);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_COMMANDS_REVOKE_CERTIFICATES_H_
