#include "tools/agent/http/json_body.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "tools/agent/http/field_reader.h"
#include "tools/base/json_text.h"

namespace cachalot::tools {
namespace {

absl::Status RefuseBody(absl::string_view problem) {
  return absl::InvalidArgumentError(absl::StrCat(
      "the body ", problem,
      R"(; send one JSON object in UTF-8, such as {"key": "report", "ttl": "30s"})"));
}

// Passes the parser's events to a FieldList, and stops at the limits.
class FieldCollector final : public Json::json_sax_t {
 public:
  // No text is longer when decoded, so all of them fit in the size of the body.
  FieldCollector(FieldList* fields, size_t body_size)
      : fields_(*fields),
        next_(fields->Allocate(body_size)),
        end_(next_ + body_size) {}

  const absl::Status& status() const { return status_; }

  bool null() override { return Add(Field::Type::kNull); }
  bool boolean(bool value) override {
    return Add(Field::Type::kBoolean, value ? "true" : "false");
  }
  // The parser calls this only for a number with a minus sign.
  bool number_integer(int64_t value) override {
    return AddNumber(value == 0 ? "-0" : absl::AlphaNum(value).Piece());
  }
  bool number_unsigned(uint64_t value) override {
    return AddNumber(absl::AlphaNum(value).Piece());
  }
  bool number_float(double /*value*/, const std::string& text) override {
    return AddNumber(text);
  }
  bool string(std::string& text) override {
    return Add(Field::Type::kString, Keep(text));
  }
  bool binary(binary_t& /*value*/) override { return false; }  // not in JSON
  bool start_object(size_t /*size*/) override {
    return Open(Field::Type::kObject);
  }
  bool start_array(size_t /*size*/) override {
    return Open(Field::Type::kArray);
  }
  bool end_object() override { return Close(); }
  bool end_array() override { return Close(); }

  bool key(std::string& name) override {
    if (fields_.innermost().size == kJsonFieldsMax) {
      return Fail(absl::StrCat("an object has more than ", kJsonFieldsMax,
                               " fields; send only the documented fields"));
    }
    if (fields_.innermost().Find(name) != nullptr) {
      return Fail(absl::StrCat("the field ", QuoteInput(name),
                               " is repeated; send it once"));
    }
    name_ = Keep(name);
    return true;
  }

  bool parse_error(size_t byte, const std::string& /*token*/,
                   const Json::exception& /*error*/) override {
    status_ = RefuseBody(absl::StrCat("is not valid JSON at byte ", byte));
    return false;
  }

 private:
  absl::string_view Keep(absl::string_view text) {
    CHECK(text.size() <= static_cast<size_t>(end_ - next_));
    const absl::string_view kept(next_, text.copy(next_, text.size()));
    next_ += kept.size();
    return kept;
  }

  bool AddNumber(absl::string_view text) {
    return Add(Field::Type::kNumber, Keep(text));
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

  bool Fail(absl::string_view error) {
    status_ = absl::InvalidArgumentError(error);
    return false;
  }

  FieldList& fields_;
  char* next_;
  const char* const end_;
  absl::string_view name_;  // of the next value
  absl::Status status_;
};

}  // namespace

absl::Status ParseJsonBody(absl::string_view body, FieldList& fields) {
  if (body.empty()) return RefuseBody("is empty");
  // The JSON parser would take a zero byte for the end of the body.
  if (absl::StrContains(body, '\0'))
    return RefuseBody("has zero bytes, as UTF-16 does");
  FieldCollector collector(&fields, body.size());
  if (!Json::sax_parse(body.data(), body.data() + body.size(), &collector))
    return collector.status();
  if (fields.root().type != Field::Type::kObject)
    return RefuseBody("is not an object");
  return absl::OkStatus();
}

}  // namespace cachalot::tools
