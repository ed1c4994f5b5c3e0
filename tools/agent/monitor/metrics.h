#ifndef TOOLS_AGENT_MONITOR_METRICS_H_
#define TOOLS_AGENT_MONITOR_METRICS_H_

#include <string>

#include "io/telemetry/agent_status.h"
#include "tools/agent/monitor/process_use.h"

namespace cachalot::tools {

// Where a member stands, as metrics in Prometheus's text format, version 0.0.4.
// What each means is in tools/docs/monitoring.md; names and labels do not
// change their meaning from one version to the next.
std::string FormatMetrics(const AgentStatus& status, const ProcessUse& process);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_METRICS_H_
