#ifndef IO_API_TEXT_VIEW_H_
#define IO_API_TEXT_VIEW_H_

#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/strings/string_view.h"

namespace cachalot {

// Borrowed text in the API: an absl::string_view that also accepts a
// std::string_view. With Debian 12's Abseil, those are two unrelated types.
class TextView : public absl::string_view {
 public:
  constexpr TextView() = default;
  constexpr TextView(const char* text, size_t size)
      : absl::string_view(text, size) {}
  template <typename Text, typename = std::enable_if_t<
                               std::is_convertible_v<Text, absl::string_view> ||
                               std::is_convertible_v<Text, std::string_view>>>
  // NOLINTNEXTLINE(*-forwarding-reference-overload): it also copies correctly
  constexpr TextView(Text&& text)
      : absl::string_view(Borrow(std::forward<Text>(text))) {}

 private:
  template <typename Text>
  static constexpr absl::string_view Borrow(Text&& text) {
    if constexpr (std::is_convertible_v<Text, absl::string_view>) {
      return std::forward<Text>(text);
    } else {
      const std::string_view view = std::forward<Text>(text);
      return {view.data(), view.size()};
    }
  }
};

}  // namespace cachalot

#endif  // IO_API_TEXT_VIEW_H_
