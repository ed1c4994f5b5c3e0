#ifndef ENGINE_TYPES_AWAITED_ORDER_H_
#define ENGINE_TYPES_AWAITED_ORDER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/types/address.h"
#include "engine/types/ids.h"

namespace cachalot {

// What a member with a data directory has found, and does not resolve without
// an operator (engine/birth/README.md, "Durable clusters").
struct AwaitedOrder {
  enum class Kind : uint8_t {
    kNone,
    // A founder with NodeOptions::await_init has a blank directory.
    kInit,
    // `cluster` has no leader that this member can find. The wait also ends if
    // a quorum of that cluster returns.
    kRecovery,
    // The founders have different values to restore.
    kSource,
    // `cluster` is another cluster, and neither of the two ends by itself.
    kDissolution,
    // The new cluster stays closed, because the source of its values has
    // stopped sending them. The wait also ends if the source returns.
    kEndOfRestore,
  };
  // For kRecovery: how the member knows of `cluster`.
  enum class Evidence : uint8_t { kNone, kLog, kMetadata, kPeer };

  Kind kind = Kind::kNone;
  Evidence evidence = Evidence::kNone;
  ClusterId cluster;
  // Where the peer listens that has reported `cluster`; may be none.
  Address address;
  // For kSource: the founders that have values. The names may be any bytes.
  std::vector<std::string> founders;
  // For kSource: the founder whose values are the latest. Empty if neither the
  // positions in the log nor the tokens tell.
  std::string latest;

  friend bool operator==(const AwaitedOrder&, const AwaitedOrder&) = default;
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_AWAITED_ORDER_H_
