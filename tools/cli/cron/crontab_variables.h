#ifndef TOOLS_CLI_CRON_CRONTAB_VARIABLES_H_
#define TOOLS_CLI_CRON_CRONTAB_VARIABLES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"

namespace cachalot::tools {

using Variables = std::map<std::string, std::string>;

// The variables that are set at one line of a crontab. Copies share one table
// of all assignments, so memory is linear in the size of the file.
class CrontabVariables {
 public:
  struct Assignment {
    size_t line = 0;          // zero: there is none
    absl::string_view value;  // valid as long as any copy
  };

  // Earlier copies do not see it. REQUIRES: `line` rises.
  void Set(size_t line, const std::string& name, const std::string& value);
  Assignment Find(absl::string_view name) const;
  // `otherwise` if it is not set, or empty.
  std::string Get(absl::string_view name,
                  const std::string& otherwise = "") const;
  Variables All() const;
  // Of those that can change what a command does, in any order.
  uint64_t hash() const { return hash_; }

 private:
  // By name, and then by line, the last first.
  using Table =
      std::map<std::string, std::map<size_t, std::string, std::greater<>>,
               std::less<>>;

  std::shared_ptr<Table> table_ = std::make_shared<Table>();
  size_t line_ = 0;
  uint64_t hash_ = 0;
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_CRONTAB_VARIABLES_H_
