#ifndef TOOLS_AGENT_HTTP_REPLIES_H_
#define TOOLS_AGENT_HTTP_REPLIES_H_

#include <string>

#include "absl/strings/string_view.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/local/protocol.h"
#include "tools/agent/http_wire/http_message.h"
#include "tools/agent/json/json_writer.h"

namespace cachalot::tools {

// What a response needs to know of its request. Much smaller than the request,
// since thousands of them may be open.
struct RequestSummary {
  static RequestSummary Of(const LocalRequest& request);

  LocalOperation operation = LocalOperation::kStatus;
  std::string key;  // empty for a release, whose response does not name it
  FencingToken token;
  bool with_events = false;
  bool has_heir = false;
};

HttpStatus HttpStatusOf(const LocalReply& reply);
// Writes the fields of the response's body.
void WriteReply(JsonWriter& body, const RequestSummary& request,
                const LocalReply& reply);
// The two together.
HttpResponse ToHttpResponse(const RequestSummary& request,
                            const LocalReply& reply);

// The response for an answer that is not kOk.
HttpResponse ErrorResponse(const Answer& answer);

// Refuses a request with the outcome "invalid".
HttpResponse InvalidRequest(HttpStatus status, absl::string_view text);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_REPLIES_H_
