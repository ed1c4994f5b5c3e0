#ifndef TOOLS_CLI_CRON_ACCOUNT_H_
#define TOOLS_CLI_CRON_ACCOUNT_H_

#include <sys/types.h>

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace cachalot::tools {

// A user of this host.
struct Account {
  // With an empty name, that of this process. It can block. Errors: NotFound.
  static absl::StatusOr<Account> Find(const std::string& name);

  // This process takes the user and its groups, for good. Errors: those of
  // SystemError().
  absl::Status Become() const;

  std::string name;
  uid_t uid = 0;
  gid_t gid = 0;
  std::string home;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_ACCOUNT_H_
