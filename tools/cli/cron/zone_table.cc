#include "tools/cli/cron/zone_table.h"

#include <ctime>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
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

std::string ReadZoneFile(const std::string& name) {
  return ReadSmallFile(ZoneDirectory() / name, "the time zone").value_or("");
}

absl::StatusOr<absl::TimeZone> LoadZone(const std::string& name) {
  absl::TimeZone zone;
  if (absl::LoadTimeZone(name, &zone)) return zone;
  if (absl::EqualsIgnoreCase(name, "UTC")) return absl::UTCTimeZone();
  const std::filesystem::path root = ZoneDirectory();
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator file(root, error), end;
       !error && file != end; file.increment(error)) {
    const std::string known = file->path().lexically_relative(root);
    if (absl::EqualsIgnoreCase(name, known) &&
        absl::LoadTimeZone(known, &zone)) {
      return zone;
    }
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "unknown time zone ", Escape(name),
      exists(root / "Europe/Berlin", error)
          ? ": use UTC, or a name such as Europe/Berlin"
          : absl::StrCat(": ", Escape(root.string()),
                         " lacks the time zones; install tzdata, or use UTC")));
}

// Abseil takes a TZ that it cannot load for UTC, so the C library is asked.
bool AgreesWithLocalTime(absl::TimeZone zone) {
  tzset();
  for (int week = 0; week < 53; ++week) {
    const absl::Time time = absl::Now() + absl::Hours(24 * 7 * week);
    const time_t seconds = absl::ToTimeT(time);
    tm local = {};
    localtime_r(&seconds, &local);
    if (zone.At(time).offset != local.tm_gmtoff) return false;
  }
  return true;
}

}  // namespace

bool IsLocalTimeUtc() { return AgreesWithLocalTime(absl::UTCTimeZone()); }

absl::StatusOr<std::string> FindLocalZone() {
  if (IsLocalTimeUtc()) return "UTC";
  std::error_code error;
  for (const std::string& source :
       {Environment("TZ"),
        std::filesystem::read_symlink("/etc/localtime", error).string(),
        ReadSmallFile("/etc/timezone", "the time zone").value_or("")}) {
    constexpr absl::string_view kFolder = "zoneinfo/";
    absl::string_view name =
        absl::StripPrefix(absl::StripAsciiWhitespace(source), ":");
    if (const size_t folder = name.find(kFolder); folder != name.npos)
      name.remove_prefix(folder + kFolder.size());
    absl::TimeZone zone;
    if (!absl::StartsWith(name, "/") && name != "localtime" &&
        absl::LoadTimeZone(name, &zone) && AgreesWithLocalTime(zone)) {
      return absl::StrCat(name);
    }
  }
  return absl::NotFoundError(
      "cannot find the name of this host's time zone; add --zone NAME");
}

absl::StatusOr<absl::TimeZone> ZoneTable::Find(const std::string& name) {
  absl::StatusOr<absl::TimeZone> zone = LoadZone(name);
  if (!zone.ok() || *zone == absl::UTCTimeZone()) return zone;
  const auto [known, is_new] = zones_.try_emplace(zone->name());
  if (is_new) known->second = {*zone, zone->name(), ReadZoneFile(zone->name())};
  return known->second.rules;
}

bool ZoneTable::Refresh() {
  bool has_changed = false;
  for (auto& [name, zone] : zones_) {
    std::string bytes = ReadZoneFile(name);
    // A file that is missing is about to be replaced.
    if (bytes.empty() || bytes == zone.bytes) continue;
    zone.bytes = std::move(bytes);
    // See CronSchedule::zone_name(). Abseil also remembers a failure.
    zone.loaded_as.insert(0, name.starts_with('/') ? "/." : "./");
    absl::TimeZone rules;
    if (!absl::LoadTimeZone(zone.loaded_as, &rules)) continue;
    zone.rules = rules;
    has_changed = true;
  }
  return has_changed;
}

}  // namespace cachalot::tools
