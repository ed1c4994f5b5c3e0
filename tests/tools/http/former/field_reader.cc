#include "tests/tools/http/former/field_reader.h"

#include <cmath>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "engine/base/typed_duration.h"
#include "io/os/escape.h"
#include "tools/base/spelling.h"

namespace cachalot::tools::former {
namespace {

constexpr size_t kQuotedBytesMax = 64;
constexpr char kBase64Suffix[] = "_base64";

std::optional<absl::Duration> FromSeconds(double seconds) {
  if (!std::isfinite(seconds) || seconds < 0) return std::nullopt;
  return absl::Seconds(seconds);
}

}  // namespace

std::string QuoteInput(absl::string_view text) {
  return absl::StrCat("\"", Escape(text.substr(0, kQuotedBytesMax)),
                      text.size() > kQuotedBytesMax ? "..." : "", "\"");
}

FieldReader::FieldReader(const Json* object, Source source, std::string path)
    : object_(*object), source_(source), path_(std::move(path)) {}

std::optional<std::string> FieldReader::String(absl::string_view name,
                                               size_t bytes_max) {
  const Json* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  if (value->is_string())
    return Bounded(name, value->get<std::string>(), bytes_max);
  Fail(name, "must be a string");
  return std::nullopt;
}

std::optional<std::string> FieldReader::Text(absl::string_view name,
                                             size_t bytes_max) {
  constexpr size_t kAnySize = std::numeric_limits<size_t>::max();
  // Beside the encoded form the plain one is escaped, and may be longer.
  std::optional<std::string> text = String(name, kAnySize);
  asked_.back().is_text = true;
  const std::string* const encoded_name = FindEncoded(name);
  const std::optional<std::string> encoded =
      encoded_name == nullptr ? std::nullopt : String(*encoded_name, kAnySize);
  // In a query, a + that is not percent-encoded has become a space. The decoder
  // would skip it, and yield another key.
  if (encoded.has_value() &&
      !absl::Base64Unescape(source_ == Source::kQuery
                                ? absl::StrReplaceAll(*encoded, {{" ", "+"}})
                                : *encoded,
                            &text.emplace())) {
    Fail(*encoded_name, "must be in base64 (RFC 4648, section 4)");
    return std::nullopt;
  }
  if (!text.has_value()) return std::nullopt;
  return Bounded(name, *std::move(text), bytes_max);
}

std::optional<bool> FieldReader::Boolean(absl::string_view name) {
  const Json* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  if (value->is_boolean()) return value->get<bool>();
  const std::string* const text = QueryText(*value);
  bool flag = false;
  if (text != nullptr && absl::SimpleAtob(*text, &flag)) return flag;
  Fail(name, "must be true or false");
  return std::nullopt;
}

std::optional<uint32_t> FieldReader::Count(absl::string_view name,
                                           uint32_t max) {
  const std::optional<uint64_t> count = Number(name, max);
  if (!count.has_value()) return std::nullopt;
  return static_cast<uint32_t>(*count);
}

std::optional<uint64_t> FieldReader::Number(absl::string_view name,
                                            uint64_t max) {
  const Json* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  const std::string* const text = QueryText(*value);
  uint64_t count = value->is_number_unsigned() ? value->get<uint64_t>() : 0;
  const bool is_number = value->is_number_unsigned() ||
                         (text != nullptr && absl::SimpleAtoi(*text, &count));
  if (is_number && count <= max) return count;
  Fail(name, absl::StrCat("must be an integer from 0 to ", max));
  return std::nullopt;
}

std::optional<absl::Duration> FieldReader::Duration(absl::string_view name) {
  const Json* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  const auto* const text = value->get_ptr<const std::string*>();
  std::optional<absl::Duration> duration;
  double seconds = 0;
  if (value->is_number()) {
    duration = FromSeconds(value->get<double>());
  } else if (text != nullptr && absl::SimpleAtod(*text, &seconds)) {
    duration = FromSeconds(seconds);
  } else if (text != nullptr) {
    duration = ParseTypedDuration(*text);
  }
  if (!duration.has_value()) {
    Fail(name, R"(must be a duration with a unit, such as "30s" or "1500ms", )"
               "or a number of seconds, and not negative");
  }
  return duration;
}

std::optional<FencingToken> FieldReader::Token(absl::string_view name) {
  const Json* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  const std::string* const text = QueryText(*value);
  if (text != nullptr && text->empty()) return std::nullopt;
  return ToToken(name, *value);
}

std::vector<FencingToken> FieldReader::Tokens(absl::string_view name,
                                              size_t count_max) {
  std::vector<FencingToken> tokens;
  const Json* const array = FindArray(name, count_max);
  if (array == nullptr) return tokens;
  for (const Json& value : *array) {
    const std::string item = absl::StrCat(name, "[", tokens.size(), "]");
    tokens.push_back(ToToken(item, value).value_or(FencingToken()));
  }
  return tokens;
}

void FieldReader::Objects(absl::string_view name, size_t count_max,
                          absl::FunctionRef<void(FieldReader&)> read) {
  const Json* const array = FindArray(name, count_max);
  if (array == nullptr) return;
  size_t index = 0;
  for (const Json& value : *array) {
    const std::string item = absl::StrCat(name, "[", index++, "]");
    if (!value.is_object()) return Fail(item, "must be an object");
    FieldReader fields(&value, source_, absl::StrCat(path_, item, "."));
    read(fields);
    status_.Update(fields.Finish());
  }
}

void FieldReader::Fail(absl::string_view name, absl::string_view problem) {
  status_.Update(absl::InvalidArgumentError(
      absl::StrCat("\"", path_, name, "\" ", problem)));
}

absl::Status FieldReader::Finish() const {
  if (found_ == object_.size()) return status_;
  // First, because a misspelled field also looks like a missing one.
  const std::vector<std::string> known = names();
  for (auto field = object_.begin(); field != object_.end(); ++field) {
    if (!absl::c_linear_search(known, field.key())) {
      return absl::InvalidArgumentError(DescribeUnknown(field.key()));
    }
  }
  return status_;
}

const Json* FieldReader::Find(absl::string_view name) {
  asked_.push_back({name});
  for (const auto& [key, value] : object_.get_ref<const Json::object_t&>()) {
    if (key != name) continue;
    ++found_;
    return value.is_null() ? nullptr : &value;
  }
  return nullptr;
}

const std::string* FieldReader::FindEncoded(absl::string_view name) const {
  for (const auto& [key, value] : object_.get_ref<const Json::object_t&>()) {
    absl::string_view plain = key;
    if (absl::ConsumeSuffix(&plain, kBase64Suffix) && plain == name)
      return &key;
  }
  return nullptr;
}

std::vector<std::string> FieldReader::names() const {
  std::vector<std::string> names;
  for (const auto& [name, is_text] : asked_) {
    if (absl::EndsWith(name, kBase64Suffix)) continue;
    names.emplace_back(name);
    if (is_text) names.push_back(absl::StrCat(name, kBase64Suffix));
  }
  return names;
}

const Json* FieldReader::FindArray(absl::string_view name, size_t count_max) {
  const Json* const value = Find(name);
  if (value == nullptr || (value->is_array() && value->size() <= count_max))
    return value;
  Fail(name, absl::StrCat("must be an array of at most ", count_max, " items"));
  return nullptr;
}

std::optional<std::string> FieldReader::Bounded(absl::string_view name,
                                                std::string text,
                                                size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  Fail(name,
       absl::StrCat("has ", text.size(), " bytes; shorten it to ", bytes_max));
  return std::nullopt;
}

std::optional<FencingToken> FieldReader::ToToken(absl::string_view name,
                                                 const Json& value) {
  std::optional<FencingToken> token;
  if (value.is_string()) {
    token = FencingToken::Parse(value.get_ref<const std::string&>());
  } else if (value.is_number_unsigned()) {
    token = FencingToken::Parse(absl::StrCat(value.get<uint64_t>()));
  }
  if (!token.has_value()) {
    Fail(name,
         "is not a token; send the decimal string that /v1/acquire returned");
  }
  return token;
}

const std::string* FieldReader::QueryText(const Json& value) const {
  return source_ == Source::kQuery ? value.get_ptr<const std::string*>()
                                   : nullptr;
}

std::string FieldReader::DescribeUnknown(const std::string& name) const {
  const std::string text = absl::StrCat(
      "unknown ", source_ == Source::kQuery ? "parameter " : "field ",
      QuoteInput(path_ + name));
  std::vector<std::string> plain = names();
  if (plain.empty()) return absl::StrCat(text, "; this request takes none");
  const std::string intended =
      name.size() > kQuotedBytesMax ? "" : FindIntended(name, plain);
  if (!intended.empty())
    return absl::StrCat(text, "; did you mean \"", intended, "\"?");
  std::erase_if(plain, [](const std::string& each) {
    return absl::EndsWith(each, kBase64Suffix);
  });
  return absl::StrCat(text, "; use only ", absl::StrJoin(plain, ", "));
}

}  // namespace cachalot::tools::former
