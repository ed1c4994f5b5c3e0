#ifndef IO_OS_TYPED_TEXT_H_
#define IO_OS_TYPED_TEXT_H_

#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace cachalot {

// Reads "1m30s", "1.5 hours", "5min" or "1D". The units go from nanoseconds to
// weeks, in any letter case. Returns nothing if a number other than 0 has no
// unit, or if the duration is negative or infinite.
std::optional<absl::Duration> ParseTypedDuration(absl::string_view text);

// The content of a text file without its byte order mark.
// Errors: InvalidArgument (the file is in UTF-16).
absl::StatusOr<absl::string_view> WithoutByteOrderMark(absl::string_view text);

}  // namespace cachalot

#endif  // IO_OS_TYPED_TEXT_H_
