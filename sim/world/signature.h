#ifndef SIM_WORLD_SIGNATURE_H_
#define SIM_WORLD_SIGNATURE_H_

// The simulated signature of a parcel (engine/README.md, D7). It names the
// machine of the first sender. As with a real signature, damage makes it
// invalid, and never makes it another machine's.

#include <optional>
#include <string>

#include "engine/wire/parcel.h"
#include "sim/world/host.h"

namespace cachalot::sim {

// Changes only a parcel that has no signature yet.
std::string Signed(HostId signer, std::string frame);

// Nothing if the signature is invalid.
std::optional<HostId> SignerOf(const Parcel& parcel);

}  // namespace cachalot::sim

#endif  // SIM_WORLD_SIGNATURE_H_
