#include "io/discovery/local_network.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

#include <functional>
#include <iterator>
#include <memory>

#include "absl/algorithm/container.h"
#include "io/discovery/host_port.h"
#include "io/os/socket.h"

namespace cachalot {
namespace {

// Addresses of documentation (RFC 5737, RFC 3849): nobody has them, so the way
// to them is the default route.
Address FarAway(bool is_v4) {
  if (is_v4) return Address::V4(203, 0, 113, 1, 9);
  return Address{
      .ip = {0x20, 0x01, 0x0d, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1},
      .port = 9};
}

bool IsV4LinkLocal(const Address& address) {
  return address.IsV4() && address.ip[12] == 169 && address.ip[13] == 254;
}

bool IsUseful(const Address& address) {
  return address != Address() && !address.IsLoopback() &&
         !address.IsWildcard() && CheckUnicast(address).ok();
}

std::vector<Address> InterfaceAddresses() {
  ifaddrs* raw = nullptr;
  if (getifaddrs(&raw) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> list(raw, freeifaddrs);
  std::vector<Address> addresses;
  for (const ifaddrs* item = raw; item != nullptr; item = item->ifa_next) {
    if (item->ifa_addr == nullptr || (item->ifa_flags & IFF_UP) == 0) continue;
    const int family = item->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    SocketAddress name;
    name.length =
        family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    memcpy(&name.storage, item->ifa_addr, name.length);
    Address address = FromSocketAddress(name);
    address.port = 0;
    addresses.push_back(address);
  }
  return addresses;
}

bool CanBind(const Address& address) {
  const int family = FamilyOf(address);
  const FileDescriptor fd(socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const SocketAddress name =
      ToSocketAddress(Address{.ip = address.ip, .port = 0}, family);
  return fd.is_open() && bind(fd.get(), name.get(), name.length) == 0;
}

class KernelNetwork : public LocalNetwork {
 public:
  // Not only what the interfaces have: a route can make whole networks local.
  bool IsLocal(const Address& address) const override {
    if (!CanBind(address)) return false;
    // Where addresses move between machines, every one can be bound
    // (net.ipv4.ip_nonlocal_bind, ip(7)), and that says nothing.
    if (!CanBind(FarAway(address.IsV4()))) return true;
    return address.IsLoopback() || address.IsWildcard() ||
           absl::c_linear_search(InterfaceAddresses(),
                                 Address{.ip = address.ip});
  }

  Address SourceTowards(const Address& peer) const override {
    const int family = FamilyOf(peer);
    const FileDescriptor fd(socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const SocketAddress name = ToSocketAddress(peer, family);
    if (!fd.is_open() || connect(fd.get(), name.get(), name.length) != 0) {
      return Address();
    }
    Address source = LocalAddress(fd.get());
    source.port = 0;
    return source;
  }

  std::vector<Address> Addresses() const override {
    std::vector<Address> found = {SourceTowards(FarAway(/*is_v4=*/true)),
                                  SourceTowards(FarAway(/*is_v4=*/false))};
    absl::c_copy(InterfaceAddresses(), std::back_inserter(found));
    std::vector<Address> addresses;
    for (const Address& address : found) {
      const bool is_new = !absl::c_linear_search(addresses, address);
      if (is_new && IsUseful(address)) addresses.push_back(address);
    }
    absl::c_stable_partition(addresses, std::mem_fn(&Address::IsV4));
    // What a machine gave itself because nobody else did.
    absl::c_stable_partition(addresses, std::not_fn(IsV4LinkLocal));
    return addresses;
  }
};

}  // namespace

const LocalNetwork& SystemNetwork() {
  // Never destroyed, because a member may run while its process exits.
  static const auto* const network = new KernelNetwork();
  return *network;
}

}  // namespace cachalot
