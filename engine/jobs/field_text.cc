#include "engine/jobs/field_text.h"

#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace cachalot {
namespace {

struct Utf8Range {
  absl::string_view first;
  absl::string_view last;  // has as many bytes
};

// Unicode's White_Space, and the invisible characters that editors and web
// pages insert. The joiners U+200C and U+200D are absent, because they belong
// to words.
constexpr Utf8Range kSpaceLookalikes[] = {
    {"\v", "\f"},
    {"\xc2\x85", "\xc2\x85"},           // next line
    {"\xc2\xa0", "\xc2\xa0"},           // no-break space
    {"\xe1\x9a\x80", "\xe1\x9a\x80"},   // Ogham space
    {"\xe1\xa0\x8e", "\xe1\xa0\x8e"},   // Mongolian vowel separator
    {"\xe2\x80\x80", "\xe2\x80\x8b"},   // en quad to zero-width space
    {"\xe2\x80\x8e", "\xe2\x80\x8f"},   // marks of direction
    {"\xe2\x80\xa8", "\xe2\x80\xaf"},   // line separator to narrow space
    {"\xe2\x81\x9f", "\xe2\x81\xa0"},   // mathematical space, word joiner
    {"\xe2\xa0\x80", "\xe2\xa0\x80"},   // Braille blank
    {"\xe3\x80\x80", "\xe3\x80\x80"},   // ideographic space
    {"\xe3\x85\xa4", "\xe3\x85\xa4"},   // Hangul filler
    {"\xef\xbb\xbf", "\xef\xbb\xbf"},   // byte order mark
    {"\xef\xbe\xa0", "\xef\xbe\xa0"}};  // half-width Hangul filler

// The size of the character at the start of `text` if it looks like a space,
// and otherwise zero.
size_t LookalikeBytes(absl::string_view text, bool follows_ascii) {
  if (text[0] >= ' ' && text[0] <= '~') return 0;
  // The no-break space of Latin-1. In UTF-8, the byte continues a character.
  if (follows_ascii && absl::StartsWith(text, "\xa0")) return 1;
  for (const auto& [first, last] : kSpaceLookalikes) {
    const absl::string_view start = text.substr(0, first.size());
    if (start.size() == first.size() && first <= start && start <= last)
      return start.size();
  }
  return 0;
}

std::string ReplaceLookalikes(absl::string_view text, bool keeps_offsets) {
  std::string plain;
  while (!text.empty()) {
    const size_t bytes = LookalikeBytes(
        text, plain.empty() || absl::ascii_isascii(
                                   static_cast<unsigned char>(plain.back())));
    if (bytes == 0) {
      plain += text[0];
      text.remove_prefix(1);
    } else {
      plain.append(keeps_offsets ? bytes : 1, ' ');
      text.remove_prefix(bytes);
    }
  }
  return plain;
}

}  // namespace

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

std::string WithPlainSpaces(absl::string_view text) {
  return ReplaceLookalikes(text, /*keeps_offsets=*/false);
}

std::string MaskSpaces(absl::string_view text) {
  return ReplaceLookalikes(text, /*keeps_offsets=*/true);
}

absl::string_view StripSpaces(absl::string_view text) {
  const std::string masked = MaskSpaces(text);
  const absl::string_view kept = absl::StripAsciiWhitespace(masked);
  return text.substr(static_cast<size_t>(kept.data() - masked.data()),
                     kept.size());
}

}  // namespace cachalot
