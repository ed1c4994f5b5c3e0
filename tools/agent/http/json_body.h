#ifndef TOOLS_AGENT_HTTP_JSON_BODY_H_
#define TOOLS_AGENT_HTTP_JSON_BODY_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "tools/agent/http/field_list.h"

namespace cachalot::tools {

// All are above what any valid request needs. They bound the time that a body
// takes: an object finds its fields by linear search.
inline constexpr size_t kJsonDepthMax = 8;
inline constexpr size_t kJsonValuesMax = 2048;
inline constexpr size_t kJsonFieldsMax = 64;  // of one object

// Reads a body that is one JSON object in UTF-8, with or without a byte order
// mark.
// REQUIRES: `fields` is new.
// Errors: InvalidArgument (it is not, repeats a field, or exceeds a limit).
absl::Status ParseJsonBody(absl::string_view body, FieldList& fields);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_JSON_BODY_H_
