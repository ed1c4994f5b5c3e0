#ifndef IO_SERVICE_RENEWER_H_
#define IO_SERVICE_RENEWER_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "io/driver/engine_driver.h"
#include "io/service/grant_table.h"
#include "io/service/lock_cache.h"
#include "io/service/question_queue.h"
#include "io/service/renewal_schedule.h"

namespace cachalot {

// Renews the locks that keep themselves. One thread.
class Renewer {
 public:
  static constexpr size_t kInEngineMax = 2048;

  // `driver` is not owned and outlives this object.
  Renewer(EngineDriver& driver, QuestionQueue::Submit submit);

  RenewalSchedule& schedule() { return schedule_; }
  // Submits the renewals that are due. Returns the grants that are to be
  // released instead: lost ones, and cached ones that nobody uses.
  std::vector<std::shared_ptr<Grant>> RenewDue(
      FastInstant now, const GrantTable& grants, LockCache& cache,
      absl::FunctionRef<RequestId()> new_request);
  // False if `request` is not a renewal of this object.
  bool OnAnswer(RequestId request, Answer& answer) {
    return renewals_.OnAnswer(request, answer);
  }
  FastInstant NextDeadline() const {
    return renewals_.size() < kInEngineMax ? schedule_.NextDeadline()
                                           : FastInstant::Never();
  }

 private:
  void RenewNow(FastInstant now, RequestId request,
                const std::shared_ptr<Grant>& grant, absl::Duration ttl);

  EngineDriver& driver_;
  RenewalSchedule schedule_;
  QuestionQueue renewals_;
};

}  // namespace cachalot

#endif  // IO_SERVICE_RENEWER_H_
