#include "engine/agent/recount.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "engine/base/check.h"

namespace cachalot {
namespace {

// What the grants and calls of a Custodian account for.
struct Recount {
  struct Connection {
    size_t pins = 0;
    size_t waits = 0;
    size_t background = 0;
    size_t bound = 0;
    size_t named = 0;
  };

  std::map<std::pair<Resource, uint64_t>, size_t> shares;  // by caller
  std::map<ConnectionId, Connection> connections;
  std::map<std::string, size_t> owners;

  void Add(const Custody& custody) {
    shares[{ResourceOfGrant(custody), custody.terms.client.caller}] +=
        custody.terms.keys;
    if (!IsAnchor(custody.key)) ++owners[custody.owner];
    ++connections[custody.bound_to].bound;
    ++connections[custody.named_by].named;
  }

  void Add(const NodeCall& call) {
    const CallOrigin& origin = call.origin;
    const CallCost cost = CostOf(call);
    shares[{cost.resource, origin.client.caller}] += cost.units;
    ++connections[origin.connection].pins;
    if (call.is_wait()) ++connections[origin.connection].waits;
    const auto* const acquire = call.as<AcquireCall>();
    if (acquire == nullptr) return;
    ++connections[acquire->lifeline].background;
    shares[{Resource::kLocks, origin.client.caller}] += acquire->terms.keys;
    if (!IsAnchor(acquire->key)) ++owners[acquire->owner];
  }

  void Check(const Shares& counted) const {
    std::array<size_t, Shares::kResources> used = {};
    for (const auto& [whose, units] : shares) {
      CHECK(counted[whose.first].UsedBy(whose.second) == units)
          << "resource " << static_cast<int>(whose.first);
      used.at(static_cast<size_t>(whose.first)) += units;
    }
    for (size_t i = 0; i < used.size(); ++i)
      CHECK(counted[static_cast<Resource>(i)].used() == used.at(i)) << i;
  }
};

}  // namespace

void CheckCounts(const AgentCore& core, const GrantKeeper& keeper) {
  Recount recount;
  for (const FencingToken token : core.grants.ListTokens()) {
    const Custody& custody = *core.grants.Find(token);
    recount.Add(custody);
    if (custody.bound_to != ConnectionId())
      CHECK(core.clients.Find(custody.bound_to)->bound.contains(token))
          << token;
    if (!custody.is_at_node() && custody.request != RequestId())
      CHECK(core.calls.Find(custody.request)->takes_back == token) << token;
  }
  for (const auto& [request, call] : core.calls.all()) recount.Add(call);
  for (const auto& [token, grant] : keeper.lapsed().all())
    ++recount.connections[grant.bound_to].pins;
  for (const auto& [id, client] : core.clients.all()) {
    const Recount::Connection& found = recount.connections[id];
    CHECK(client.pins == found.pins + keeper.leases().CountEnded(id)) << id;
    CHECK(client.waits.size() == found.waits) << id;
    CHECK(client.background.size() == found.background) << id;
    CHECK(client.bound.size() == found.bound) << id;
    CHECK(client.named == found.named) << id;
    CHECK(client.is_open || client.is_in_use() || client.pins > 0) << id;
    if (id == kEmbedder) continue;
    CHECK((client.charged > 0) == client.is_in_use()) << id;
    recount.shares[{ClientTable::ResourceOf(client), client.identity.caller}] +=
        client.charged;
  }
  recount.Check(core.shares);
  core.shares.CheckOwners(recount.owners);
}

}  // namespace cachalot
