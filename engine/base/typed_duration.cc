#include "engine/base/typed_duration.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace cachalot {
namespace {

struct DurationUnit {
  absl::string_view names;  // each between blanks
  absl::string_view base;   // a unit of absl::ParseDuration()
  int64_t factor = 1;
};

constexpr DurationUnit kDurationUnits[] = {
    {" ns ", "ns"},
    {" us usec ", "us"},
    {" ms msec msecs millisecond milliseconds ", "ms"},
    {" s sec secs second seconds ", "s"},
    {" m min mins minute minutes ", "m"},
    {" h hr hrs hour hours ", "h"},
    {" d day days ", "h", 24},
    {" w week weeks ", "h", 168}};

// Removes the leading `characters` of `text` and the blanks after them, and
// returns the former.
absl::string_view TakeLeading(absl::string_view& text, const char* characters) {
  const absl::string_view taken =
      text.substr(0, text.find_first_not_of(characters));
  text = absl::StripLeadingAsciiWhitespace(text.substr(taken.size()));
  return taken;
}

}  // namespace

std::optional<absl::Duration> ParseTypedDuration(absl::string_view text) {
  // As the client libraries send it with each request.
  uint32_t milliseconds = 0;
  const auto [end, error] =
      std::from_chars(text.begin(), text.end(), milliseconds);
  if (error == std::errc() &&
      text.substr(static_cast<size_t>(end - text.begin())) == "ms") {
    return absl::Milliseconds(milliseconds);
  }
  const std::string lower =
      absl::AsciiStrToLower(absl::StripAsciiWhitespace(text));
  absl::string_view rest = absl::StripPrefix(lower, "+");
  if (rest == "0") return absl::ZeroDuration();
  absl::Duration sum;
  do {
    const absl::string_view number = TakeLeading(rest, "0123456789.");
    const std::string name =
        absl::StrCat(" ", TakeLeading(rest, "abcdefghijklmnopqrstuvwxyz"), " ");
    const auto* const unit =
        std::ranges::find_if(kDurationUnits, [&name](const DurationUnit& each) {
          return absl::StrContains(each.names, name);
        });
    absl::Duration part;
    if (unit == std::end(kDurationUnits) ||
        !absl::ParseDuration(absl::StrCat(number, unit->base), &part)) {
      return std::nullopt;
    }
    sum += part * unit->factor;
  } while (!rest.empty());
  if (sum == absl::InfiniteDuration()) return std::nullopt;
  return sum;
}

}  // namespace cachalot
