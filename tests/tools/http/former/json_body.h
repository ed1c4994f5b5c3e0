#ifndef TESTS_TOOLS_HTTP_FORMER_JSON_BODY_H_
#define TESTS_TOOLS_HTTP_FORMER_JSON_BODY_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "tools/base/json_text.h"

namespace cachalot::tools::former {

// All are above what any valid request needs. They bound the time that a body
// takes: an object finds its fields by linear search.
inline constexpr size_t kJsonDepthMax = 8;
inline constexpr size_t kJsonValuesMax = 2048;
inline constexpr size_t kJsonFieldsMax = 64;  // of one object

// Reads a body that is one JSON object in UTF-8, with or without a byte order
// mark.
// Errors: InvalidArgument (it is not, repeats a field, or exceeds a limit).
absl::StatusOr<Json> ParseJsonBody(absl::string_view body);

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_JSON_BODY_H_
