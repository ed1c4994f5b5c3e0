#ifndef ENGINE_TYPES_SHARED_LEASE_H_
#define ENGINE_TYPES_SHARED_LEASE_H_

// The shared lease of a holder: one renewal for any number of its portable
// grants (engine/locks/README.md, "Shared leases").

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/types/ids.h"

namespace cachalot {

// A shared lease belongs to a portable grant, its anchor, whose key is this, a
// word of the holder's choice, a space and the scope: a prefix of the keys of
// all attached grants.
inline constexpr absl::string_view kAnchorPrefix = "cachalot lease ";

// Nothing if `key` is not that of an anchor.
inline std::optional<absl::string_view> ScopeOfAnchor(absl::string_view key) {
  if (key.substr(0, kAnchorPrefix.size()) != kAnchorPrefix) return std::nullopt;
  const size_t space = key.find(' ', kAnchorPrefix.size());
  if (space == absl::string_view::npos) return std::nullopt;
  return key.substr(space + 1);
}
inline bool IsAnchor(absl::string_view key) {
  return ScopeOfAnchor(key).has_value();
}

// In the lock table a shared lease is a session that no node has.
inline constexpr uint64_t kSharedLeaseMark = 0x6c65617365000000;
inline SessionId SharedLeaseOf(FencingToken anchor) {
  return {.node = {kSharedLeaseMark, anchor.number()}, .number = 1};
}
inline FencingToken AnchorOf(const SessionId& lease) {
  return FencingToken(lease.node.low);
}
inline bool IsSharedLease(const SessionId& id) {
  return id.node.high == kSharedLeaseMark;
}

// Goes with the renewal of an anchor, and renews the attached grants too.
struct SharedRenewal {
  static constexpr size_t kAttachMax = 512;
  static constexpr size_t kDetachMax = 1024;
  static constexpr uint64_t kNumberMax = (uint64_t{1} << 48) - 1;

  // Rises with each renewal of the holder. A lower one has no effect.
  uint64_t number = 0;
  std::vector<FencingToken> attach;
  // The holder no longer counts on the shared lease for these. Applied first.
  std::vector<FencingToken> detach;
  // The holder has more to detach, so nothing is attached or renewed yet.
  bool is_partial = false;

  friend bool operator==(const SharedRenewal&, const SharedRenewal&) = default;
};

// The result of a SharedRenewal.
struct SharedReport {
  static constexpr size_t kMissingMax = 2 * SharedRenewal::kAttachMax;

  struct Missing {
    FencingToken token;
    std::string revoke_reason;  // if it is revoked, and has not ended

    friend bool operator==(const Missing&, const Missing&) = default;
  };

  // Each grant that the holder has attached and not detached is renewed, or is
  // in `missing`. If this is false, only the detachments have taken effect.
  bool is_renewed = false;
  std::vector<Missing> missing;
  uint32_t size = 0;  // how many grants the table keeps for the lease

  friend bool operator==(const SharedReport&, const SharedReport&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_SHARED_LEASE_H_
