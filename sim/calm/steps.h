#ifndef SIM_CALM_STEPS_H_
#define SIM_CALM_STEPS_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "engine/node/node.h"
#include "sim/calm/stage.h"

// The steps and bounds that several episodes share.
namespace cachalot::sim {

inline constexpr absl::Duration kEpisodeTtl = absl::Seconds(20);
inline constexpr absl::Duration kRequestTimeout =
    LeaseOptions().request_timeout;
inline constexpr absl::Duration kOneHeartbeat =
    ConsensusOptions().heartbeat_interval;
// Less than any election timeout.
inline constexpr absl::Duration kHandoverMax = absl::Milliseconds(200);
// Three elections.
inline constexpr absl::Duration kElectionsMax = absl::Seconds(2);
// Two rounds of probes, and a suspicion that no other member confirms.
inline constexpr absl::Duration kDetectionMax = absl::Seconds(15);

// A lock that an episode holds.
struct Taken {
  Stage::Call call;
  std::string key;
  Answer grant;

  const Caller& caller() const { return call.caller; }
  FencingToken token() const { return grant.token; }
};

Taken Take(Stage& stage, const Caller& caller, const AcquireRequest& request);
Taken Take(Stage& stage, const std::string& key);
void Free(Stage& stage, const Taken& taken);
// A new caller waits for the episode's key.
Stage::Call Enqueue(Stage& stage, const std::string& owner = "waiter");
Taken Inherit(Stage& stage, const Stage::Call& waiter,
              absl::Duration within = Stage::kPrompt);
// Writes a persistent value; an empty one deletes it.
void StoreValue(Stage& stage, const std::string& key, const std::string& value);

// REQUIRES, both: there is one leader.
const Node& LeaderOf(Stage& stage);
HostId PickFollowingVoter(Stage& stage);
// Acquires a lock at each member, and releases it.
void DemandService(Stage& stage, absl::Duration within);
void DemandElections(Stage& stage, Term before, uint64_t count);
// Returns whether the run goes on.
bool AwaitExit(Stage& stage, HostId host, absl::Duration within = kHandoverMax);
void Rejoin(Stage& stage, HostId host);
// After members have come or gone. Returns whether the run goes on.
bool AwaitSettledVotes(Stage& stage);
// In both directions.
void CutLink(World& world, HostId a, HostId b);

// Mends all links, and demands that the cluster recovers.
void AwaitHealing(Stage& stage);

}  // namespace cachalot::sim

#endif  // SIM_CALM_STEPS_H_
