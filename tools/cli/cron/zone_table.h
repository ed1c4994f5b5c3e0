#ifndef TOOLS_CLI_CRON_ZONE_TABLE_H_
#define TOOLS_CLI_CRON_ZONE_TABLE_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace cachalot::tools {

bool IsLocalTimeUtc();
// The name of this host's time zone. Errors: NotFound.
absl::StatusOr<std::string> FindLocalZone();

// The time zones that a process uses, and the files from which they were
// loaded.
class ZoneTable {
 public:
  // `name` may be in any letter case. Errors: InvalidArgument.
  absl::StatusOr<absl::TimeZone> Find(const std::string& name);
  // Loads the zones whose files have changed. False if there is none.
  bool Refresh();
  bool has_files() const { return !zones_.empty(); }

 private:
  struct Zone {
    absl::TimeZone rules;
    std::string loaded_as;
    std::string bytes;  // of its file
  };

  std::map<std::string, Zone> zones_;  // by the name of the file
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CRON_ZONE_TABLE_H_
