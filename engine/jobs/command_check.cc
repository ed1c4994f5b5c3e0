#include "engine/jobs/command_check.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/types/backup.h"

namespace cachalot {
namespace {

std::string KeyOfStatus(const JobOptions& job) {
  return absl::StrCat(kCronPrefix, job.name, kJobStatusSuffix);
}

}  // namespace

void CommandCheck::Begin(const JobOptions& job, JobPort& port) {
  if (state_ != State::kIdle || job.command == 0) return;
  state_ = State::kReading;
  request_ = port.Submit(job.name, GetRequest{.key = KeyOfStatus(job)});
}

bool CommandCheck::OnAnswer(const JobTime& now, const JobOptions& job,
                            const std::string& host, RequestId request,
                            const Answer& answer, JobPort& port) {
  if (request != request_) return false;
  const State state = std::exchange(state_, State::kIdle);
  if (answer.outcome != Outcome::kOk || state == State::kWriting) {
    End(job, port);
    return true;
  }
  if (state == State::kLocking) token_ = answer.token;
  JobStatus status =
      JobStatus::Parse(answer.values.empty() ? "" : answer.values.front());
  const bool differs = status.command != 0 && status.command != job.command;
  if (!std::exchange(has_warned_, differs) && differs) {
    port.out().messages.push_back(
        {job.name, absl::StrCat("warning: the runner of ", kCronPrefix,
                                job.name, " on ", status.host,
                                " has another command, user or variables; make "
                                "them equal, or rename one of the jobs")});
  }
  if (!differs && (!note_.has_value() || status.conflict != note_)) {
    End(job, port);
  } else if (state == State::kReading) {
    state_ = State::kLocking;
    request_ = port.Submit(job.name, AcquireRequest{.key = KeyOfStatus(job),
                                                    .ttl = kJobStatusTtl,
                                                    .wait = kJobStatusTtl});
  } else {
    if (differs) note_ = {now.wall, job.command, host};
    status.conflict = differs ? note_ : std::nullopt;
    state_ = State::kWriting;
    request_ = port.Submit(
        job.name, SetValueRequest{KeyOfStatus(job), token_, status.ToString(),
                                  /*stays=*/true});
  }
  return true;
}

void CommandCheck::End(const JobOptions& job, JobPort& port) {
  if (std::exchange(state_, State::kIdle) == State::kLocking)
    port.out().withdrawals.push_back(request_);
  request_ = RequestId();
  if (token_.IsNone()) return;
  port.Submit(job.name,
              ReleaseRequest{KeyOfStatus(job), std::exchange(token_, {})});
}

}  // namespace cachalot
