#ifndef TOOLS_AGENT_JSON_JSON_WRITER_H_
#define TOOLS_AGENT_JSON_JSON_WRITER_H_

#include <concepts>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "tools/base/json_text.h"

namespace cachalot::tools {

// Appends JSON to a string, in the form of ToLine(), without building a tree.
//
// Each `write` is a function without arguments that writes the contents of an
// object or an array to the same writer.
class JsonWriter {
 public:
  // `out` must outlive the writer.
  explicit JsonWriter(std::string* out) : out_(*out) {}

  // These write a value at the top, or an item of an array.
  void Value(absl::string_view text);
  void Value(const char* text) { Value(absl::string_view(text)); }
  void Value(std::nullptr_t) { Verbatim("null"); }
  void Value(bool flag) { Verbatim(flag ? "true" : "false"); }
  void Value(std::integral auto number) {
    Verbatim(absl::AlphaNum(number).Piece());
  }
  void Value(const std::vector<std::string>& texts);
  void Object(const auto& write) { Enclose('{', write, '}'); }

  // These write a field of an object.
  void Add(absl::string_view name, const auto& value) {
    Name(name);
    Value(value);
  }
  // For text that may hold any bytes: see tools::AddText().
  void AddText(absl::string_view name, absl::string_view text);
  void AddObject(absl::string_view name, const auto& write) {
    Name(name);
    Object(write);
  }
  void AddArray(absl::string_view name, const auto& write) {
    Name(name);
    Enclose('[', write, ']');
  }
  // An array with one object for each item.
  template <typename Item>
  void AddList(absl::string_view name, const std::vector<Item>& items,
               void (*write_fields)(JsonWriter&, const Item&)) {
    AddArray(name, [&] {
      for (const Item& item : items) Object([&] { write_fields(*this, item); });
    });
  }

 private:
  void Name(absl::string_view name);
  void Verbatim(absl::string_view json);
  void BeginValue() {
    if (needs_comma_) out_ += ',';
    needs_comma_ = true;
  }
  void Enclose(char open, const auto& write, char close) {
    BeginValue();
    out_ += open;
    needs_comma_ = false;
    write();
    out_ += close;
    needs_comma_ = true;
  }

  std::string& out_;
  bool needs_comma_ = false;
};

// The text of an object with the fields that `write_fields` writes.
std::string ToJsonText(const auto& write_fields, const auto&... arguments) {
  std::string text;
  JsonWriter body(&text);
  body.Object([&] { write_fields(body, arguments...); });
  return text;
}

// REQUIRES: a JsonWriter wrote `text`.
Json ParseWritten(const std::string& text);

// The same object as a tree, for a command that combines it with others.
Json ObjectToJson(const auto& write_fields, const auto&... arguments) {
  return ParseWritten(ToJsonText(write_fields, arguments...));
}

template <typename Item>
Json ListToJson(const std::vector<Item>& items,
                void (*write_fields)(JsonWriter&, const Item&)) {
  Json list = Json::array();
  for (const Item& item : items)
    list.push_back(ObjectToJson(write_fields, item));
  return list;
}

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_JSON_JSON_WRITER_H_
