#ifndef SIM_JOBS_JOB_STAGE_H_
#define SIM_JOBS_JOB_STAGE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "engine/jobs/job_status.h"
#include "sim/agents/client_world.h"
#include "sim/clients/simulation.h"
#include "sim/jobs/job_judge.h"
#include "sim/jobs/runner_process.h"

namespace cachalot::sim {

CronSchedule Every(absl::Duration interval);
// Only a trigger runs a job with this schedule.
CronSchedule OnDemand();
std::string StatusKey(const std::string& job);
std::vector<HostId> ListHosts(const World& world);

// The runners of scheduled jobs and their operator, in a world of agents.
class JobStage {
 public:
  // Without faults, what is due happens within this time.
  static constexpr absl::Duration kPromptBound = absl::Milliseconds(300);
  static constexpr absl::Duration kAwaitInterval = absl::Milliseconds(5);

  // The arguments outlive the stage.
  JobStage(ChoiceSource* choices, Simulation* simulation, ClientWorld* clients);

  // Waits until the cluster has all its voters.
  void Open();
  void Close();

  // Kills the runner that has this place. Its host is "hostPLACE", and its wall
  // clock is ahead by up to `skew_max` more than `errors` says.
  void StartRunner(size_t place, const std::vector<JobOptions>& jobs,
                   absl::Duration skew_max = absl::ZeroDuration(),
                   ClockErrors errors = {});
  void KillRunner(size_t place) { runners_.erase(place); }
  RunnerProcess& runner(size_t place) { return *runners_.at(place); }
  // Drains and removes all runners, which must leave no request open. Returns
  // whether the run goes on.
  bool StopRunners();

  // As `cachalot jobs` does.
  void Order(const std::string& job,
             absl::FunctionRef<void(JobStatus&)> change);
  void Trigger(const std::string& job);
  // As a person or another release does.
  void EditStatus(const std::string& job,
                  absl::FunctionRef<void(std::string&)> edit);
  JobStatus ReadStatus(const std::string& job);
  Answer Ask(Request request);

  // Sets the wall clocks of the operator and of later runners, so that an
  // outage of months takes no time.
  void SetWall(absl::Time time) { wall_shift_ += time - wall(); }
  absl::Time WallAt(RealInstant at) const;
  absl::Time wall() const { return WallAt(world_.now()); }
  JobJudge& judge() { return judge_; }
  RunHabits& habits() { return habits_; }

 private:
  Simulation& simulation_;
  World& world_;
  ClientWorld& clients_;
  ChoiceSource* const choices_;
  JobJudge judge_;
  RunHabits habits_;
  absl::Duration wall_shift_;
  std::map<size_t, std::unique_ptr<RunnerProcess>> runners_;
  uint64_t started_runners_ = 0;
  ApplicationId operator_;
  std::optional<Answer> answer_;  // for the operator
};

}  // namespace cachalot::sim

#endif  // SIM_JOBS_JOB_STAGE_H_
