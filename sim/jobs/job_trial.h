#ifndef SIM_JOBS_JOB_TRIAL_H_
#define SIM_JOBS_JOB_TRIAL_H_

#include <cstddef>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/job_options.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/jobs/job_stage.h"
#include "sim/jobs/tick_sum.h"

namespace cachalot::sim {

// Runs scheduled jobs in a world of agents under faults, and demands the bounds
// of README.md. After the first violation it does nothing.
class JobTrial : public Workload {
 public:
  // It draws its jobs and faults as it runs.
  struct Options {};

  // The arguments outlive the trial.
  JobTrial(ChoiceSource* choices, Simulation* simulation, ClientWorld* clients);

  void Start(Simulation& simulation) override;

 private:
  struct Job {
    JobOptions options;
    absl::Duration interval;
    TickSum sum;
  };

  void DrawJobs();
  void StartRunner(size_t place);
  std::vector<JobOptions> ListJobs() const;
  void RunWithoutFaults();
  void DemandTick(const Job& job, absl::Time tick);
  void DemandTraces(absl::Time from);
  void CheckHistories();
  void GiveOrders();
  void FailAnAgent();
  void SlowDownLinks();
  void FailARunner();
  void SetAClock();
  void RestartARunner();
  void Reload();
  void Revoke();
  void RunStorm();
  void StopAll();

  // Runs the world for `time`. No job may stay idle for `bound` after a tick.
  void Observe(absl::string_view fault, absl::Duration time,
               absl::Duration bound);
  void Recover();
  absl::Duration LongBound() const { return 2 * ttl_ + absl::Seconds(3); }

  Simulation& simulation_;
  World& world_;
  ClientWorld& clients_;
  ChoiceSource* const choices_;
  JobStage stage_;
  Chance chance_;
  absl::Duration ttl_;
  std::vector<Job> jobs_;
  size_t runner_count_ = 0;
};

}  // namespace cachalot::sim

#endif  // SIM_JOBS_JOB_TRIAL_H_
