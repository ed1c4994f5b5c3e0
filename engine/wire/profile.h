#ifndef ENGINE_WIRE_PROFILE_H_
#define ENGINE_WIRE_PROFILE_H_

#include <cstdint>
#include <string>

#include "engine/types/features.h"

namespace cachalot {

// What a member says about itself in every message. The leader chooses voters
// and enables features by it (engine/membership/README.md, R12 and R13).
struct Profile {
  // Every member sets this and `relays`, because members of 0.13.0 read them.
  bool is_announced = false;
  bool keeps_log = false;
  bool is_agent = false;
  // It is one of several named founders, or an agent that may bootstrap a
  // cluster alone.
  bool is_founder = false;
  bool is_preferred = false;          // VotePolicy::kPrefer
  bool declines = false;              // VotePolicy::kNever
  uint32_t features = kBaseFeatures;  // NodeOptions::features
  // It takes and passes on parcels (parcel.h), and answers an empty Forward.
  bool relays = false;
  bool is_in_leader_zone = false;  // NodeOptions::leader_zone
  std::string zone;                // only on streams: datagrams have no room
  // The three numbers of the release, a byte each. Zero in a message that
  // IsRoutine().
  uint32_t release = 0;
  bool has_disk_problem = false;  // DiskChecked; only on streams
  // NodeOptions::may_vanish; only on streams. In a message, `keeps_log` is then
  // false, so that whoever has not heard this field relies on no log.
  bool may_vanish = false;

  friend bool operator==(const Profile&, const Profile&) = default;
};

// The flags of a profile as one byte, and back. Unknown bits are ignored.
uint8_t FlagsOf(const Profile& profile);
Profile ToProfile(uint8_t flags, uint32_t features);

// Profile::release of this program.
uint32_t OwnRelease();
// "0.13.0"; empty if the profile does not tell.
std::string ReleaseOf(const Profile& profile);

}  // namespace cachalot

#endif  // ENGINE_WIRE_PROFILE_H_
