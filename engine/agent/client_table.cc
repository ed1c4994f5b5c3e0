#include "engine/agent/client_table.h"

#include "engine/base/check.h"

namespace cachalot {

ClientConnection& ClientTable::Add(ConnectionId id,
                                   const ClientIdentity& identity,
                                   SharedBytes description) {
  const auto [added, is_new] = clients_.try_emplace(
      id, ClientConnection{.id = id,
                           .identity = identity,
                           .description = std::move(description),
                           .is_direct = !identity.is_remote()});
  CHECK(is_new) << "connection " << id << " was opened twice";
  return added->second;
}

ClientConnection* ClientTable::Find(ConnectionId id) {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : &found->second;
}

const ClientConnection* ClientTable::Find(ConnectionId id) const {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : &found->second;
}

void ClientTable::Settle(ClientConnection& client, Shares& shares,
                         AgentOutbox& outbox) {
  if (client.identity.is_embedder) return;
  const bool is_in_use = client.is_in_use();
  if (is_in_use != (client.charged > 0)) {
    FairShare& share = shares[ResourceOf(client)];
    if (is_in_use) {
      client.charged = DescriptorsOf(client);
      share.Take(client.identity.caller, client.charged);
    } else {
      share.Give(client.identity.caller, std::exchange(client.charged, 0));
    }
  }
  if (client.is_open || is_in_use || client.pins > 0) return;
  SweepAt(client, SlowInstant::Never());
  const ConnectionId id = client.id;
  clients_.erase(id);
  outbox.Add(ForgetClient{id});
}

void ClientTable::SweepAt(ClientConnection& client, SlowInstant at) {
  sweeps_.erase({client.sweep_at, client.id});
  client.sweep_at = at;
  client.swept = FencingToken();
  client.next_sweep_at = SlowInstant();
  if (at != SlowInstant::Never()) sweeps_.emplace(at, client.id);
}

std::vector<ConnectionId> ClientTable::ListSweepsDue(SlowInstant now) const {
  std::vector<ConnectionId> due;
  for (const auto& [at, id] : sweeps_) {
    if (at > now) break;
    due.push_back(id);
  }
  return due;
}

SlowInstant ClientTable::NextSweep(SlowInstant now) const {
  const auto next = sweeps_.upper_bound({now, ConnectionId(UINT64_MAX)});
  return next == sweeps_.end() ? SlowInstant::Never() : next->first;
}

}  // namespace cachalot
