#ifndef TOOLS_AGENT_JSON_LOCK_JSON_H_
#define TOOLS_AGENT_JSON_LOCK_JSON_H_

#include <string>

#include "engine/types/lock_event.h"
#include "engine/types/member.h"
#include "engine/types/request.h"
#include "io/api/lock_query.h"
#include "tools/agent/json/json_writer.h"

namespace cachalot::tools {

void AddToken(JsonWriter& body, const FencingToken& token);
// The token and the holder that caused a refusal, if there are any.
void AddHolder(JsonWriter& body, const Answer& answer);

// What --json says of locks, events and members, in every command.
void WriteLock(JsonWriter& body, const LockInfo& lock);
void WriteWaiter(JsonWriter& body, const WaiterInfo& waiter);
void WriteEvent(JsonWriter& body, const LockEvent& event);
void WriteValue(JsonWriter& body, const std::string& key,
                const LockState& lock);
void WriteState(JsonWriter& body, const std::string& key,
                const LockState& lock);
void WriteMember(JsonWriter& body, const MemberInfo& member);
// An answer that is not kOk.
void WriteRefusal(JsonWriter& body, const Answer& answer);
void WriteRevoked(JsonWriter& body, const std::string& key,
                  const LockInfo& holder);
// The same without the outcome.
void AddRevoked(JsonWriter& body, const std::string& key,
                const LockInfo& holder);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_JSON_LOCK_JSON_H_
