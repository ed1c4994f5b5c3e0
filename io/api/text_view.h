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
  template <typename Text>
  requires std::is_convertible_v<Text, absl::string_view>
  // NOLINTNEXTLINE(*-forwarding-reference-overload): it also copies correctly
  constexpr TextView(Text&& text)
      : absl::string_view(Convert(std::forward<Text>(text))) {}
  template <typename Text>
  requires(
      std::is_convertible_v<const Text&, std::string_view> &&
      !std::is_convertible_v<
          const Text&, absl::string_view>) constexpr TextView(const Text& text)
      : TextView(FromStandard(text)) {}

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
