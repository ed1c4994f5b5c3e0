#include "tools/agent/json/json_writer.h"

#include <array>

#include "absl/strings/escaping.h"
#include "io/os/escape.h"

namespace cachalot::tools {
namespace {

// Whether `text` is printable ASCII without a quote or a backslash.
bool NeedsNoEscape(absl::string_view text) {
  static constexpr std::array<bool, 256> kIsPlain = [] {
    std::array<bool, 256> is_plain = {};
    for (size_t byte = ' '; byte <= '~'; ++byte)
      is_plain[byte] = byte != '"' && byte != '\\';
    return is_plain;
  }();
  for (const char byte : text) {
    if (!kIsPlain[static_cast<unsigned char>(byte)]) return false;
  }
  return true;
}

}  // namespace

void JsonWriter::Value(absl::string_view text) {
  if (!NeedsNoEscape(text)) return Verbatim(ToLine(absl::StrCat(text)));
  BeginValue();
  out_ += '"';
  out_.append(text.data(), text.size());
  out_ += '"';
}

void JsonWriter::Value(const std::vector<std::string>& texts) {
  const auto write = [&] {
    for (const std::string& text : texts) Value(text);
  };
  Enclose('[', write, ']');
}

void JsonWriter::AddText(absl::string_view name, absl::string_view text) {
  if (IsUtf8(text)) return Add(name, text);
  Add(name, Escape(text));
  Add(absl::StrCat(name, "_base64"), absl::Base64Escape(text));
}

void JsonWriter::Name(absl::string_view name) {
  Value(name);
  out_ += ':';
  needs_comma_ = false;
}

void JsonWriter::Verbatim(absl::string_view json) {
  BeginValue();
  out_.append(json.data(), json.size());
}

Json ParseWritten(const std::string& text) { return Json::parse(text); }

}  // namespace cachalot::tools
