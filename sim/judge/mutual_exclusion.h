#ifndef SIM_JUDGE_MUTUAL_EXCLUSION_H_
#define SIM_JUDGE_MUTUAL_EXCLUSION_H_

#include <string>

#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "sim/checkers/complaint.h"
#include "sim/judge/evidence.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// A belief begins: nobody else may believe in the same lock at this instant,
// also no paused process. Beliefs that begin later are checked when they begin.
// Clusters that were founded apart do not know each other; one that was founded
// after another was lost waits until the beliefs of that one are over (B5 of
// engine/birth/README.md).
Complaint CheckSole(const Evidence& evidence, const World& world,
                    ClusterId cluster, const std::string& key);

// When the fast clock of `host` will show `until`, at its present rate.
RealInstant RealTimeOf(const World& world, HostId host, FastInstant until);

// These two record and judge what clients of agents believe, and what agents
// promise.
void CheckHolderBelief(Evidence& evidence, const World& world, HostId host,
                       const HolderBelief& belief);
void CheckAgentPromise(Evidence& evidence, const World& world, HostId host,
                       ClusterId granted_in, const std::string& key,
                       FencingToken token, FastInstant end);

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_MUTUAL_EXCLUSION_H_
