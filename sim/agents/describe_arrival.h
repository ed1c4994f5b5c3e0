#ifndef SIM_AGENTS_DESCRIBE_ARRIVAL_H_
#define SIM_AGENTS_DESCRIBE_ARRIVAL_H_

#include <string>

#include "sim/agents/connections.h"

namespace cachalot::sim {

// For the trace.
std::string DescribeArrival(const Arrival& arrival);

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_DESCRIBE_ARRIVAL_H_
