#include "sim/explore/durable_network.h"

#include "absl/time/time.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kLatency = absl::Milliseconds(1);
// How long a sender needs to notice that it cannot open a stream. A driver
// also pauses between its attempts.
constexpr absl::Duration kConnectTime = absl::Milliseconds(100);

}  // namespace

void DurableNetwork::Send(RealInstant now, const PacketPointer& packet) {
  const Link link(packet->from, packet->to);
  if (packet->is_frame && broken_.contains(link)) return;
  const bool is_cut = side_.contains(link.first) != side_.contains(link.second);
  if (is_cut || !listening_.contains(packet->to)) {
    if (packet->is_frame) Break(now + kConnectTime, link, !is_cut);
    return;
  }
  if (packet->is_frame) open_.insert(link);
  arrivals_.push_back({now + kLatency, packet->from, packet->to, packet});
}

DurableNetwork::Arrival DurableNetwork::Take(size_t position) {
  Arrival arrival = std::move(arrivals_[position]);
  arrivals_.erase(arrivals_.begin() + static_cast<ptrdiff_t>(position));
  if (arrival.packet == nullptr) broken_.erase({arrival.to, arrival.from});
  // A process may have started there meanwhile.
  if (listening_.contains(arrival.from)) arrival.is_refused = false;
  return arrival;
}

void DurableNetwork::Close(RealInstant now, HostId host) {
  listening_.erase(host);
  std::erase_if(arrivals_, [host](const Arrival& it) { return it.to == host; });
  const auto is_own = [host](const Link& link) { return link.first == host; };
  absl::erase_if(open_, is_own);
  absl::erase_if(broken_, is_own);
  for (const HostId peer : listening_) {
    if (open_.contains({peer, host})) {
      Break(now + kLatency, {peer, host}, /*is_refused=*/false);
    }
  }
}

void DurableNetwork::Break(RealInstant due, Link link, bool is_refused) {
  open_.erase(link);
  broken_.insert(link);
  arrivals_.push_back({due, link.second, link.first, nullptr, is_refused});
}

}  // namespace cachalot::sim
