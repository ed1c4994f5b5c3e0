#include "engine/jobs/field_text.h"

#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace cachalot {

std::string EncodeField(absl::string_view text) {
  std::string encoded;
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    if (absl::ascii_iscntrl(byte)) {
      absl::StrAppend(&encoded, "\\x", absl::Hex(byte, absl::kZeroPad2));
    } else {
      encoded.append(letter == '\\' ? 2 : 1, letter);
    }
  }
  return encoded;
}

std::string DecodeField(absl::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    uint32_t byte = 0;
    if (text.size() >= 4 && text[0] == '\\' && text[1] == 'x' &&
        absl::SimpleHexAtoi(text.substr(2, 2), &byte)) {
      decoded += static_cast<char>(byte);
      text.remove_prefix(4);
    } else {
      decoded += text[0];
      if (!absl::ConsumePrefix(&text, "\\\\")) text.remove_prefix(1);
    }
  }
  return decoded;
}

}  // namespace cachalot
