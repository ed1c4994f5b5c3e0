#ifndef ENGINE_TYPES_FEATURES_H_
#define ENGINE_TYPES_FEATURES_H_

#include <cstdint>

namespace cachalot {

// The bits of NodeOptions::features (engine/membership/README.md, R13).
// An Acquire may name its client, and follows the rules of "Fair claims" in
// engine/locks/README.md.
inline constexpr uint32_t kFeatureFairClaims = 1;
// An Acquire may be Portable.
inline constexpr uint32_t kFeaturePortableGrants = 2;
// Tokens are dense (engine/locks/token_counter.h), and the log may have
// RestoreValues and OpenSession::ends_quarantine.
inline constexpr uint32_t kFeatureRecovery = 4;
// The log may have Acquire::keeps_place, Release::needs_custody and attempt,
// SetValue::number, Withdraw::former_session and Revoke::ends_within. A member
// with this feature bounds its promises as Revoke::ends_within requires.
inline constexpr uint32_t kFeatureCustody = 8;
// The log may have RestoreValues::needs_quarantine.
inline constexpr uint32_t kFeatureSalvage = 16;
// The log may have SetValue::is_per_holder and Portable::former_holder.
inline constexpr uint32_t kFeatureSharedGrants = 32;
// The log may have Renew::shared, and a snapshot shared leases.
inline constexpr uint32_t kFeatureSharedLeases = 64;
// The log may have Acquire::is_resizable, and a snapshot the holders of a
// semaphore that state different sizes.
inline constexpr uint32_t kFeatureResizing = 128;
// The log may have SetValue::keeps_staying.
inline constexpr uint32_t kFeatureLastingValues = 256;

// Every member has these, and a cluster serves no request without them. A
// stored log may lack them until its first leader enables them.
inline constexpr uint32_t kBaseFeatures =
    kFeatureFairClaims | kFeaturePortableGrants | kFeatureRecovery |
    kFeatureCustody | kFeatureSalvage | kFeatureSharedGrants |
    kFeatureSharedLeases;
// Those of this release. A new bit is added here.
inline constexpr uint32_t kAllFeatures =
    kBaseFeatures | kFeatureResizing | kFeatureLastingValues;

// No release has this bit, and it changes no entry. Tests and simulations give
// it to the members of a pretended next release.
inline constexpr uint32_t kFeatureSpare = uint32_t{1} << 31;
inline constexpr uint32_t kNextFeatures = kAllFeatures | kFeatureSpare;

constexpr bool HasBaseFeatures(uint32_t features) {
  return (features & kBaseFeatures) == kBaseFeatures;
}

// While this key has a value, no upgrade is finalized automatically.
inline constexpr char kUpgradeHoldKey[] = "cachalot upgrade hold";

}  // namespace cachalot

#endif  // ENGINE_TYPES_FEATURES_H_
