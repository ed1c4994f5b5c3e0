#include "engine/agent/stake.h"

#include <utility>

namespace cachalot {

ConnectionStake FindConnectionStake(const AgentCore& core, ConnectionId id) {
  using enum ConnectionStake;
  const ClientConnection& client = *core.clients.Find(id);
  if (client.pins > client.waits.size() || !client.bound.empty() ||
      core.board.IsWatching(id)) {
    return kVital;
  }
  if (client.named > 0 && core.board.IsListening(id)) return kRenewal;
  return client.is_in_use() ? kWait : kNothing;
}

// Neither programs that say nothing nor waiters can shut a holder out.
ConnectionId FindLeastStake(const AgentCore& core, bool is_remote,
                            absl::FunctionRef<bool(ConnectionId)> is_busy) {
  using enum ConnectionStake;
  ConnectionId chosen;
  std::pair lowest = {kVital, FastInstant()};
  for (const auto& [id, client] : core.clients.all()) {
    if (!client.is_open || id == kEmbedder ||
        client.identity.is_remote() != is_remote)
      continue;
    const ConnectionStake stake = FindConnectionStake(core, id);
    // Of waiters, the latest has the least to lose.
    const std::pair rank = {stake,
                            stake == kWait ? FastInstant() : client.heard_at};
    if (stake == kVital || rank > lowest || is_busy(id)) continue;
    lowest = rank;
    chosen = id;
  }
  return chosen;
}

}  // namespace cachalot
