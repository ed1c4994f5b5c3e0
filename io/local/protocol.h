#ifndef IO_LOCAL_PROTOCOL_H_
#define IO_LOCAL_PROTOCOL_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/agent/protocol.h"
#include "io/telemetry/agent_status.h"

namespace cachalot {

// An AgentReply with what only the drivers of an agent know.
struct LocalReply : AgentReply {
  std::optional<AgentStatus> status;  // of kStatus
  std::string backup;                 // of kBackup
};

// The greeting of an agent that has this status, without its version.
Greeting GreetingOf(const AgentStatus& status);

// The longest message either way.
inline constexpr size_t kLocalFrameBytesMax = size_t{4} << 20;
inline constexpr size_t kIdempotencyKeyBytesMax = 256;
// Longer texts are for nobody.
inline constexpr size_t kLocalTextBytesMax = 4096;

std::string EncodeLocal(const LocalRequest& request);
std::string EncodeLocal(const LocalReply& reply);
// Hands the bytes to `take` instead, for as long as that runs.
void EncodeLocal(const LocalReply& reply,
                 absl::FunctionRef<void(absl::string_view)> take);
void EncodeLocal(const AgentReply& reply,
                 absl::FunctionRef<void(absl::string_view)> take);
// The same for a request, with `id` in place of its own.
void EncodeLocal(const LocalRequest& request, uint64_t id,
                 absl::FunctionRef<void(absl::string_view)> take);

// Errors: InvalidArgument (not such a message, or beyond a limit). `bytes`
// must be aligned to eight.
absl::StatusOr<LocalRequest> DecodeLocalRequest(absl::string_view bytes);
absl::StatusOr<LocalReply> DecodeLocalReply(absl::string_view bytes);

}  // namespace cachalot

#endif  // IO_LOCAL_PROTOCOL_H_
