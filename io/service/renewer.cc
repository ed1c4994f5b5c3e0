#include "io/service/renewer.h"

#include <optional>
#include <utility>

#include "io/service/service_log.h"

namespace cachalot {

Renewer::Renewer(EngineDriver& driver, QuestionQueue::Submit submit)
    : driver_(driver),
      renewals_({.in_engine_max = kInEngineMax,
                 .questions_max = kInEngineMax,
                 .patience = driver.options().lease.request_timeout},
                std::move(submit)) {}

std::vector<std::shared_ptr<Grant>> Renewer::RenewDue(
    FastInstant now, const GrantTable& grants, LockCache& cache,
    absl::FunctionRef<RequestId()> new_request) {
  std::vector<std::shared_ptr<Grant>> to_release;
  while (renewals_.size() < kInEngineMax) {
    const std::optional<RenewalSchedule::Due> due = schedule_.TakeDue(now);
    if (!due.has_value()) break;
    std::shared_ptr<Grant> grant = grants.Find(due->grant);
    // Its holder has seen by a later look at the clock that it is lost, and
    // does not believe in it any more, whatever the cluster says.
    const bool is_lost = grant->loss_reason() == LossReason::kExpired;
    if (is_lost || (grant->is_cached() && cache.RecallIfIdle(grant->token()))) {
      to_release.push_back(std::move(grant));
    } else if (grant->TakeProgress()) {
      RenewNow(now, new_request(), grant, due->ttl);
    } else {
      schedule_.Retry(now, due->grant);
    }
  }
  return to_release;
}

void Renewer::RenewNow(FastInstant now, RequestId request,
                       const std::shared_ptr<Grant>& grant,
                       absl::Duration ttl) {
  renewals_.Ask(
      [now] { return now; }, request,
      RenewRequest{.key = grant->key(), .token = grant->token(), .ttl = ttl},
      QuestionQueue::Limit::kNone,
      [this, now, grant, ttl](const Answer& answer) {
        LogRenewed(driver_.log(), grant->key(), grant->token(), ttl, answer);
        if (answer.outcome == Outcome::kOk) {
          grant->ExtendLease(answer.lease_end);
          schedule_.Schedule(now, grant->request());
        } else {
          // What is lost has been removed from the schedule, or will be.
          schedule_.Retry(driver_.ReadClock().fast, grant->request());
          grant->NoteProgress();
        }
      });
}

}  // namespace cachalot
