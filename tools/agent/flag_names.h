#ifndef TOOLS_AGENT_FLAG_NAMES_H_
#define TOOLS_AGENT_FLAG_NAMES_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"

namespace cachalot::tools {

// `text`, in which the library speaks of its options by the names of their
// fields ("lease.session_ttl is 1ms, must be in [1s, 24h]"), with the names of
// the agent's flags instead ("--session-ttl is 1ms, ..."). Text that does not
// begin with such a name stays as it is.
std::string NameFlags(absl::string_view text);

// `text`, and where the flags that it names were given: "--voters must be odd
// (voters: /etc/cachalot.toml:7)". `origins` is by the names without dashes.
std::string NameOrigins(absl::string_view text,
                        const std::map<std::string, std::string>& origins);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_FLAG_NAMES_H_
