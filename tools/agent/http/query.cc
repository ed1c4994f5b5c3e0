#include "tools/agent/http/query.h"

#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "tools/agent/http/field_reader.h"

namespace cachalot::tools {
namespace {

// Writes the bytes at `out`, which it advances by at most the size of `text`.
std::optional<absl::string_view> PercentDecode(absl::string_view text,
                                               char*& out) {
  const auto is_hex_at = [text](size_t at) {
    return at < text.size() &&
           absl::ascii_isxdigit(static_cast<unsigned char>(text[at]));
  };
  const char* const first = out;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      *out++ = text[at] == '+' ? ' ' : text[at];
      continue;
    }
    int byte = 0;
    if (!is_hex_at(at + 1) || !is_hex_at(at + 2) ||
        !absl::SimpleHexAtoi(text.substr(at + 1, 2), &byte)) {
      return std::nullopt;
    }
    *out++ = static_cast<char>(byte);
    at += 2;
  }
  return absl::string_view(first, static_cast<size_t>(out - first));
}

}  // namespace

absl::Status ParseQuery(absl::string_view query, FieldList& fields) {
  char* out = fields.Allocate(query.size());
  fields.Add(Field::Type::kObject, "", "");
  for (const absl::string_view part :
       absl::StrSplit(query, '&', absl::SkipEmpty())) {
    if (fields.root().size == kQueryParametersMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("the query has more than ", kQueryParametersMax,
                       " parameters; send only the documented ones"));
    }
    const std::pair<absl::string_view, absl::string_view> encoded =
        absl::StrSplit(part, absl::MaxSplits('=', 1));
    const std::optional<absl::string_view> name =
        PercentDecode(encoded.first, out);
    const std::optional<absl::string_view> value =
        PercentDecode(encoded.second, out);
    if (!name.has_value() || !value.has_value()) {
      return absl::InvalidArgumentError(
          absl::StrCat("invalid percent-encoding in ", QuoteInput(part),
                       "; write a percent sign as %25"));
    }
    if (fields.root().Find(*name) != nullptr) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the parameter ", QuoteInput(*name), " is repeated; send it once"));
    }
    fields.Add(Field::Type::kString, *name, *value);
  }
  fields.Close();
  return absl::OkStatus();
}

}  // namespace cachalot::tools
