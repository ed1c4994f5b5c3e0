#ifndef SIM_EXPLORE_DURABLE_NETWORK_H_
#define SIM_EXPLORE_DURABLE_NETWORK_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "sim/explore/machine.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// A set of machines.
using Hosts = absl::btree_set<HostId>;

// The packets in flight between the machines of a DurableWorld. A packet needs
// at least a millisecond. If a frame is lost, its sender learns that the stream
// has broken, and its further frames are lost until then.
class DurableNetwork {
 public:
  // A packet, or the notification of `to` that its stream to `from` has broken.
  struct Arrival {
    RealInstant due;
    HostId from;
    HostId to;
    PacketPointer packet;     // null for a notification
    bool is_refused = false;  // no process listens at `from`
  };

  void Send(RealInstant now, const PacketPointer& packet);
  // In the order of sending.
  const std::vector<Arrival>& arrivals() const { return arrivals_; }
  Arrival Take(size_t position);

  void Listen(HostId host) { listening_.insert(host); }
  // The process of `host` has ended. What it has sent still arrives.
  void Close(RealInstant now, HostId host);
  // Separates `side` from all other machines, in place of the last partition.
  void Cut(Hosts side) { side_ = std::move(side); }

 private:
  using Link = std::pair<HostId, HostId>;  // sender and receiver

  void Break(RealInstant due, Link link, bool is_refused);

  std::vector<Arrival> arrivals_;
  Hosts listening_;
  Hosts side_;
  absl::btree_set<Link> open_;
  absl::btree_set<Link> broken_;  // whose senders do not know it yet
};

}  // namespace cachalot::sim

#endif  // SIM_EXPLORE_DURABLE_NETWORK_H_
