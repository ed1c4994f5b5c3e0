#ifndef TOOLS_CLI_CLIENT_JOB_LIST_H_
#define TOOLS_CLI_CLIENT_JOB_LIST_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/jobs/refused_file.h"
#include "io/local/client.h"
#include "io/os/wait_deadline.h"
#include "tools/agent/monitor/job_view.h"
#include "tools/base/json_text.h"

namespace cachalot::tools {

struct JobList {
  static constexpr size_t kJobsMax = 10000;

  std::vector<JobView> jobs;               // by name
  bool more = false;                       // than kJobsMax
  std::vector<RefusedFile> refused_files;  // unless one job was asked for
};

struct JobQuery {
  std::string name;       // empty: all
  bool is_local = false;  // from the agent's own copy of the table
};

// Errors: those of LocalClient::Call() and ToStatus(). The connection may then
// have replies outstanding.
absl::StatusOr<JobList> ReadJobs(LocalClient& client, const JobQuery& query,
                                 const WaitDeadline& deadline);

// At most `count` of the jobs whose names contain `filter`, without retired
// ones. Those that have failed, are overdue or overrun come first.
std::vector<const JobView*> ChooseUrgent(const JobList& list,
                                         absl::string_view filter,
                                         size_t count);

// The jobs whose last run has failed, or that are overdue or overrun.
std::vector<const JobView*> ChooseFailing(const JobList& list);
// What is wrong with such a job, as in "its last run exited with 1 on web-1".
std::string DescribeFailure(const JobView& job);
// One problem for each.
std::vector<std::string> DescribeRefusedFiles(const JobList& list);

Json JobToJson(const JobView& job);

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_JOB_LIST_H_
