#include "tools/agent/http/field_reader.h"

#include <algorithm>
#include <cmath>
#include <limits>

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

namespace cachalot::tools {
namespace {

constexpr size_t kQuotedBytesMax = 64;
constexpr char kBase64Suffix[] = "_base64";
constexpr char kNotAToken[] =
    "is not a token; send the decimal string that /v1/acquire returned";

std::optional<absl::Duration> DurationOf(const Field& value) {
  if (value.type == Field::Type::kString) {
    if (const auto duration = ParseTypedDuration(value.text)) return duration;
  }
  double seconds = 0;
  if (!absl::SimpleAtod(value.text, &seconds) || !std::isfinite(seconds) ||
      seconds < 0)
    return std::nullopt;
  return absl::Seconds(seconds);
}

}  // namespace

std::string QuoteInput(absl::string_view text) {
  return absl::StrCat("\"", Escape(text.substr(0, kQuotedBytesMax)),
                      text.size() > kQuotedBytesMax ? "..." : "", "\"");
}

FieldReader::FieldReader(const Field* object, Source source)
    : object_(*object), source_(source) {}

std::optional<absl::string_view> FieldReader::String(absl::string_view name,
                                                     size_t bytes_max) {
  const Field* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  if (value->type != Field::Type::kString) {
    Fail(name, "must be a string");
    return std::nullopt;
  }
  if (!CheckSize(name, value->text.size(), bytes_max)) return std::nullopt;
  return value->text;
}

std::optional<std::string> FieldReader::Text(absl::string_view name,
                                             size_t bytes_max) {
  constexpr size_t kAnySize = std::numeric_limits<size_t>::max();
  // Beside the encoded form the plain one is escaped, and may be longer.
  std::optional<std::string> text(String(name, kAnySize));
  asked_.back().is_text = true;
  const Field* const companion = FindEncoded(name);
  const std::optional<absl::string_view> encoded =
      companion == nullptr ? std::nullopt : String(companion->name, kAnySize);
  // In a query, a + that is not percent-encoded has become a space. The decoder
  // would skip it, and yield another key.
  if (encoded.has_value() &&
      !absl::Base64Unescape(source_ == Source::kQuery
                                ? absl::StrReplaceAll(*encoded, {{" ", "+"}})
                                : absl::StrCat(*encoded),
                            &text.emplace())) {
    Fail(companion->name, "must be in base64 (RFC 4648, section 4)");
    return std::nullopt;
  }
  if (text.has_value() && !CheckSize(name, text->size(), bytes_max))
    text.reset();
  return text;
}

std::optional<bool> FieldReader::Boolean(absl::string_view name) {
  const Field* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  if (value->type == Field::Type::kBoolean) return value->text == "true";
  bool flag = false;
  if (source_ == Source::kQuery && absl::SimpleAtob(value->text, &flag))
    return flag;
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
  const Field* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  std::optional<uint64_t> number = value->AsUnsigned();
  if (source_ == Source::kQuery &&
      !absl::SimpleAtoi(value->text, &number.emplace()))
    number.reset();
  if (number.has_value() && *number <= max) return number;
  Fail(name, absl::StrCat("must be an integer from 0 to ", max));
  return std::nullopt;
}

std::optional<absl::Duration> FieldReader::Duration(absl::string_view name) {
  const Field* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  const std::optional<absl::Duration> duration = DurationOf(*value);
  if (!duration.has_value()) {
    Fail(name, R"(must be a duration with a unit, such as "30s" or "1500ms", )"
               "or a number of seconds, and not negative");
  }
  return duration;
}

std::optional<FencingToken> FieldReader::Token(absl::string_view name) {
  const Field* const value = Find(name);
  if (value == nullptr) return std::nullopt;
  if (source_ == Source::kQuery && value->text.empty()) return std::nullopt;
  const std::optional<FencingToken> token = FencingToken::Parse(value->text);
  if (!token.has_value()) Fail(name, kNotAToken);
  return token;
}

std::vector<FencingToken> FieldReader::Tokens(absl::string_view name,
                                              size_t count_max) {
  std::vector<FencingToken> tokens;
  const Field* const array = FindArray(name, count_max);
  if (array == nullptr) return tokens;
  tokens.reserve(array->size);
  for (const Field& value : *array) {
    const std::optional<FencingToken> token = FencingToken::Parse(value.text);
    if (!token.has_value())
      Fail(absl::StrCat(name, "[", tokens.size(), "]"), kNotAToken);
    tokens.push_back(token.value_or(FencingToken()));
  }
  return tokens;
}

void FieldReader::Objects(absl::string_view name, size_t count_max,
                          absl::FunctionRef<void(FieldReader&)> read) {
  const Field* const array = FindArray(name, count_max);
  if (array == nullptr) return;
  size_t index = 0;
  for (const Field& value : *array) {
    if (value.type != Field::Type::kObject)
      return Fail(absl::StrCat(name, "[", index, "]"), "must be an object");
    FieldReader fields(&value, source_);
    fields.parent_ = this;
    fields.index_ = index++;
    read(fields);
    status_.Update(fields.Finish());
  }
}

void FieldReader::Fail(absl::string_view name, absl::string_view problem) {
  status_.Update(absl::InvalidArgumentError(
      absl::StrCat("\"", Path(), name, "\" ", problem)));
}

absl::Status FieldReader::Finish() const {
  if (found_ == object_.size) return status_;
  // First, because a misspelled field also looks like a missing one.
  const std::vector<std::string> known = names();
  for (const Field& field : object_) {
    if (!std::ranges::contains(known, field.name)) {
      return absl::InvalidArgumentError(
          DescribeUnknown(absl::StrCat(field.name)));
    }
  }
  return status_;
}

const Field* FieldReader::Find(absl::string_view name) {
  asked_.push_back({name});
  if (found_ == object_.size) return nullptr;
  const Field* const field = object_.Find(name);
  if (field == nullptr) return nullptr;
  ++found_;
  return field->type == Field::Type::kNull ? nullptr : field;
}

const Field* FieldReader::FindEncoded(absl::string_view name) const {
  for (const Field& field : object_) {
    absl::string_view plain = field.name;
    if (absl::ConsumeSuffix(&plain, kBase64Suffix) && plain == name)
      return &field;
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

const Field* FieldReader::FindArray(absl::string_view name, size_t count_max) {
  const Field* const value = Find(name);
  if (value == nullptr ||
      (value->type == Field::Type::kArray && value->size <= count_max))
    return value;
  Fail(name, absl::StrCat("must be an array of at most ", count_max, " items"));
  return nullptr;
}

bool FieldReader::CheckSize(absl::string_view name, size_t bytes,
                            size_t bytes_max) {
  if (bytes <= bytes_max) return true;
  Fail(name, absl::StrCat("has ", bytes, " bytes; shorten it to ", bytes_max));
  return false;
}

std::string FieldReader::Path() const {
  if (parent_ == nullptr) return "";
  return absl::StrCat(parent_->Path(), parent_->asked_.back().name, "[", index_,
                      "].");
}

std::string FieldReader::DescribeUnknown(const std::string& name) const {
  const std::string text = absl::StrCat(
      "unknown ", source_ == Source::kQuery ? "parameter " : "field ",
      QuoteInput(Path() + name));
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

}  // namespace cachalot::tools
