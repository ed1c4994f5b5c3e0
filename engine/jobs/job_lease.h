#ifndef ENGINE_JOBS_JOB_LEASE_H_
#define ENGINE_JOBS_JOB_LEASE_H_

#include <string>

#include "absl/time/time.h"
#include "engine/jobs/job_port.h"
#include "engine/types/action.h"

namespace cachalot {

// The lock of a job while a runner has it. Nothing else renews it, so a runner
// that is stopped or hangs loses it (README.md, J5).
class JobLease {
 public:
  JobLease(const JobTime& now, std::string key, const Answer& grant);

  // Renews it if that is due.
  void Advance(const JobTime& now, const std::string& job, absl::Duration ttl,
               bool is_in_use, JobPort& port);
  // False if the answer is to another request.
  bool OnAnswer(RequestId request, const Answer& answer);
  void OnNotice(const NotifyHolder& notice);
  // The cluster has refused the token.
  void NoteLost() { must_end_ = true; }
  // Counts it as lost if its validity has ended, without waiting for a notice.
  void CheckValidity(FastInstant now);
  FastInstant NextDeadline() const;

  FencingToken token() const { return token_; }
  bool AllowsStart(FastInstant now) const {
    return !must_end_ && belief_ == Belief::kHeld && now < valid_until_;
  }
  // It is lost, or must be released.
  bool must_end() const { return must_end_; }
  std::string DescribeEnd() const;

 private:
  std::string key_;
  FencingToken token_;
  FastInstant valid_until_;
  Belief belief_ = Belief::kHeld;
  bool must_end_ = false;
  LossReason reason_ = LossReason::kNone;
  std::string detail_;  // of the loss, or of the last refused renewal

  RequestId renewal_;  // that is open
  JobTime renewed_at_;
  FastInstant renew_at_;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_JOB_LEASE_H_
