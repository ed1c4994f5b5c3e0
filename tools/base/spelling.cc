#include "tools/base/spelling.h"

#include <algorithm>
#include <numeric>

#include "absl/strings/ascii.h"

namespace cachalot::tools {
namespace {

// How many characters must be added, removed, replaced, or swapped with their
// neighbours (the optimal string alignment distance).
size_t EditDistance(absl::string_view a, absl::string_view b) {
  std::vector<std::vector<size_t>> rows(a.size() + 1,
                                        std::vector<size_t>(b.size() + 1));
  std::iota(rows[0].begin(), rows[0].end(), 0);
  for (size_t i = 1; i <= a.size(); ++i) {
    rows[i][0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      rows[i][j] =
          std::min({rows[i - 1][j] + 1, rows[i][j - 1] + 1,
                    rows[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        rows[i][j] = std::min(rows[i][j], rows[i - 2][j - 2] + 1);
      }
    }
  }
  return rows.back().back();
}

}  // namespace

std::string FindIntended(absl::string_view typed,
                         const std::vector<std::string>& names) {
  constexpr size_t kLongName = 7;
  constexpr size_t kComparedBytesMax = 64;
  const std::string lower =
      absl::AsciiStrToLower(typed.substr(0, kComparedBytesMax));
  size_t limit = lower.size() < kLongName ? 2 : 3;
  std::string intended;
  for (const std::string& name : names) {
    const size_t distance = EditDistance(lower, name);
    if (distance >= limit) continue;
    limit = distance;
    intended = name;
  }
  return intended;
}

}  // namespace cachalot::tools
