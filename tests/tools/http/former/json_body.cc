#include "tests/tools/http/former/json_body.h"

#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/tools/http/former/field_reader.h"

namespace cachalot::tools::former {
namespace {

constexpr char kSendObject[] =
    R"(send one JSON object in UTF-8, such as {"key": "report", "ttl": "30s"})";

// Builds a document as Json::parse() does, but stops at the limits.
class BoundedBuilder final : public Json::json_sax_t {
 public:
  explicit BoundedBuilder(Json* root) : next_(root) {}

  const std::string& error() const { return error_; }

  bool null() override { return Add(nullptr); }
  bool boolean(bool value) override { return Add(value); }
  bool number_integer(number_integer_t value) override { return Add(value); }
  bool number_unsigned(number_unsigned_t value) override { return Add(value); }
  bool number_float(number_float_t value, const string_t& /*text*/) override {
    return Add(value);
  }
  bool string(string_t& value) override { return Add(value); }
  bool binary(binary_t& /*value*/) override { return false; }  // not in JSON
  bool start_object(size_t /*size*/) override { return Open(Json::object()); }
  bool start_array(size_t /*size*/) override { return Open(Json::array()); }
  bool end_object() override { return Close(); }
  bool end_array() override { return Close(); }

  bool key(string_t& name) override {
    if (open_.back()->size() == kJsonFieldsMax) {
      return Fail(absl::StrCat("an object has more than ", kJsonFieldsMax,
                               " fields; send only the documented fields"));
    }
    const auto [field, is_new] = open_.back()->emplace(name, nullptr);
    if (!is_new) {
      return Fail(absl::StrCat("the field ", QuoteInput(name),
                               " is repeated; send it once"));
    }
    next_ = &*field;
    return true;
  }

  bool parse_error(size_t position, const std::string& /*token*/,
                   const Json::exception& /*error*/) override {
    return Fail(absl::StrCat("the body is not valid JSON at byte ", position,
                             "; ", kSendObject));
  }

 private:
  bool Add(Json value) {
    if (++values_ > kJsonValuesMax) {
      return Fail(
          absl::StrCat("the body has more than ", kJsonValuesMax,
                       " JSON values; send only the documented fields"));
    }
    if (!open_.empty() && open_.back()->is_array()) {
      next_ = &open_.back()->emplace_back();
    }
    *next_ = std::move(value);
    return true;
  }

  bool Open(Json container) {
    if (open_.size() == kJsonDepthMax) {
      return Fail(
          absl::StrCat("the body is nested more than ", kJsonDepthMax,
                       " levels deep; send only the documented fields"));
    }
    if (!Add(std::move(container))) return false;
    open_.push_back(next_);
    return true;
  }

  bool Close() {
    open_.pop_back();
    return true;
  }

  bool Fail(std::string error) {
    error_ = std::move(error);
    return false;
  }

  // The unfinished containers. Only the last one grows, so none of them moves.
  absl::InlinedVector<Json*, kJsonDepthMax> open_;
  Json* next_;  // where the next value goes
  size_t values_ = 0;
  std::string error_;
};

}  // namespace

absl::StatusOr<Json> ParseJsonBody(absl::string_view body) {
  const auto refuse = [](absl::string_view what) {
    return absl::InvalidArgumentError(
        absl::StrCat("the body ", what, "; ", kSendObject));
  };
  if (body.empty()) return refuse("is empty");
  // The JSON parser would take a zero byte for the end of the body.
  if (absl::StrContains(body, '\0'))
    return refuse("has zero bytes, as UTF-16 does");
  Json root;
  BoundedBuilder builder(&root);
  if (!Json::sax_parse(body.begin(), body.end(), &builder)) {
    return absl::InvalidArgumentError(builder.error());
  }
  if (!root.is_object()) return refuse("is not an object");
  return root;
}

}  // namespace cachalot::tools::former
