#ifndef IO_THIN_AGENT_DRIVER_H_
#define IO_THIN_AGENT_DRIVER_H_

#include <memory>

#include "absl/status/statusor.h"
#include "engine/types/options.h"
#include "io/driver/engine_driver.h"
#include "io/local/agents.h"
#include "io/telemetry/log.h"

namespace cachalot {

// A driver, with a thread of its own, that has no engine and passes requests to
// one of `agents`. Of `options`, only the name and the request timeout are
// used. It is no error if no agent listens yet. Errors: InvalidArgument and
// PermissionDenied of Agents::Connect(), Internal.
absl::StatusOr<std::unique_ptr<EngineDriver>> CreateAgentDriver(
    Agents agents, NodeOptions options, std::shared_ptr<Logger> log);

}  // namespace cachalot

#endif  // IO_THIN_AGENT_DRIVER_H_
