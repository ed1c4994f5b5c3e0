#include "tests/tools/http/former/query.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "tests/tools/http/former/field_reader.h"

namespace cachalot::tools::former {
namespace {

std::optional<std::string> PercentDecode(absl::string_view text) {
  const auto is_hex_at = [text](size_t at) {
    return at < text.size() &&
           absl::ascii_isxdigit(static_cast<unsigned char>(text[at]));
  };
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      bytes += text[at] == '+' ? ' ' : text[at];
      continue;
    }
    int byte = 0;
    if (!is_hex_at(at + 1) || !is_hex_at(at + 2) ||
        !absl::SimpleHexAtoi(text.substr(at + 1, 2), &byte)) {
      return std::nullopt;
    }
    bytes += static_cast<char>(byte);
    at += 2;
  }
  return bytes;
}

}  // namespace

absl::StatusOr<Json> ParseQuery(absl::string_view query) {
  Json parameters = Json::object();
  for (const absl::string_view part :
       absl::StrSplit(query, '&', absl::SkipEmpty())) {
    if (parameters.size() == kQueryParametersMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("the query has more than ", kQueryParametersMax,
                       " parameters; send only the documented ones"));
    }
    const std::pair<absl::string_view, absl::string_view> encoded =
        absl::StrSplit(part, absl::MaxSplits('=', 1));
    const std::optional<std::string> name = PercentDecode(encoded.first);
    const std::optional<std::string> value = PercentDecode(encoded.second);
    if (!name.has_value() || !value.has_value()) {
      return absl::InvalidArgumentError(
          absl::StrCat("invalid percent-encoding in ", QuoteInput(part),
                       "; write a percent sign as %25"));
    }
    if (!parameters.emplace(*name, *value).second) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the parameter ", QuoteInput(*name), " is repeated; send it once"));
    }
  }
  return parameters;
}

}  // namespace cachalot::tools::former
