#ifndef ENGINE_AGENT_SHARES_H_
#define ENGINE_AGENT_SHARES_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "engine/agent/fair_share.h"
#include "engine/agent/grant_terms.h"
#include "engine/types/instant.h"
#include "engine/types/limits.h"
#include "engine/types/request.h"

namespace cachalot {

// How much the clients of one member may use together, its embedder included.
struct AgentLimits {
  // Descriptors of connections that wait for a lock or are bound to one. The
  // driver keeps some more for the requests of holders.
  size_t local_connections = 1024;
  size_t remote_connections = 1024;
  // Each key of a request counts, in these two.
  size_t acquires = 7168;
  size_t locks = limits::kLocksPerSessionMax;
  size_t watches = limits::kWatchesPerNodeMax;
  // Unanswered requests of holders. Each lock may have a renewal among them:
  // clients repeat a refused one at once, which would turn a backlog into a
  // collapse.
  size_t upkeep = limits::kLocksPerSessionMax + 65536;
  size_t reads = 65536;  // other unanswered requests
  // How many of these are open at the node.
  size_t upkeep_open = 2048;
  size_t reads_open = 768;
  size_t locks_per_owner = limits::kLocksMax;
  // Keys on shared leases. They take no room in the member's session, so they
  // are not in `locks`.
  size_t attached = limits::kLocksMax / 4;
  // Of each kind of timer. A turn takes well under a millisecond for so many.
  size_t grants_per_turn = 512;
  // The keys of a shared lease that one read asks for.
  uint32_t attached_per_read = limits::kListLocksMax;

  // Acquires past their caller's share, which may not wait.
  constexpr size_t tries() const { return std::max<size_t>(acquires / 28, 1); }
};

// So the node refuses none of them for their number.
static_assert(AgentLimits().acquires + AgentLimits().tries() +
                  AgentLimits().upkeep_open + AgentLimits().reads_open <=
              limits::kCallersRequestsMax);

enum class Resource : uint8_t {
  kLocalConnections,
  kRemoteConnections,
  kAcquires,
  kLocks,
  kWatches,
  kUpkeep,
  kReads,
  kTries,
  kAttached,
};

// Each bounded resource of an agent, divided among its callers, and the
// admission of requests to them (README.md, A5). Between steps, a share is what
// its caller's calls, grants and connections use.
class Shares {
 public:
  static constexpr size_t kResources = 9;

  explicit Shares(const AgentLimits& limits);

  FairShare& operator[](Resource resource) {
    return shares_[static_cast<size_t>(resource)];
  }
  const FairShare& operator[](Resource resource) const {
    return shares_[static_cast<size_t>(resource)];
  }

  // The embedder may use all of a resource, and not only a share.
  bool Admits(const ClientIdentity& client, Resource resource,
              size_t units = 1) const {
    const FairShare& share = (*this)[resource];
    return client.is_embedder ? share.HasRoom(units)
                              : share.Admits(client.caller, units);
  }
  // Returns the answer to a request that is not admitted, and counts it.
  Answer Refuse(FastInstant now, const ClientIdentity& client,
                absl::string_view description, Resource resource);

  // The refusals of other clients than the embedder.
  struct Refusals {
    uint64_t count = 0;
    FastInstant last_at;
    Resource resource = Resource::kAcquires;  // of the last
    std::string last;                         // who and why, for people
  };
  const Refusals& refusals() const { return refusals_; }

  // The locks that an owner holds or has requested. They are counted only if
  // AgentLimits::locks_per_owner can be reached. `change` is 1 or -1.
  void CountOwner(const std::string& key, const std::string& owner, int change);
  size_t CountOwned(const std::string& owner) const;
  void CheckOwners(const std::map<std::string, size_t>& recounted) const;

  // `anchors` of kLocks are no locks of clients.
  std::vector<LimitUse> List(size_t anchors) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  std::string Explain(Resource resource, uint64_t caller) const;
  std::string ExplainToEmbedder(Resource resource) const;

  std::array<FairShare, kResources> shares_;
  Refusals refusals_;
  bool limits_owners_;
  absl::flat_hash_map<std::string, size_t> owners_;  // never walked
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_SHARES_H_
