#ifndef TOOLS_CLI_RUN_ZONE_RULES_H_
#define TOOLS_CLI_RUN_ZONE_RULES_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace cachalot::tools {

// A time zone, and the file from which it was loaded. Abseil loads a zone only
// once in a process, so new rules take a new process.
class ZoneRules {
 public:
  // `name` may be in any letter case. Errors: InvalidArgument.
  static absl::StatusOr<ZoneRules> Load(const std::string& name);

  const absl::TimeZone& zone() const { return zone_; }
  // Whether the file has other rules now.
  bool HaveChanged() const;

 private:
  explicit ZoneRules(absl::TimeZone zone);

  absl::TimeZone zone_;
  std::string bytes_;  // empty: the zone has no file
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_RUN_ZONE_RULES_H_
