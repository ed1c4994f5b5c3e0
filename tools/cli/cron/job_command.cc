#include "tools/cli/cron/job_command.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/checksum.h"
#include "tools/cli/cron/account.h"

namespace cachalot::tools {
namespace {

// It is looked up once, because that can block. Empty if the user has no name.
const std::string& OwnUser() {
  static const auto* const name =
      new std::string(Account::Find("").value_or(Account()).name);
  return *name;
}

}  // namespace

std::vector<std::string> JobCommand::Arguments() const {
  if (!line.has_value()) return words;
  return {line->variables.Get("SHELL", "/bin/sh"), "-c", line->command};
}

uint64_t JobCommand::Hash() const {
  if (!line.has_value())
    return Checksum(absl::StrCat(OwnUser(), "\n", absl::StrJoin(words, "\n")));
  const std::string& user = line->user.empty() ? OwnUser() : line->user;
  return Checksum(absl::StrCat(user, "\n", line->command, "\n", line->input,
                               "\n", line->variables.hash()));
}

}  // namespace cachalot::tools
