#ifndef ENGINE_BASE_SHARED_BYTES_H_
#define ENGINE_BASE_SHARED_BYTES_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"

namespace cachalot {

// Bytes that no longer change and are owned by whoever still needs them: the
// log, a message on its way out and an order to save share one copy.
class SharedBytes {
 public:
  SharedBytes() = default;
  explicit SharedBytes(std::string bytes) {
    if (bytes.empty()) return;
    bytes_ = std::make_shared<const std::string>(std::move(bytes));
  }

  // Becomes `bytes`, and allocates only if it differs from them. Copies of the
  // result share a text that many requests repeat.
  const SharedBytes& Reuse(absl::string_view bytes) {
    if (view() != bytes) *this = SharedBytes(std::string(bytes));
    return *this;
  }

  absl::string_view view() const {
    return bytes_ == nullptr ? absl::string_view() : *bytes_;
  }
  size_t size() const { return view().size(); }
  bool empty() const { return bytes_ == nullptr; }
  std::string ToString() const { return std::string(view()); }

  friend bool operator==(const SharedBytes& a, const SharedBytes& b) {
    return a.view() == b.view();
  }

 private:
  std::shared_ptr<const std::string> bytes_;  // null if there are none
};

}  // namespace cachalot

#endif  // ENGINE_BASE_SHARED_BYTES_H_
