#ifndef TOOLS_AGENT_HTTP_WIRE_RESPONSE_HEAD_H_
#define TOOLS_AGENT_HTTP_WIRE_RESPONSE_HEAD_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "tools/agent/http_wire/http_message.h"

namespace cachalot::tools {

inline constexpr char kContinueResponse[] = "HTTP/1.1 100 Continue\r\n\r\n";

// How the response to a request is framed.
struct Framing {
  static Framing Of(const HttpRequest& request) {
    return {.closes = !request.keeps_alive,
            .is_http_1_0 = request.is_http_1_0,
            .has_body = request.method != "HEAD"};
  }

  bool closes = true;
  bool is_http_1_0 = false;
  bool has_body = true;
};

// Appends the status line and the headers that every response has. The caller
// adds its own headers, each with its CRLF, and then calls EndHead().
void BeginHead(std::string& bytes, absl::string_view version, HttpStatus status,
               absl::string_view content_type, absl::Time now);
void EndHead(std::string& bytes, const Framing& framing);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_WIRE_RESPONSE_HEAD_H_
