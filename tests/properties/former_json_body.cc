#include "tests/properties/former_json_body.h"

#include <cmath>
#include <cstdint>
#include <cstring>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "io/os/escape.h"
#include "rapidjson/reader.h"
#include "tools/agent/http/field_reader.h"
#include "tools/base/json_text.h"

namespace cachalot::tools {
namespace {

// Whether no string of `body` can decode to anything but ASCII.
bool HasOnlyAsciiStrings(absl::string_view body) {
  if (absl::StrContains(body, '\\')) return false;
  uint64_t bits = 0;
  for (; body.size() >= sizeof bits; body.remove_prefix(sizeof bits)) {
    uint64_t word = 0;
    std::memcpy(&word, body.data(), sizeof word);
    bits |= word;
  }
  for (const char byte : body) bits |= static_cast<unsigned char>(byte);
  return (bits & 0x8080808080808080) == 0;
}

// Passes the events of RapidJSON to a FieldList, and stops at the limits, which
// also bounds the parser's recursion.
//
// RapidJSON neither converts numbers nor checks UTF-8 here, because Debian's
// version 1.1.0 is not safe in either with hostile input.
class FormerCollector
    : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, FormerCollector> {
 public:
  static constexpr unsigned kFlags =
      rapidjson::kParseInsituFlag | rapidjson::kParseNumbersAsStringsFlag;

  FormerCollector(FieldList* fields, bool is_ascii)
      : fields_(*fields), is_ascii_(is_ascii) {}

  // Empty if the parser has stopped at invalid JSON.
  const std::string& error() const { return error_; }

  bool Null() { return Add(Field::Type::kNull); }
  bool Bool(bool value) {
    return Add(Field::Type::kBoolean, value ? "true" : "false");
  }
  bool RawNumber(const char* data, size_t size, bool /*copy*/) {
    double number = 0;
    return absl::SimpleAtod({data, size}, &number) && std::isfinite(number) &&
           Add(Field::Type::kNumber, {data, size});
  }
  bool String(const char* data, size_t size, bool /*copy*/) {
    return IsValid({data, size}) && Add(Field::Type::kString, {data, size});
  }
  bool StartObject() { return Open(Field::Type::kObject); }
  bool StartArray() { return Open(Field::Type::kArray); }
  bool EndObject(size_t /*size*/) { return Close(); }
  bool EndArray(size_t /*size*/) { return Close(); }

  bool Key(const char* data, size_t size, bool /*copy*/) {
    name_ = {data, size};
    if (!IsValid(name_)) return false;
    if (fields_.innermost().size == kJsonFieldsMax) {
      return Fail(absl::StrCat("an object has more than ", kJsonFieldsMax,
                               " fields; send only the documented fields"));
    }
    if (fields_.innermost().Find(name_) != nullptr) {
      return Fail(absl::StrCat("the field ", QuoteInput(name_),
                               " is repeated; send it once"));
    }
    return true;
  }

 private:
  bool IsValid(absl::string_view text) const {
    return is_ascii_ || IsUtf8(text);
  }

  bool Add(Field::Type type, absl::string_view text = {}) {
    if (fields_.size() == kJsonValuesMax) {
      return Fail(
          absl::StrCat("the body has more than ", kJsonValuesMax,
                       " JSON values; send only the documented fields"));
    }
    fields_.Add(type, std::exchange(name_, {}), text);
    return true;
  }

  bool Open(Field::Type type) {
    if (fields_.depth() < kJsonDepthMax) return Add(type);
    return Fail(absl::StrCat("the body is nested more than ", kJsonDepthMax,
                             " levels deep; send only the documented fields"));
  }

  bool Close() {
    fields_.Close();
    return true;
  }

  bool Fail(std::string error) {
    error_ = std::move(error);
    return false;
  }

  FieldList& fields_;
  const bool is_ascii_;
  absl::string_view name_;  // of the next value
  std::string error_;
};

// Finds the byte that a refusal names. RapidJSON's own offset depends on its
// version, and does not point at a byte that is not UTF-8.
struct ErrorLocator final : Json::json_sax_t {
  bool null() override { return true; }
  bool boolean(bool /*value*/) override { return true; }
  bool number_integer(number_integer_t /*value*/) override { return true; }
  bool number_unsigned(number_unsigned_t /*value*/) override { return true; }
  bool number_float(number_float_t /*value*/,
                    const string_t& /*text*/) override {
    return true;
  }
  bool string(string_t& /*value*/) override { return true; }
  bool binary(binary_t& /*value*/) override { return true; }
  bool start_object(size_t /*size*/) override { return true; }
  bool start_array(size_t /*size*/) override { return true; }
  bool end_object() override { return true; }
  bool end_array() override { return true; }
  bool key(string_t& /*name*/) override { return true; }
  bool parse_error(size_t position, const std::string& /*token*/,
                   const Json::exception& /*error*/) override {
    byte = position;
    return false;
  }

  size_t byte = 0;
};

absl::Status RefuseBody(absl::string_view problem) {
  return absl::InvalidArgumentError(absl::StrCat(
      "the body ", problem,
      R"(; send one JSON object in UTF-8, such as {"key": "report", "ttl": "30s"})"));
}

}  // namespace

absl::Status ParseJsonBodyFormerly(absl::string_view body, FieldList& fields) {
  if (body.empty()) return RefuseBody("is empty");
  // The JSON parser would take a zero byte for the end of the body.
  if (absl::StrContains(body, '\0'))
    return RefuseBody("has zero bytes, as UTF-16 does");
  char* const copy = fields.Allocate(body.size() + 1);
  absl::StripPrefix(body, "\xef\xbb\xbf").copy(copy, body.size());
  rapidjson::InsituStringStream text(copy);
  FormerCollector collector(&fields, HasOnlyAsciiStrings(body));
  const rapidjson::ParseResult result =
      rapidjson::Reader().Parse<FormerCollector::kFlags>(text, collector);
  if (!collector.error().empty())
    return absl::InvalidArgumentError(collector.error());
  if (result.IsError()) {
    ErrorLocator locator;
    // Only RapidJSON refuses a huge exponent in a small number, as in 0e999.
    const bool is_located =
        !Json::sax_parse(body.begin(), body.end(), &locator);
    return RefuseBody(
        absl::StrCat("is not valid JSON at byte ",
                     is_located ? locator.byte : result.Offset() + 1));
  }
  if (fields.root().type != Field::Type::kObject)
    return RefuseBody("is not an object");
  return absl::OkStatus();
}

}  // namespace cachalot::tools
