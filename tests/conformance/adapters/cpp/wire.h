#ifndef TESTS_CONFORMANCE_ADAPTERS_CPP_WIRE_H_
#define TESTS_CONFORMANCE_ADAPTERS_CPP_WIRE_H_

#include <cstdint>

#include "engine/agent/protocol.h"
#include "tools/base/json_text.h"

// A LeaseHolder speaks the agent's binary protocol. These translate its
// requests into those of /v1/stream, and the responses back.
namespace cachalot::conformance {

// With `id`, `route` and `body`.
tools::Json ToStreamRequest(const LocalRequest& request);
AgentReply FromStreamResponse(uint64_t id, const tools::Json& body);

}  // namespace cachalot::conformance

#endif  // TESTS_CONFORMANCE_ADAPTERS_CPP_WIRE_H_
