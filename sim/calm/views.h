#ifndef SIM_CALM_VIEWS_H_
#define SIM_CALM_VIEWS_H_

#include <string>
#include <vector>

#include "engine/types/member.h"
#include "sim/world/world.h"

// Compares what `status` and `members` show with the world.
namespace cachalot::sim {

// The machine that leads; none if there is not exactly one.
HostId FindSoleLeader(const World& world);

// Whether a list shows the running machines as alive, with their names, zones
// and releases, and with their votes. REQUIRES: FindSoleLeader().
bool ShowsMembers(const World& world, const std::vector<MemberInfo>& members);

// What some member shows wrongly about a working cluster; empty if nothing.
std::string FindFalseView(const World& world);

// A lock, value, request or watch that some member still has; empty if none.
std::string FindResidue(const World& world);

}  // namespace cachalot::sim

#endif  // SIM_CALM_VIEWS_H_
