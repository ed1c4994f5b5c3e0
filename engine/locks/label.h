#ifndef ENGINE_LOCKS_LABEL_H_
#define ENGINE_LOCKS_LABEL_H_

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/base/check.h"

namespace cachalot {

// A short text that is mostly empty, and then takes 8 bytes where a std::string
// takes 32. Each of millions of locks has two. A copyable value.
class Label {
 public:
  Label() = default;
  // REQUIRES: fewer than 2^16 bytes.
  explicit Label(absl::string_view text) {
    if (text.empty()) return;
    CHECK(text.size() <= UINT16_MAX);
    const auto size = static_cast<uint16_t>(text.size());
    bytes_ = std::make_unique<char[]>(sizeof(size) + size);
    std::memcpy(bytes_.get(), &size, sizeof(size));
    text.copy(bytes_.get() + sizeof(size), size);
  }
  Label(const Label& other) : Label(other.view()) {}
  Label(Label&&) = default;
  Label& operator=(const Label& other) { return *this = Label(other); }
  Label& operator=(Label&&) = default;

  bool empty() const { return bytes_ == nullptr; }
  size_t size() const { return view().size(); }
  // Valid until the label changes.
  absl::string_view view() const {
    if (empty()) return "";
    uint16_t size = 0;
    std::memcpy(&size, bytes_.get(), sizeof(size));
    return {bytes_.get() + sizeof(size), size};
  }
  std::string ToString() const { return std::string(view()); }

 private:
  std::unique_ptr<char[]> bytes_;  // the size, then the text; null: empty
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_LABEL_H_
