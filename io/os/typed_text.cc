#include "io/os/typed_text.h"

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"

namespace cachalot {

absl::StatusOr<absl::string_view> WithoutByteOrderMark(absl::string_view text) {
  const bool has_mark =
      absl::StartsWith(text, "\xff\xfe") || absl::StartsWith(text, "\xfe\xff");
  // Without a mark, every second byte of ASCII text is zero.
  const bool has_zeros = text.size() >= 4 && (text[0] == 0) != (text[1] == 0) &&
                         (text[0] == 0) == (text[2] == 0) &&
                         (text[1] == 0) == (text[3] == 0);
  if (has_mark || has_zeros) {
    return absl::InvalidArgumentError(
        "the file is encoded in UTF-16; save it as UTF-8");
  }
  return absl::StripPrefix(text, "\xef\xbb\xbf");
}

}  // namespace cachalot
