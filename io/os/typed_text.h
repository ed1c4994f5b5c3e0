#ifndef IO_OS_TYPED_TEXT_H_
#define IO_OS_TYPED_TEXT_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace cachalot {

// The content of a text file without its byte order mark.
// Errors: InvalidArgument (the file is in UTF-16).
absl::StatusOr<absl::string_view> WithoutByteOrderMark(absl::string_view text);

}  // namespace cachalot

#endif  // IO_OS_TYPED_TEXT_H_
