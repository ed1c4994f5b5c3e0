#ifndef TESTS_TOOLS_HTTP_FORMER_REQUESTS_H_
#define TESTS_TOOLS_HTTP_FORMER_REQUESTS_H_

#include <variant>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "io/local/protocol.h"
#include "tests/tools/http/former/field_reader.h"
#include "tests/tools/http/former/http_message.h"

namespace cachalot::tools::former {

// One operation of the API. A POST has its fields in the body, and a GET in the
// query.
struct HttpRoute {
  absl::string_view method;
  absl::string_view path;
  LocalOperation operation;
  // Asks for every field of the operation, whatever the others hold.
  void (*read)(FieldReader& fields, LocalRequest& request);
};

absl::Span<const HttpRoute> HttpRoutes();

// The request to carry out, without its id, or the response that refuses it.
std::variant<LocalRequest, HttpResponse> ToLocalRequest(
    const HttpRequest& http);
// The same for a request on a stream, such as "acquire". `body` is an object.
std::variant<LocalRequest, HttpResponse> ToLocalRequest(
    absl::string_view route_name, const Json& body);

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_REQUESTS_H_
