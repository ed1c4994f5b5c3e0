#ifndef TOOLS_CLI_CRON_JOB_COMMAND_H_
#define TOOLS_CLI_CRON_JOB_COMMAND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "tools/cli/cron/crontab.h"
#include "tools/cli/run/watchdog.h"

namespace cachalot::tools {

// What a run of a job executes, and how it is supervised.
struct JobCommand {
  // The program and its arguments.
  std::vector<std::string> Arguments() const;
  // For JobOptions::command. It is the same in every release.
  uint64_t Hash() const;
  // The job gets neither the environment nor the descriptors of its runner.
  bool is_isolated() const { return format != CrontabFormat::kUnstated; }

  // A job has either these words, or a line of a crontab.
  std::vector<std::string> words;
  std::optional<Crontab::Job> line;
  CrontabFormat format = CrontabFormat::kUnstated;

  OnLost on_lost = OnLost::kTerminate;
  Leftovers leftovers = Leftovers::kEnd;
  absl::Duration grace;
  bool labels_output = false;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_JOB_COMMAND_H_
