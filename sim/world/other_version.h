#ifndef SIM_WORLD_OTHER_VERSION_H_
#define SIM_WORLD_OTHER_VERSION_H_

#include <string>

#include "absl/strings/string_view.h"

namespace cachalot::sim {

// The same message, as a build with the next protocol version would send it. In
// a cluster of mixed versions each side drops the messages of the other.
// REQUIRES: `bytes` are a parcel, or were encoded by engine/wire/codec.h.
std::string AsOtherVersion(std::string bytes);

// The same message without the fields that an older release neither writes nor
// reads: 0.9.1 if it `has_profiles`, else 0.9.0. A parcel becomes noise.
std::string AsOldRelease(const std::string& bytes, bool has_profiles);

// The same message without the fields that release 0.10.0 does not know.
std::string AsRelease0100(const std::string& bytes);

}  // namespace cachalot::sim

#endif  // SIM_WORLD_OTHER_VERSION_H_
