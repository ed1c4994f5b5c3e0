#ifndef ENGINE_TYPES_ADDRESS_H_
#define ENGINE_TYPES_ADDRESS_H_

#include <array>
#include <bit>
#include <compare>
#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "absl/strings/string_view.h"

namespace cachalot {

// Where a node listens, for datagrams and for streams alike: an IP address and
// a port. IPv4 is kept in its IPv6-mapped form (RFC 4291, 2.5.5.2). Names are
// resolved by the driver; the engine sees numbers only.
struct Address {
  std::array<uint8_t, 16> ip{};
  uint16_t port = 0;

  static Address V4(uint8_t a, uint8_t b, uint8_t c, uint8_t d, uint16_t port);
  // Reads "127.0.0.1:7946" and "[::1]:7946"; nothing if `text` is neither.
  static std::optional<Address> Parse(absl::string_view text);

  bool IsNone() const { return port == 0; }
  bool IsV4() const;
  // True of 0.0.0.0 and of [::], where nobody is reached.
  bool IsWildcard() const;
  // True of 127.0.0.0/8 and of [::1]: on each machine they mean itself.
  bool IsLoopback() const;
  std::string ToString() const;
  // Without the port: "127.0.0.1", "[::1]".
  std::string HostToString() const;

  // Two comparisons, where the arrays' own operator calls memcmp().
  constexpr bool HasIpOf(const Address& other) const {
    using Halves = std::array<uint64_t, 2>;
    const auto ours = std::bit_cast<Halves>(ip);
    const auto theirs = std::bit_cast<Halves>(other.ip);
    return ours[0] == theirs[0] && ours[1] == theirs[1];
  }

  friend constexpr bool operator==(const Address& a, const Address& b) {
    return a.port == b.port && a.HasIpOf(b);
  }
  friend constexpr std::strong_ordering operator<=>(const Address& a,
                                                    const Address& b) {
    // Equality is much cheaper than the order of the bytes.
    return a.HasIpOf(b) ? a.port <=> b.port : a.ip <=> b.ip;
  }
  friend std::ostream& operator<<(std::ostream& out, const Address& address) {
    return out << address.ToString();
  }
};

}  // namespace cachalot

#endif  // ENGINE_TYPES_ADDRESS_H_
