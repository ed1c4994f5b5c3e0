#include "engine/jobs/job_lease.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace cachalot {
namespace {

// So that nearly a whole lease is left when an outage interrupts a run.
constexpr absl::Duration kBusyRenewalInterval = absl::Milliseconds(500);

// All runners renew idle jobs at the same times of day, so that the leader
// syncs once for all of them. At most a quarter of the lease passes.
absl::Duration IdleRenewalWait(absl::Time last, absl::Duration ttl) {
  const absl::Duration interval = ttl / 5;
  const absl::Duration since_epoch = last - absl::UnixEpoch();
  return absl::Ceil(since_epoch + interval / 4, interval) - since_epoch;
}

}  // namespace

JobLease::JobLease(const JobTime& now, std::string key, const Answer& grant)
    : key_(std::move(key)),
      token_(grant.token),
      valid_until_(grant.lease_end),
      renewed_at_(now) {}

void JobLease::Advance(const JobTime& now, const std::string& job,
                       absl::Duration ttl, bool is_in_use, JobPort& port) {
  if (must_end_ || renewal_ != RequestId()) return;
  renew_at_ = renewed_at_.fast + (is_in_use || belief_ != Belief::kHeld
                                      ? std::min(kBusyRenewalInterval, ttl / 5)
                                      : IdleRenewalWait(renewed_at_.wall, ttl));
  if (renew_at_ > now.fast) return;
  renewed_at_ = now;
  renewal_ = port.Submit(job, RenewRequest{key_, token_, ttl});
}

bool JobLease::OnAnswer(RequestId request, const Answer& answer) {
  if (request != renewal_) return false;
  renewal_ = RequestId();
  if (answer.outcome == Outcome::kOk)
    valid_until_ = std::max(valid_until_, answer.lease_end);
  if (!must_end_) detail_ = answer.text;
  must_end_ |= answer.outcome == Outcome::kNotHeld;
  return true;
}

void JobLease::OnNotice(const NotifyHolder& notice) {
  if (notice.token != token_) return;
  valid_until_ = std::max(valid_until_, notice.lease_end);
  belief_ = notice.belief;
  if (notice.reason == LossReason::kNone || reason_ != LossReason::kNone)
    return;
  must_end_ = true;
  reason_ = notice.reason;
  if (!notice.text.empty()) detail_ = notice.text;
}

void JobLease::CheckValidity(FastInstant now) {
  if (must_end_ || now < valid_until_) return;
  must_end_ = true;
  reason_ = LossReason::kExpired;
}

FastInstant JobLease::NextDeadline() const {
  return must_end_ || renewal_ != RequestId() ? FastInstant::Never()
                                              : renew_at_;
}

std::string JobLease::DescribeEnd() const {
  const char* const cause = reason_ == LossReason::kNone ? "it is not held"
                            : reason_ == LossReason::kExpired
                                ? "no agent confirmed the lock in time"
                                : LossReasonName(reason_);
  return absl::StrCat(cause, detail_.empty() ? "" : ": ", detail_);
}

}  // namespace cachalot
