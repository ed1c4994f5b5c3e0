#include "tools/cli/cron/job_command.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/checksum.h"

namespace cachalot::tools {

std::vector<std::string> JobCommand::Arguments() const {
  if (!line.has_value()) return words;
  return {line->variables.Get("SHELL", "/bin/sh"), "-c", line->command};
}

uint64_t JobCommand::Hash() const {
  if (!line.has_value()) return Checksum(absl::StrJoin(words, "\n"));
  return Checksum(absl::StrCat(line->user, "\n", line->command, "\n",
                               line->input, "\n", line->variables.hash()));
}

}  // namespace cachalot::tools
