#ifndef TOOLS_REPLAY_DESCRIBE_CUSTODIAN_H_
#define TOOLS_REPLAY_DESCRIBE_CUSTODIAN_H_

#include <string>
#include <vector>

#include "engine/agent/custodian.h"
#include "engine/record/custodian_calls.h"

namespace cachalot::tools {

// One line of a trace. Empty for a call that the node's own lines show.
std::string DescribeCall(const CustodianCall& call);
// One line for each reply to a client.
std::vector<std::string> DescribeReplies(Custodian& custodian);

}  // namespace cachalot::tools

#endif  // TOOLS_REPLAY_DESCRIBE_CUSTODIAN_H_
