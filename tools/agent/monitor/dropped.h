#ifndef TOOLS_AGENT_MONITOR_DROPPED_H_
#define TOOLS_AGENT_MONITOR_DROPPED_H_

#include <cstdint>

#include "io/telemetry/agent_status.h"

namespace cachalot::tools {

// What a member did not take in, by reason.
struct Dropped {
  const char* name;   // in JSON and metrics
  const char* words;  // after the number
  uint64_t AgentStatus::*counter;
};

inline constexpr Dropped kDropped[] = {
    {"undecodable", "undecodable", &AgentStatus::undecodable},
    {"without_key", "without a valid cluster key or signature",
     &AgentStatus::without_key},
    {"other_version", "from another protocol version",
     &AgentStatus::other_version},
    {"other_cluster", "from another cluster", &AgentStatus::other_cluster},
    {"other_name", "from a cluster with another name",
     &AgentStatus::other_name},
    {"misaddressed", "for another node", &AgentStatus::misaddressed},
    {"impersonations", "impersonating another node",
     &AgentStatus::impersonations},
    {"unasked", "unsolicited responses", &AgentStatus::unasked},
    {"strangers_refused", "from unauthenticated peers",
     &AgentStatus::strangers_refused},
    {"members_refused", "rejected member updates",
     &AgentStatus::members_refused},
    {"streams_malformed", "malformed streams", &AgentStatus::streams_malformed},
    {"streams_closed", "inbound streams closed", &AgentStatus::streams_closed},
    {"streams_refused", "streams refused", &AgentStatus::streams_refused},
    {"links_stuck", "stuck links reopened", &AgentStatus::links_stuck},
    {"local_malformed", "malformed local connections",
     &AgentStatus::local_malformed},
};

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_DROPPED_H_
