#include "engine/agent/node_call.h"

namespace cachalot {

CallCost CostOf(const NodeCall& call) {
  if (const auto* const acquire = call.as<AcquireCall>()) {
    if (acquire->denied_wait.has_value()) return {Resource::kTries};
    return {Resource::kAcquires, acquire->terms.keys};
  }
  if (call.is<WatchCall>()) return {Resource::kWatches};
  if (call.is<VerifyCall, ListAttachedCall, ClusterCall>())
    return {Resource::kReads};
  return {Resource::kUpkeep};
}

}  // namespace cachalot
