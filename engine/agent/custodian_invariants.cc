// What holds for a Custodian between any two calls.

#include <array>
#include <cstddef>
#include <map>
#include <string>

#include "engine/agent/custodian.h"
#include "engine/base/check.h"

namespace cachalot {
namespace {

// What the grants and calls of a Custodian account for.
struct Recount {
  struct Connection {
    size_t calls = 0;
    size_t waits = 0;
    size_t background = 0;
    size_t bound = 0;
    size_t named = 0;
  };

  std::map<std::pair<Resource, uint64_t>, size_t> shares;  // by caller
  std::map<ConnectionId, Connection> connections;
  std::map<std::string, size_t> owners;
  size_t anchors = 0;

  void Add(const Custody& custody) {
    shares[{ResourceOfGrant(custody), custody.terms.client.caller}] +=
        custody.terms.keys;
    ++(IsAnchor(custody.key) ? anchors : owners[custody.owner]);
    ++connections[custody.bound_to].bound;
    ++connections[custody.named_by].named;
  }

  void Add(const NodeCall& call) {
    const uint64_t caller = call.terms.client.caller;
    shares[{ResourceOfCall(call), caller}] += call.units();
    ++connections[call.connection].calls;
    ++connections[call.lifeline].background;
    if (call.is_wait()) ++connections[call.connection].waits;
    if (call.kind != NodeCall::Kind::kAcquire) return;
    shares[{Resource::kLocks, caller}] += call.terms.keys;
    if (!IsAnchor(call.key)) ++owners[call.owner];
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

void Custodian::CheckInvariants() const {
  grants_.CheckInvariants();
  leases_.CheckInvariants(grants_);
  calls_.CheckInvariants();
  lapsed_.CheckInvariants();
  Recount recount;
  for (const FencingToken token : grants_.ListTokens()) {
    const Custody& custody = *grants_.Find(token);
    recount.Add(custody);
    if (custody.bound_to != ConnectionId())
      CHECK(clients_.Find(custody.bound_to)->bound.contains(token)) << token;
    if (!custody.is_at_node() && custody.request != RequestId())
      CHECK(calls_.Find(custody.request)->takes_back) << token;
  }
  for (const auto& [request, call] : calls_.all()) recount.Add(call);
  for (const auto& [token, grant] : lapsed_.all()) {
    ++recount.connections[grant.bound_to].calls;
    CHECK(grants_.Find(token) == nullptr) << token;
    if (grant.request != RequestId())
      CHECK(calls_.Find(grant.request) != nullptr) << token;
  }
  for (const auto& [id, client] : clients_.all()) {
    const Recount::Connection& found = recount.connections[id];
    CHECK(client.calls == found.calls + leases_.CountEnded(id)) << id;
    CHECK(client.waits.size() == found.waits) << id;
    CHECK(client.background.size() == found.background) << id;
    CHECK(client.bound.size() == found.bound) << id;
    CHECK(client.named == found.named) << id;
    CHECK(client.is_open || client.is_in_use() || client.calls > 0) << id;
    if (id == kEmbedder) continue;
    CHECK((client.charged > 0) == client.is_in_use()) << id;
    recount.shares[{ClientTable::ResourceOf(client), client.identity.caller}] +=
        client.charged;
  }
  recount.Check(shares_);
  CHECK(anchors_ == recount.anchors);
  if (LimitsOwners()) {
    CHECK(owners_.size() == recount.owners.size());
    for (const auto& [owner, count] : recount.owners)
      CHECK(owners_.at(owner) == count) << owner;
  }
  if (!leave_.has_value()) return;
  for (const FencingToken token : leave_->awaited)
    CHECK(grants_.Find(token) != nullptr) << token;
}

}  // namespace cachalot
