#include "tools/dev/benchmark/peer_version.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "tools/base/child_process.h"

namespace cachalot::tools {
namespace {

bool IsVersion(absl::string_view word) {
  return absl::StrContains(word, '.') &&
         absl::ascii_isdigit(static_cast<unsigned char>(word.front())) &&
         absl::c_all_of(word, [](unsigned char letter) {
           return letter == '.' || absl::ascii_isdigit(letter);
         });
}

}  // namespace

absl::StatusOr<std::string> AskVersion(
    const std::vector<std::string>& command) {
  std::vector<std::string> arguments = {"/usr/bin/env"};
  arguments.append_range(command);
  const absl::StatusOr<CommandResult> result =
      RunCommand(std::move(arguments), absl::Now() + absl::Minutes(1));
  if (!result.ok()) return result.status();
  for (const absl::string_view word :
       absl::StrSplit(result->output, absl::ByAnyChar(" =-,\n"))) {
    if (result->exit_status.ok() && IsVersion(word)) return absl::StrCat(word);
  }
  return absl::NotFoundError(
      absl::StrCat("cannot find the peer's version; install the packages that "
                   "tools/dev/benchmark/README.md names\n",
                   result->output));
}

}  // namespace cachalot::tools
