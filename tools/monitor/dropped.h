#ifndef TOOLS_MONITOR_DROPPED_H_
#define TOOLS_MONITOR_DROPPED_H_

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
    {"without_key", "without a key of the cluster", &AgentStatus::without_key},
    {"other_version", "of another version", &AgentStatus::other_version},
    {"other_cluster", "of another cluster", &AgentStatus::other_cluster},
    {"other_name", "of a cluster of another name", &AgentStatus::other_name},
    {"misaddressed", "for another node", &AgentStatus::misaddressed},
    {"impersonations", "in the name of another node",
     &AgentStatus::impersonations},
    {"unasked", "answers to nothing that was asked", &AgentStatus::unasked},
    {"strangers_refused", "of strangers", &AgentStatus::strangers_refused},
    {"members_refused", "facts about members", &AgentStatus::members_refused},
    {"streams_malformed", "malformed streams", &AgentStatus::streams_malformed},
    {"streams_closed", "streams of others closed",
     &AgentStatus::streams_closed},
    {"streams_refused", "streams refused", &AgentStatus::streams_refused},
    {"links_stuck", "links opened anew", &AgentStatus::links_stuck},
    {"local_malformed", "malformed local connections",
     &AgentStatus::local_malformed},
};

}  // namespace cachalot::tools

#endif  // TOOLS_MONITOR_DROPPED_H_
