#ifndef TOOLS_CLI_CLIENT_AGENT_JOB_STORE_H_
#define TOOLS_CLI_CLIENT_AGENT_JOB_STORE_H_

#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "engine/jobs/job_status.h"
#include "io/local/client.h"
#include "io/os/wait_deadline.h"
#include "tools/cli/client/ask.h"

namespace cachalot::tools {

// The status of a job, through an agent. It keeps its connection until a call
// fails.
class AgentJobStore : public JobStore {
 public:
  // `job_key` is that of the job's own lock.
  AgentJobStore(ClientOptions options, absl::string_view job_key);

  absl::StatusOr<JobStatus> Read(absl::Duration patience) override;
  absl::Status Update(absl::Duration patience,
                      absl::FunctionRef<void(JobStatus&)> change) override;

 private:
  absl::StatusOr<Answer> Call(LocalRequest request,
                              const WaitDeadline& deadline);

  const ClientOptions options_;
  const std::string key_;
  std::unique_ptr<LocalClient> client_;  // null: to be connected
  size_t agent_ = 0;                     // the first to try, in the list
};

}  // namespace cachalot::tools

#endif  // TOOLS_CLI_CLIENT_AGENT_JOB_STORE_H_
