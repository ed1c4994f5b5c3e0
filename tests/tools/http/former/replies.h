#ifndef TESTS_TOOLS_HTTP_FORMER_REPLIES_H_
#define TESTS_TOOLS_HTTP_FORMER_REPLIES_H_

#include <string>

#include "absl/strings/string_view.h"
#include "engine/types/ids.h"
#include "engine/types/request.h"
#include "io/local/protocol.h"
#include "tests/tools/http/former/http_message.h"

namespace cachalot::tools::former {

// What a response needs to know of its request. Much smaller than the request,
// since thousands of them may be open.
struct RequestSummary {
  static RequestSummary Of(const LocalRequest& request);

  LocalOperation operation = LocalOperation::kStatus;
  std::string key;
  FencingToken token;
  bool with_events = false;
  bool has_heir = false;
};

HttpResponse ToHttpResponse(const RequestSummary& request,
                            const LocalReply& reply);

// The response for an answer that is not kOk.
HttpResponse ErrorResponse(const Answer& answer);

// Refuses a request with the outcome "invalid".
HttpResponse InvalidRequest(HttpStatus status, absl::string_view text);

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_REPLIES_H_
