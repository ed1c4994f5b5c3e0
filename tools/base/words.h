#ifndef TOOLS_BASE_WORDS_H_
#define TOOLS_BASE_WORDS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "engine/types/request.h"
#include "io/telemetry/agent_status.h"

namespace cachalot::tools {

// Prints a line on stdout, with the time of day before it. Thread-safe: lines
// do not mix.
void Say(absl::string_view what, absl::Time time = absl::Now());

// For people: "1m30s", "4.2s", "35ms", "0s".
std::string Words(absl::Duration duration);

// Until when a lock is held: "its lease has 1m50s left, its agent's session
// 8.6s, unless they are renewed".
std::string TimesLeftInWords(const LockInfo& lock);

// "alice@db1 pid 4711 (python3) for 4.2s"; empty without a client.
std::string ClientInWords(absl::string_view client, absl::Duration age);

}  // namespace cachalot::tools

#endif  // TOOLS_BASE_WORDS_H_
