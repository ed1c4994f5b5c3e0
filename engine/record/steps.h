#ifndef ENGINE_RECORD_STEPS_H_
#define ENGINE_RECORD_STEPS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "engine/agent/agent_action.h"
#include "engine/agent/agent_event.h"
#include "engine/storage/bytes.h"
#include "engine/types/action.h"
#include "engine/types/event.h"
#include "engine/types/instant.h"

namespace cachalot {

// One call of Node::Step() or of Custodian::Step().
struct StepRecord {
  Now now;
  std::variant<Event, AgentEvent> input;
  // The hash of its result. Unset: the call did not return.
  std::optional<uint64_t> actions;
};

// Of all fields and bytes; but of a snapshot that is saved only its size, so
// that no step takes long. The same in every build.
uint64_t HashActions(const Actions& actions);
// Of what the Custodian decides. The rest is in the steps of the node.
uint64_t HashAgentActions(const AgentActions& actions);

// The two halves of a record: before the call, and after it.
void AppendEvent(const Now& now, const Event& event, std::string& bytes);
void AppendAgentEvent(const Now& now, const AgentEvent& event,
                      std::string& bytes);
void AppendResult(uint64_t hash, std::string& bytes);

// Nothing if the next bytes are no record. They may be of anybody.
std::optional<StepRecord> ReadStep(ByteReader& bytes);

}  // namespace cachalot

#endif  // ENGINE_RECORD_STEPS_H_
