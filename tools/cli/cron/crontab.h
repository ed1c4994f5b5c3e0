#ifndef TOOLS_CLI_CRON_CRONTAB_H_
#define TOOLS_CLI_CRON_CRONTAB_H_

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace cachalot::tools {

using Variables = std::map<std::string, std::string>;

// The syntax of a user's crontab(5), in which the comment "# cachalot: NAME
// [OPTIONS]" names the job of the next line.
struct Crontab {
  struct Job {
    size_t line = 0;   // from 1
    std::string name;  // empty: it has none
    std::vector<std::string> options;
    std::string schedule;
    std::string command;                         // for the shell
    std::string input;                           // what follows a "%"
    std::shared_ptr<const Variables> variables;  // that are set above it
  };
  // A line that cannot be honored, and what to write instead.
  struct Problem {
    size_t line = 0;
    std::string text;
  };

  static Crontab Parse(absl::string_view text);
  // `text` with a name for each job that lacks one.
  static std::string AddNames(absl::string_view text);

  // A name for each job that lacks one, after its program, by line.
  std::map<size_t, std::string> SuggestNames() const;

  std::vector<Job> jobs;
  std::vector<Problem> problems;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_CRONTAB_H_
