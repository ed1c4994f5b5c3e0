#ifndef ENGINE_AGENT_STAKE_H_
#define ENGINE_AGENT_STAKE_H_

// Which connection a full agent closes (README.md, A3).

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "engine/agent/agent_core.h"

namespace cachalot {

// What a client risks if its connection is closed, from least to most.
enum class ConnectionStake : uint8_t {
  kNothing,
  kWait,     // its place in a queue
  kRenewal,  // a lock that it renews there, unless it can connect again
  kVital,    // a lock that is bound to the connection, or an answer
};

ConnectionStake FindConnectionStake(const AgentCore& core, ConnectionId id);

// The connection with the least at stake, or none if all are vital. `is_busy`:
// the driver owes that connection an answer.
ConnectionId FindLeastStake(const AgentCore& core, bool is_remote,
                            absl::FunctionRef<bool(ConnectionId)> is_busy);

}  // namespace cachalot

#endif  // ENGINE_AGENT_STAKE_H_
