#ifndef TESTS_TOOLS_HTTP_FORMER_STATUS_JSON_H_
#define TESTS_TOOLS_HTTP_FORMER_STATUS_JSON_H_

#include <vector>

#include "engine/types/member.h"
#include "io/telemetry/agent_status.h"
#include "tools/base/json_text.h"

namespace cachalot::tools::former {

// The output of `status --json`.
Json StatusToJson(const AgentStatus& status);
Json ZonesToJson(const Survival& survival);

// The members that `members` lists, ordered by name and then by id. Without
// `all`, it omits those that have failed or left and are not voters.
std::vector<MemberInfo> MembersToShow(std::vector<MemberInfo> members,
                                      bool all);

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_STATUS_JSON_H_
