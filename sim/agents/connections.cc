#include "sim/agents/connections.h"

#include <algorithm>
#include <utility>

namespace cachalot::sim {

namespace {

// Until an agent's keep-alives find that the peer has gone.
constexpr absl::Duration kKeepAliveTimeout = absl::Seconds(8);

}  // namespace

ConnectionId Connections::Open(RealInstant now, const Ends& ends) {
  connections_.push_back({.ends = ends});
  const ConnectionId id(connections_.size());
  Plan(now, id, Side::kAgent, Opened{});
  return id;
}

void Connections::Plan(RealInstant from, ConnectionId id, Side to,
                       Arrival what) {
  chance_.BeginItem();
  End& end = At(id).at(to);
  end.last = std::max(end.last, from + chance_.Draw(latency_));
  agenda_.Add(end.last, {id, to, std::move(what)});
}

void Connections::Send(RealInstant now, ConnectionId id, Side to,
                       Arrival what) {
  if (!At(id).at(to).is_cut_off) Plan(now, id, to, std::move(what));
}

void Connections::CutOff(RealInstant now, ConnectionId id, Side side,
                         bool is_told) {
  if (std::exchange(At(id).at(side).is_cut_off, true)) return;
  if (is_told) {
    Plan(now, id, side, Closed{});
  } else if (side == Side::kAgent) {
    Plan(now + kKeepAliveTimeout, id, side, Closed{});
  }
}

void Connections::Close(RealInstant now, ConnectionId id, Side side) {
  At(id).at(side).is_open = false;
  CutOff(now, id, side == Side::kAgent ? Side::kClient : Side::kAgent,
         /*is_told=*/true);
}

void Connections::Inflict(RealInstant now, ConnectionId id, Side to,
                          Mishap mishap) {
  Connection& connection = At(id);
  if (connection.ends.is_direct) mishap = Mishap::kStall;
  if (mishap == Mishap::kStall || mishap == Mishap::kClientSeesClose) {
    chance_.BeginItem();
    End& end = connection.at(mishap == Mishap::kStall ? to : Side::kAgent);
    // The minimal choice is the longest, which the explorer needs.
    end.last = std::max(
        end.last,
        now + kStallMax - chance_.Between(absl::ZeroDuration(), kStallMax));
  }
  if (mishap == Mishap::kStall) return;
  CutOff(now, id, Side::kClient,
         mishap == Mishap::kBreak || mishap == Mishap::kClientSeesClose);
  if (mishap == Mishap::kProxyHangs) connection.agent.is_cut_off = true;
  if (mishap == Mishap::kClientSeesClose) return;
  CutOff(now, id, Side::kAgent, mishap != Mishap::kSilence);
}

bool Connections::NoteDeath(RealInstant now, ApplicationId application) {
  bool is_proven = false;
  for (uint64_t number = 1; number <= connections_.size(); ++number) {
    const ConnectionId id(number);
    const Ends& ends = At(id).ends;
    if (ends.application != application) continue;
    Close(now, id, Side::kClient);
    if (!ends.is_direct) continue;
    Plan(now, id, Side::kAgent, Died{});
    is_proven = true;
  }
  return is_proven;
}

void Connections::NoteAgentStopped(RealInstant now, HostId host,
                                   bool is_noticed) {
  for (uint64_t number = 1; number <= connections_.size(); ++number) {
    const ConnectionId id(number);
    Connection& connection = At(id);
    if (connection.ends.host != host ||
        !std::exchange(connection.has_agent, false)) {
      continue;
    }
    connection.agent.is_open = false;
    CutOff(now, id, Side::kClient, is_noticed || connection.ends.is_direct);
  }
}

bool Connections::IsIntact(ConnectionId id) const {
  const Connection& connection = At(id);
  return connection.client.is_open && connection.agent.is_open &&
         !connection.client.is_cut_off && !connection.agent.is_cut_off;
}

std::optional<Connections::Delivery> Connections::TakeNext() {
  Delivery delivery = agenda_.TakeNext();
  Connection& connection = At(delivery.connection);
  if (std::holds_alternative<Died>(delivery.what)) {
    if (!connection.has_agent) return std::nullopt;
    return delivery;
  }
  End& end = connection.at(delivery.to);
  if (!end.is_open) return std::nullopt;
  end.is_open = !std::holds_alternative<Closed>(delivery.what);
  return delivery;
}

}  // namespace cachalot::sim
