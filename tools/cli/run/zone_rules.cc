#include "tools/cli/run/zone_rules.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/os/escape.h"
#include "io/os/file_bytes.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {
namespace {

// As tzset(3) and Abseil have it.
std::filesystem::path ZoneDirectory() {
  const std::string chosen = Environment("TZDIR");
  return chosen.empty() ? "/usr/share/zoneinfo" : chosen;
}

std::string ReadZoneFile(const absl::TimeZone& zone) {
  if (zone == absl::UTCTimeZone()) return "";
  return ReadSmallFile(ZoneDirectory() / zone.name(), "the time zone")
      .value_or("");
}

}  // namespace

ZoneRules::ZoneRules(absl::TimeZone zone)
    : zone_(zone), bytes_(ReadZoneFile(zone)) {}

absl::StatusOr<ZoneRules> ZoneRules::Load(const std::string& name) {
  absl::TimeZone zone;
  if (absl::LoadTimeZone(name, &zone)) return ZoneRules(zone);
  if (absl::EqualsIgnoreCase(name, "UTC"))
    return ZoneRules(absl::UTCTimeZone());
  const std::filesystem::path root = ZoneDirectory();
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator file(root, error), end;
       !error && file != end; file.increment(error)) {
    const std::string known = file->path().lexically_relative(root);
    if (absl::EqualsIgnoreCase(name, known) &&
        absl::LoadTimeZone(known, &zone)) {
      return ZoneRules(zone);
    }
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "unknown time zone ", Escape(name),
      exists(root / "Europe/Berlin", error)
          ? ": use UTC, or a name such as Europe/Berlin"
          : absl::StrCat(": ", Escape(root.string()),
                         " lacks the time zones; install tzdata, or use UTC")));
}

// A file that is missing is about to be replaced, or no use to a new process.
bool ZoneRules::HaveChanged() const {
  const std::string bytes = ReadZoneFile(zone_);
  return !bytes.empty() && bytes != bytes_;
}

}  // namespace cachalot::tools
