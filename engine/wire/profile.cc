#include "engine/wire/profile.h"

#include <cstddef>
#include <iterator>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/check.h"
#include "engine/base/version.h"

namespace cachalot {
namespace {

// From the lowest bit. The order is part of the wire format.
constexpr bool Profile::* kProfileFlags[] = {
    &Profile::is_announced, &Profile::keeps_log,        &Profile::is_agent,
    &Profile::is_founder,   &Profile::is_preferred,     &Profile::declines,
    &Profile::relays,       &Profile::is_in_leader_zone};

}  // namespace

uint8_t FlagsOf(const Profile& profile) {
  unsigned flags = 0;
  for (size_t bit = 0; bit < std::size(kProfileFlags); ++bit) {
    if (profile.*kProfileFlags[bit]) flags |= 1U << bit;
  }
  return static_cast<uint8_t>(flags);
}

Profile ToProfile(uint8_t flags, uint32_t features) {
  Profile profile = {.features = features};
  for (size_t bit = 0; bit < std::size(kProfileFlags); ++bit) {
    profile.*kProfileFlags[bit] = (flags & (1U << bit)) != 0;
  }
  return profile;
}

uint32_t OwnRelease() {
  uint32_t release = 0;
  for (const absl::string_view part : absl::StrSplit(kVersion, '.')) {
    uint32_t number = 0;
    CHECK(absl::SimpleAtoi(part, &number) && number < 256) << kVersion;
    release = release << 8 | number;
  }
  return release;
}

std::string ReleaseOf(const Profile& profile) {
  const uint32_t release = profile.release;
  if (release == 0) return "";
  return absl::StrCat(release >> 16, ".", release >> 8 & 255, ".",
                      release & 255);
}

}  // namespace cachalot
