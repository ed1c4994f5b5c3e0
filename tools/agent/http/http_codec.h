#ifndef TOOLS_AGENT_HTTP_HTTP_CODEC_H_
#define TOOLS_AGENT_HTTP_HTTP_CODEC_H_

#include <cstddef>
#include <memory>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "io/local/client_codec.h"

namespace cachalot::tools {

// Bytes that may wait behind an open request. Beyond that, the open request is
// still answered, the next one gets 429, and the connection closes.
inline constexpr size_t kHttpPipelinedBytesMax = size_t{128} << 10;

// The HTTP API (tools/agent/http/openapi.yaml) for one connection.
//
// It closes the connection only if the client asks for that, or if the start of
// the next request cannot be found. Reply() requires an open request. `now` is
// for the header Date.
std::unique_ptr<ClientCodec> MakeHttpCodec(absl::Time (*now)() = absl::Now);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_HTTP_CODEC_H_
