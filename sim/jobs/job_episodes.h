#ifndef SIM_JOBS_JOB_EPISODES_H_
#define SIM_JOBS_JOB_EPISODES_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/job_options.h"
#include "sim/clients/simulation.h"
#include "sim/clients/workload.h"
#include "sim/jobs/job_stage.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

// What an episode works with: one new job, which by default has a tick every
// 400 ms and a lease of 2 s. Its runs are short and succeed.
struct JobScene {
  static constexpr absl::Duration kInterval = absl::Milliseconds(400);
  static constexpr absl::Duration kLease = absl::Seconds(2);

  // Returns when it is the job's runner or a standby.
  RunnerProcess& Start(size_t place, Obstacle obstacle = {});
  void Wait(absl::Duration time) { simulation.Wait(time); }
  // Returns just after the last of them.
  void WaitForTicks(uint64_t count);
  // These return whether the run goes on. JobStage::kPromptBound is added to
  // each bound.
  bool Demand(bool is_true, absl::string_view claim) {
    return simulation.Demand(is_true, claim);
  }
  bool Await(absl::string_view claim, absl::Duration bound,
             absl::FunctionRef<bool()> is_true);
  bool AwaitRun(absl::Duration bound = kInterval);
  bool AwaitRunOn(size_t place, absl::Duration bound);
  bool RunByTrigger(absl::Duration bound = absl::ZeroDuration());
  void DemandLines(absl::string_view part, uint64_t count);
  void DemandDropped(absl::string_view reason, uint64_t count);
  // Stops the runners, and calls CheckAccounts().
  void Audit();
  // Stops the runners, and checks the TickSum since the episode began.
  void DemandTickSum();

  const JobJudge::Runs& runs() { return stage.judge().RunsOf(job.name); }
  JobStatus status() { return stage.ReadStatus(job.name); }

  Simulation& simulation;
  JobStage& stage;
  Chance chance;
  JobOptions job;
  // When the first runner was started.
  absl::Time loaded_at = absl::InfiniteFuture();
};

struct JobEpisode {
  const char* name = nullptr;
  void (*run)(JobScene&) = nullptr;
};

std::vector<JobEpisode> ListCalendarEpisodes();
std::vector<JobEpisode> ListLedgerEpisodes();
std::vector<JobEpisode> ListObstacleEpisodes();
std::vector<JobEpisode> ListRoutineEpisodes();

// Plays each episode once in a cluster without faults, where its result is
// known exactly.
class JobEpisodes : public Workload {
 public:
  struct Options {};

  // The arguments outlive this object.
  JobEpisodes(ChoiceSource* choices, Simulation* simulation,
              ClientWorld* clients)
      : choices_(choices), stage_(choices, simulation, clients) {}

  void Start(Simulation& simulation) override;

 private:
  ChoiceSource* const choices_;
  JobStage stage_;
};

}  // namespace cachalot::sim

#endif  // SIM_JOBS_JOB_EPISODES_H_
