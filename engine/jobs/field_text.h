#ifndef ENGINE_JOBS_FIELD_TEXT_H_
#define ENGINE_JOBS_FIELD_TEXT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace cachalot {

// Any bytes as one line. A backslash becomes \\, and a control character \xNN.
// Unlike the escaping for terminals, it needs no tables of Unicode, so it is
// the same in every build.
std::string EncodeField(absl::string_view text);

// The inverse. A backslash that starts neither form stands for itself.
std::string DecodeField(absl::string_view text);

}  // namespace cachalot

#endif  // ENGINE_JOBS_FIELD_TEXT_H_
