#ifndef TOOLS_AGENT_HTTP_REQUESTS_H_
#define TOOLS_AGENT_HTTP_REQUESTS_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "io/local/protocol.h"
#include "tools/agent/http/field_list.h"
#include "tools/agent/http/field_reader.h"
#include "tools/agent/http_wire/http_message.h"

namespace cachalot::tools {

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

// Fills in a new `request`, except for its id, or returns the response that
// refuses it.
std::optional<HttpResponse> ReadRequest(const HttpRequest& http,
                                        LocalRequest& request);
// The same for a request on a stream, such as "acquire". `body` is an object.
std::optional<HttpResponse> ReadRequest(absl::string_view route_name,
                                        const Field& body,
                                        LocalRequest& request);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_REQUESTS_H_
