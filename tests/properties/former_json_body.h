#ifndef TESTS_PROPERTIES_FORMER_JSON_BODY_H_
#define TESTS_PROPERTIES_FORMER_JSON_BODY_H_

#include "tools/agent/http/json_body.h"

namespace cachalot::tools {

// ParseJsonBody() of release 0.12.0, on RapidJSON.
absl::Status ParseJsonBodyFormerly(absl::string_view body, FieldList& fields);

}  // namespace cachalot::tools

#endif  // TESTS_PROPERTIES_FORMER_JSON_BODY_H_
