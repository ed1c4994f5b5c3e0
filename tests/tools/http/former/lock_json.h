#ifndef TESTS_TOOLS_HTTP_FORMER_LOCK_JSON_H_
#define TESTS_TOOLS_HTTP_FORMER_LOCK_JSON_H_

#include <string>
#include <vector>

#include "engine/types/lock_event.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "io/api/lock_query.h"
#include "tools/base/json_text.h"

namespace cachalot::tools::former {

void AddToken(Json& body, const FencingToken& token);
// The lock's lease, its session's, and the earlier end of the two.
void AddTimesLeft(Json& body, const LockInfo& lock);

// What --json says of locks, events and members, in every command.
Json LockToJson(const LockInfo& lock);
Json WaiterToJson(const WaiterInfo& waiter);
Json EventToJson(const LockEvent& event);
Json ValueToJson(const std::string& key, const LockState& lock);
Json StateToJson(const std::string& key, const LockState& lock);
Json MemberToJson(const MemberInfo& member);
// An answer that is not kOk.
Json RefusalToJson(const Answer& answer);
Json RevokedToJson(const std::string& key, const LockInfo& holder);

template <typename Item>
Json ListToJson(const std::vector<Item>& items, Json (*to_json)(const Item&)) {
  Json list = Json::array();
  for (const Item& item : items) list.push_back(to_json(item));
  return list;
}

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_LOCK_JSON_H_
