#ifndef TOOLS_AGENT_HTTP_CURSOR_H_
#define TOOLS_AGENT_HTTP_CURSOR_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/types/lock_event.h"

namespace cachalot::tools {

// A cursor as text that needs no escaping in a URL. The empty cursor is "".
std::string FormatCursor(const EventCursor& cursor);

// The inverse of FormatCursor(); nothing for any other text.
std::optional<EventCursor> ParseCursor(absl::string_view text);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_HTTP_CURSOR_H_
