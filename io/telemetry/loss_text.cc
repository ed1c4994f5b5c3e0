#include "io/telemetry/loss_text.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "io/os/escape.h"

namespace cachalot {

std::string CountWithExamples(const std::vector<std::string>& names) {
  constexpr size_t kExamples = 5;
  constexpr size_t kExampleBytes = 40;
  std::string text = absl::StrCat(names.size());
  for (size_t i = 0; i < std::min(names.size(), kExamples); ++i)
    absl::StrAppend(&text, i == 0 ? " (" : ", ",
                    Escape(names[i].substr(0, kExampleBytes)),
                    names[i].size() > kExampleBytes ? "..." : "");
  if (!names.empty()) text += names.size() > kExamples ? ", ...)" : ")";
  return text;
}

std::string DescribeValuesOutOfService(const KeptValues& values) {
  std::vector<std::string> keys;
  keys.reserve(values.size());
  for (const KeptValue& kept : values) keys.push_back(kept.first);
  return absl::StrCat(
      "Stored values that go out of service: ", CountWithExamples(keys), ".");
}

}  // namespace cachalot
