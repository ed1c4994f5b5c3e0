#ifndef TOOLS_CLI_LOCK_JSON_H_
#define TOOLS_CLI_LOCK_JSON_H_

#include "engine/lock_event.h"
#include "engine/request.h"
#include "tools/base/json_text.h"

namespace cachalot::tools {

// What --json says of holders, waiters and events, in every command.
Json LockToJson(const LockInfo& lock);
Json WaiterToJson(const WaiterInfo& waiter);
Json EventToJson(const LockEvent& event);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_LOCK_JSON_H_
