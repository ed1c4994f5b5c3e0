#ifndef TOOLS_AGENT_HTTP_QUERY_H_
#define TOOLS_AGENT_HTTP_QUERY_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "tools/agent/http/field_list.h"

namespace cachalot::tools {

inline constexpr size_t kQueryParametersMax = 32;

// Reads "a=1&b=x+y%2F" as an object of strings, which may hold any bytes.
// REQUIRES: `fields` is new.
// Errors: InvalidArgument (a bad escape, a repeated name, too many parameters).
absl::Status ParseQuery(absl::string_view query, FieldList& fields);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_QUERY_H_
