#ifndef TOOLS_AGENT_HTTP_WIRE_HTTP_MESSAGE_H_
#define TOOLS_AGENT_HTTP_WIRE_HTTP_MESSAGE_H_

#include <optional>
#include <string>

namespace cachalot::tools {

enum class HttpStatus {
  kOk = 200,
  kAccepted = 202,
  kBadRequest = 400,
  kForbidden = 403,
  kNotFound = 404,
  kMethodNotAllowed = 405,
  kRequestTimeout = 408,
  kConflict = 409,
  kContentTooLarge = 413,
  kTooManyRequests = 429,
  kHeadersTooLarge = 431,
  kNotImplemented = 501,
  kUnavailable = 503,
  kGatewayTimeout = 504,
};

// The parts of a request that the API or the monitor uses.
struct HttpRequest {
  std::string method;
  std::string path;
  std::string query;  // still percent-encoded
  std::string body;
  std::optional<std::string> host;  // the header, with its port
  // The header Idempotency-Key.
  std::optional<std::string> idempotency_key;
  std::string upgrade;  // the protocol that the client asks for, if any
  bool is_http_1_0 = false;
  bool keeps_alive = false;
};

struct HttpResponse {
  HttpStatus status = HttpStatus::kOk;
  std::string body;   // a JSON object in one line
  std::string allow;  // with kMethodNotAllowed
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_WIRE_HTTP_MESSAGE_H_
