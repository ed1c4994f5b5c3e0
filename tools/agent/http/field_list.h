#ifndef TOOLS_AGENT_HTTP_FIELD_LIST_H_
#define TOOLS_AGENT_HTTP_FIELD_LIST_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"

namespace cachalot::tools {

// One value of a request. The contents of an object or an array follow it in
// its FieldList, so a copy of such a field cannot be iterated.
struct Field {
  enum class Type { kNull, kBoolean, kNumber, kString, kArray, kObject };

  // Visits the fields of an object, or the items of an array.
  struct Iterator {
    const Field& operator*() const { return *field; }
    void operator++() { field += 1 + field->descendants; }
    bool operator==(const Iterator&) const = default;

    const Field* field;
  };

  Iterator begin() const { return {this + 1}; }
  Iterator end() const { return {this + 1 + descendants}; }

  // Null if this object has no such field.
  const Field* Find(absl::string_view wanted) const {
    for (const Field& field : *this) {
      if (field.name == wanted) return &field;
    }
    return nullptr;
  }

  // Nothing unless this is a number of only digits that fits.
  std::optional<uint64_t> AsUnsigned() const;

  Type type = Type::kNull;
  absl::string_view name;  // empty in an array
  // A string without its escapes, or a number or a boolean as it was sent.
  absl::string_view text;
  uint32_t size = 0;         // its own fields or items
  uint32_t descendants = 0;  // those, and all that they contain
};

// The values of one body or query in the order of their text, and the bytes
// that they refer to. A usual request fits without an allocation.
class FieldList {
 public:
  FieldList();
  FieldList(const FieldList&) = delete;
  FieldList& operator=(const FieldList&) = delete;

  // Returns room for the decoded names and texts. REQUIRES: it is the first
  // call.
  char* Allocate(size_t bytes);

  // Adds a value to the innermost open container. An object or an array stays
  // open until Close(). Both texts must last as long as this list is used.
  void Add(Field::Type type, absl::string_view name, absl::string_view text) {
    if (!open_.empty()) ++fields_[open_.back()].size;
    for (const size_t container : open_) ++fields_[container].descendants;
    if (type == Field::Type::kArray || type == Field::Type::kObject)
      open_.push_back(fields_.size());
    fields_.push_back({type, name, text});
  }
  void Close() { open_.pop_back(); }
  // Adds a string to the root, or replaces its null or string of that name.
  void SetString(absl::string_view name, absl::string_view text);

  const Field& root() const { return fields_.front(); }
  const Field& innermost() const { return fields_[open_.back()]; }
  size_t size() const { return fields_.size(); }
  size_t depth() const { return open_.size(); }

 private:
  absl::InlinedVector<char, 1024> bytes_;
  absl::InlinedVector<Field, 32> fields_;
  absl::InlinedVector<size_t, 8> open_;  // indexes of `fields_`
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_FIELD_LIST_H_
