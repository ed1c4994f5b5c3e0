#ifndef ENGINE_AGENT_SHARES_H_
#define ENGINE_AGENT_SHARES_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "engine/agent/fair_share.h"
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

// Each bounded resource of an agent, divided among its callers.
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
  // Why `caller` is not admitted, for people.
  std::string Explain(Resource resource, uint64_t caller) const;
  // The same for the embedder, which may use all of a resource.
  std::string ExplainToEmbedder(Resource resource) const;
  // `anchors` of kLocks are no locks of clients.
  std::vector<LimitUse> List(size_t anchors) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  std::array<FairShare, kResources> shares_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_SHARES_H_
