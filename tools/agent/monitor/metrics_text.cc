#include "tools/agent/monitor/metrics_text.h"

#include <array>
#include <charconv>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "io/os/escape.h"

namespace cachalot::tools {

void MetricsText::Begin(absl::string_view name, absl::string_view help,
                        absl::string_view type) {
  name_ = std::string{name};
  absl::StrAppend(&text_, "# HELP ", name, " ", help, "\n# TYPE ", name, " ",
                  type, "\n");
}

std::string MetricsText::Format(double number) {
  if (std::isinf(number)) return number > 0 ? "+Inf" : "-Inf";
  std::array<char, 400> digits;  // the longest double without an exponent
  return {digits.data(), std::to_chars(digits.begin(), digits.end(), number,
                                       std::chars_format::fixed)
                             .ptr};
}

void MetricsText::AddSample(const Labels& labels, double value,
                            absl::string_view suffix) {
  absl::StrAppend(&text_, name_, suffix);
  const char* separator = "{";
  for (const auto& [name, bytes] : labels) {
    // Escape() leaves only UTF-8, and no line feed.
    absl::StrAppend(
        &text_, std::exchange(separator, ","), name, "=\"",
        absl::StrReplaceAll(Escape(bytes), {{"\\", "\\\\"}, {"\"", "\\\""}}),
        "\"");
  }
  absl::StrAppend(&text_, labels.empty() ? " " : "} ", Format(value), "\n");
}

}  // namespace cachalot::tools
