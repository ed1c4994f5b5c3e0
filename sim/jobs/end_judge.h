#ifndef SIM_JOBS_END_JUDGE_H_
#define SIM_JOBS_END_JUDGE_H_

#include <string>

#include "absl/time/time.h"
#include "engine/jobs/job_status.h"
#include "sim/checkers/complaint.h"
#include "sim/jobs/job_judge.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// What was ordered for the processes of one run, and which signals they got.
// Each time is the earliest of its kind, or Never().
struct EndFacts {
  RealInstant stopped_at = RealInstant::Never();  // without a drain
  // The time limit, a drain, a lost lock or an order for leftovers.
  RealInstant ordered_at = RealInstant::Never();
  RealInstant runner_died_at = RealInstant::Never();
  // Somebody else has killed the first process.
  RealInstant first_killed_at = RealInstant::Never();
  RealInstant terminated_at = RealInstant::Never();  // SIGTERM
  RealInstant killed_at = RealInstant::Never();      // SIGKILL
};

// Checks that a run whose processes are gone has got each signal when it was
// due, and not before.
Complaint CheckSignals(const SimulatedRun& run, const EndFacts& facts,
                       absl::Duration grace);

// Checks that the log and the history report exactly the runs that have got a
// signal. REQUIRES: all runners have stopped, and none was killed.
Complaint CheckForcedEnds(JobJudge& judge, const std::string& job,
                          const JobStatus& status);

}  // namespace cachalot::sim

#endif  // SIM_JOBS_END_JUDGE_H_
