#ifndef TOOLS_CLI_CRON_CRONTAB_H_
#define TOOLS_CLI_CRON_CRONTAB_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "tools/cli/cron/crontab_variables.h"

namespace cachalot::tools {

enum class CrontabFormat : uint8_t {
  // A user's crontab whose jobs inherit the runner's environment and
  // descriptors.
  kUnstated,
  kUser,
  kSystem,  // with a column of users
};

// The syntax of crontab(5), in which the comment "# cachalot: NAME [OPTIONS]"
// names the job of the next line. What looks like a space is read as one,
// except within a command or a value.
struct Crontab {
  struct Job {
    size_t line = 0;    // from 1
    size_t column = 0;  // of what follows the schedule, from 0
    std::string name;   // empty: it has none
    std::string title;  // from a comment of Ansible or Puppet
    std::vector<std::string> options;
    std::string schedule;
    std::string user;            // of a system crontab
    std::string command;         // for the shell
    std::string input;           // what follows a "%"
    bool has_input = false;      // which may be empty
    CrontabVariables variables;  // that are set above it
  };
  struct Variable {
    size_t line = 0;
    std::string name;
    std::string value;
  };
  // What is wrong with a line, and what to write instead.
  struct Problem {
    size_t line = 0;
    std::string text;
  };

  static Crontab Parse(absl::string_view text,
                       CrontabFormat format = CrontabFormat::kUnstated);

  std::vector<Job> jobs;
  std::vector<Variable> variables;
  // The lines that cannot be honored, which are not among the jobs.
  std::vector<Problem> problems;
};

// The two sides of NAME=VALUE, without the blanks around them.
struct AssignmentText {
  absl::string_view name;
  absl::string_view value;  // with its quotes
};

// Nothing if `line` is no assignment. The result borrows `line`.
std::optional<AssignmentText> ParseAssignment(absl::string_view line);
// Whether it has neither a zero byte nor a carriage return.
bool IsPlainLine(absl::string_view line);
// Removes the first word of `text`, and the blanks after it.
absl::string_view TakeWord(absl::string_view& text);
// Whether a user could have this name.
bool IsUserName(absl::string_view word);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_CRONTAB_H_
