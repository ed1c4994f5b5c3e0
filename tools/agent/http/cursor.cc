#include "tools/agent/http/cursor.h"

#include <cstdint>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace cachalot::tools {

std::string FormatCursor(const EventCursor& cursor) {
  if (cursor == EventCursor()) return "";
  return absl::StrFormat("%016x-%016x-%x-%x", cursor.cluster.high,
                         cursor.cluster.low, cursor.place.index.value(),
                         cursor.place.count);
}

std::optional<EventCursor> ParseCursor(absl::string_view text) {
  EventCursor cursor;
  if (text.empty()) return cursor;
  const std::vector<absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits('-', 3));
  uint64_t index = 0;
  if (parts.size() != 4 ||
      !absl::SimpleHexAtoi(parts[0], &cursor.cluster.high) ||
      !absl::SimpleHexAtoi(parts[1], &cursor.cluster.low) ||
      !absl::SimpleHexAtoi(parts[2], &index) ||
      !absl::SimpleHexAtoi(parts[3], &cursor.place.count)) {
    return std::nullopt;
  }
  cursor.place.index = LogIndex(index);
  if (FormatCursor(cursor) != text) return std::nullopt;
  return cursor;
}

}  // namespace cachalot::tools
