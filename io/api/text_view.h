#ifndef IO_API_TEXT_VIEW_H_
#define IO_API_TEXT_VIEW_H_

#include <cstddef>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/strings/string_view.h"

namespace cachalot {

namespace internal {
template <typename Text>
concept OnlyStandardText =
    std::is_convertible_v<const Text&, std::string_view> &&
    !std::is_convertible_v<const Text&, absl::string_view>;
}  // namespace internal

// Borrowed text in the API: an absl::string_view that also accepts a
// std::string_view. With Debian 12's Abseil, those are two unrelated types.
class TextView : public absl::string_view {
 public:
  constexpr TextView() = default;
  constexpr TextView(const char* text, size_t size)
      : absl::string_view(text, size) {}
  // Implicit, so that callers pass their strings as they are. The first one
  // also copies a TextView correctly.
  // NOLINTBEGIN(google-explicit-constructor,*-forwarding-reference-overload)
  template <typename Text>
    requires std::is_convertible_v<Text, absl::string_view>
  constexpr TextView(Text&& text)
      : absl::string_view(Convert(std::forward<Text>(text))) {}
  template <internal::OnlyStandardText Text>
  constexpr TextView(const Text& text) : TextView(FromStandard(text)) {}
  // NOLINTEND(google-explicit-constructor,*-forwarding-reference-overload)

 private:
  static constexpr absl::string_view Convert(absl::string_view text) {
    return text;
  }
  static constexpr absl::string_view FromStandard(std::string_view text) {
    return {text.data(), text.size()};
  }
};

}  // namespace cachalot

#endif  // IO_API_TEXT_VIEW_H_
