#include "tools/cli/client/agent_job_store.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "io/service/status_codes.h"

namespace cachalot::tools {
namespace {

JobStatus StatusIn(const Answer& answer) {
  return JobStatus::Parse(answer.values.empty() ? "" : answer.values.front());
}

}  // namespace

AgentJobStore::AgentJobStore(ClientOptions options, absl::string_view job_key)
    : options_(std::move(options)),
      key_(absl::StrCat(job_key, kJobStatusSuffix)) {}

absl::StatusOr<JobStatus> AgentJobStore::Read(absl::Duration patience) {
  const absl::StatusOr<Answer> answer =
      Call({.operation = LocalOperation::kGet}, WaitDeadline::After(patience));
  if (!answer.ok()) return answer.status();
  return StatusIn(*answer);
}

absl::Status AgentJobStore::Update(absl::Duration patience,
                                   absl::FunctionRef<void(JobStatus&)> change) {
  const WaitDeadline deadline = WaitDeadline::After(patience);
  const absl::StatusOr<Answer> grant =
      Call({.operation = LocalOperation::kAcquire,
            .lock = {.ttl = kJobStatusTtl, .wait = patience},
            .release_on_disconnect = true},
           deadline);
  if (!grant.ok()) return grant.status();
  JobStatus status = StatusIn(*grant);
  change(status);
  absl::Status written = Call({.operation = LocalOperation::kSetValue,
                               .token = grant->token,
                               .value = status.ToString(),
                               .stays = true},
                              deadline)
                             .status();
  // Otherwise the lock ends with the connection.
  if (written.ok()) {
    Call({.operation = LocalOperation::kRelease, .token = grant->token},
         deadline)
        .IgnoreError();
  }
  return written;
}

absl::StatusOr<Answer> AgentJobStore::Call(LocalRequest request,
                                           const WaitDeadline& deadline) {
  if (client_ == nullptr || client_->IsClosed()) {
    auto client = ConnectToAgent(options_, deadline, &agent_);
    if (!client.ok()) return absl::UnavailableError(client.status().message());
    client_ = *std::move(client);
  }
  request.lock.key = key_;
  absl::StatusOr<LocalReply> reply =
      client_->Call(std::move(request), deadline.left());
  const absl::Status status =
      reply.ok() ? ToStatus(reply->answer) : reply.status();
  if (status.ok()) return std::move(reply->answer);
  client_ = nullptr;
  ++agent_;
  if (!absl::IsInvalidArgument(status)) return status;
  return absl::InvalidArgumentError(reply.ok() ? reply->answer.text
                                               : status.message());
}

}  // namespace cachalot::tools
