#ifndef TOOLS_AGENT_HTTP_STREAM_CODEC_H_
#define TOOLS_AGENT_HTTP_STREAM_CODEC_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "io/local/client_codec.h"
#include "tools/agent/http/field_list.h"
#include "tools/agent/http/replies.h"
#include "tools/agent/http_wire/http_message.h"

namespace cachalot::tools {

inline constexpr char kStreamPath[] = "/v1/stream";
inline constexpr char kStreamProtocol[] = "cachalot-json";
inline constexpr size_t kStreamLineBytesMax = size_t{256} << 10;

// A connection after its upgrade at kStreamPath (openapi.yaml): each line is
// one request or one response, and any number of requests may be open.
class StreamCodec {
 public:
  // Both add to `step`. REQUIRES: no earlier step has closed the connection.
  void Receive(absl::string_view bytes, ClientCodec::Step& step);
  void Reply(const LocalReply& reply, ClientCodec::Step& step);

 private:
  struct OpenRequest {
    uint64_t id = 0;  // the client's
    RequestSummary summary;
  };

  void TakeLine(absl::string_view line, ClientCodec::Step& step);
  // Fills in `request`, or returns the response if the agent is not needed.
  std::optional<HttpResponse> ReadWithdrawal(const Field& body,
                                             LocalRequest& request) const;

  std::string line_;          // the start of an incomplete line
  bool is_skipping_ = false;  // the rest of a line that was refused
  uint64_t last_id_ = 0;
  absl::flat_hash_map<uint64_t, OpenRequest> open_;  // by LocalRequest::id
  absl::flat_hash_map<uint64_t, uint64_t>
      watches_;  // those ids, by the client's
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_STREAM_CODEC_H_
