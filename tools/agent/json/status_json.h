#ifndef TOOLS_AGENT_JSON_STATUS_JSON_H_
#define TOOLS_AGENT_JSON_STATUS_JSON_H_

#include <vector>

#include "engine/types/member.h"
#include "io/telemetry/agent_status.h"
#include "tools/agent/json/json_writer.h"

namespace cachalot::tools {

// The output of `status --json`.
void WriteStatus(JsonWriter& body, const AgentStatus& status);
void WriteZone(JsonWriter& body, const Survival::Zone& zone);

// The members that `members` lists, ordered by name and then by id. Without
// `all`, it omits those that have failed or left and are not voters.
std::vector<MemberInfo> MembersToShow(std::vector<MemberInfo> members,
                                      bool all);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_JSON_STATUS_JSON_H_
