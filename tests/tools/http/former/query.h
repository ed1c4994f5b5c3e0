#ifndef TESTS_TOOLS_HTTP_FORMER_QUERY_H_
#define TESTS_TOOLS_HTTP_FORMER_QUERY_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "tools/base/json_text.h"

namespace cachalot::tools::former {

inline constexpr size_t kQueryParametersMax = 32;

// Reads "a=1&b=x+y%2F" as an object of strings, which may hold any bytes.
// Errors: InvalidArgument (a bad escape, a repeated name, too many parameters).
absl::StatusOr<Json> ParseQuery(absl::string_view query);

}  // namespace cachalot::tools::former

#endif  // TESTS_TOOLS_HTTP_FORMER_QUERY_H_
