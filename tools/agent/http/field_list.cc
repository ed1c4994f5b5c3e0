#include "tools/agent/http/field_list.h"

#include <charconv>
#include <system_error>

#include "engine/base/check.h"

namespace cachalot::tools {

std::optional<uint64_t> Field::AsUnsigned() const {
  if (type != Type::kNumber) return std::nullopt;
  const char* const last = text.data() + text.size();
  uint64_t number = 0;
  const std::from_chars_result read =
      std::from_chars(text.data(), last, number);
  if (read.ec != std::errc() || read.ptr != last) return std::nullopt;
  return number;
}

FieldList::FieldList() = default;

char* FieldList::Allocate(size_t bytes) {
  CHECK(bytes_.empty());
  bytes_.resize(bytes);
  return bytes_.data();
}

void FieldList::SetString(absl::string_view name, absl::string_view text) {
  if (const Field* const field = root().Find(name)) {
    CHECK(field->descendants == 0);
    fields_[static_cast<size_t>(field - &root())] = {Field::Type::kString, name,
                                                     text};
    return;
  }
  open_ = {0};
  Add(Field::Type::kString, name, text);
  Close();
}

}  // namespace cachalot::tools
