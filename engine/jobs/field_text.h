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

// `text` with one space for each character that looks like a space or takes no
// room, such as the no-break space of a web page.
std::string WithPlainSpaces(absl::string_view text);

// The same with a space for each byte of such a character, so that an offset in
// the result is also one in `text`.
std::string MaskSpaces(absl::string_view text);

// `text` without such characters and ASCII white space at its ends.
absl::string_view StripSpaces(absl::string_view text);

}  // namespace cachalot

#endif  // ENGINE_JOBS_FIELD_TEXT_H_
