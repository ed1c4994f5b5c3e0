#ifndef TESTS_TOOLS_HTTP_FORMER_HTTP_MESSAGE_H_
#define TESTS_TOOLS_HTTP_FORMER_HTTP_MESSAGE_H_

#include <optional>
#include <string>

#include "tools/base/json_text.h"

namespace cachalot::tools::former {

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
  kUnavailable = 503,
  kGatewayTimeout = 504,
};

// The parts of a request that the API uses.
struct HttpRequest {
  std::string method;
  std::string path;
  std::string query;  // still percent-encoded
  std::string body;
  // The header Idempotency-Key.
  std::optional<std::string> idempotency_key;
  std::string upgrade;  // the protocol that the client asks for, if any
  bool is_http_1_0 = false;
  bool keeps_alive = false;
};

struct HttpResponse {
  HttpStatus status = HttpStatus::kOk;
  Json body = Json::object();
  std::string allow;  // with kMethodNotAllowed
};

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_HTTP_MESSAGE_H_
