#ifndef SIM_RECOVERY_EXCUSE_H_
#define SIM_RECOVERY_EXCUSE_H_

#include <string>

#include "sim/judge/judge.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// Why a healed world has made no progress, if the injected faults explain it;
// else empty. They do if the voters whose state they have destroyed leave no
// quorum in the last cluster, and its founders cannot prove that. A
// voter that has left, or has given up its cluster, excuses nothing.
//
// The text is a reason, a colon, and the fate of each destroyed voter.
// `survives_power_failures`: the founders remember their cluster, and bootstrap
// another one if all machines lose their logs.
std::string FindExcuse(bool survives_power_failures, const World& world,
                       const Judge& judge);

// The last cluster that has committed something; none if there is none.
ClusterId FindLastCluster(const Judge& judge);

}  // namespace cachalot::sim

#endif  // SIM_RECOVERY_EXCUSE_H_
