#ifndef TOOLS_AGENT_MONITOR_JOB_METRICS_H_
#define TOOLS_AGENT_MONITOR_JOB_METRICS_H_

#include <string>
#include <vector>

#include "engine/jobs/refused_file.h"
#include "tools/agent/monitor/job_view.h"

namespace cachalot::tools {

// The metrics of scheduled jobs, to follow those of FormatMetrics(). Retired
// jobs have none, so no alert fires for them. `jobs` is null if they cannot be
// read.
std::string FormatJobMetrics(const std::vector<JobView>* jobs,
                             bool has_more = false);

// The metric of the crontab files that runners have refused.
std::string FormatRefusedFiles(const std::vector<RefusedFile>& files);

}  // namespace cachalot::tools

#endif  // TOOLS_AGENT_MONITOR_JOB_METRICS_H_
