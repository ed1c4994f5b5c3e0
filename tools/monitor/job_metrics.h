#ifndef TOOLS_MONITOR_JOB_METRICS_H_
#define TOOLS_MONITOR_JOB_METRICS_H_

#include <string>
#include <vector>

#include "tools/monitor/job_view.h"

namespace cachalot::tools {

// The metrics of scheduled jobs, to follow those of FormatMetrics(). Retired
// jobs have none, so no alert fires for them. `jobs` is null if they cannot be
// read.
std::string FormatJobMetrics(const std::vector<JobView>* jobs,
                             bool has_more = false);

}  // namespace cachalot::tools

#endif  // TOOLS_MONITOR_JOB_METRICS_H_
