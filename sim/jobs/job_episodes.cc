#include "sim/jobs/job_episodes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/checkers/complaint.h"
#include "sim/jobs/end_judge.h"
#include "sim/jobs/job_accounts.h"
#include "sim/jobs/tick_sum.h"

namespace cachalot::sim {

RunnerProcess& JobScene::Start(size_t place, Obstacle obstacle) {
  loaded_at = std::min(loaded_at, stage.wall());
  stage.StartRunner(place, {job});
  stage.runner(place).set_obstacle(std::move(obstacle));
  Wait(absl::Milliseconds(50));
  return stage.runner(place);
}

void JobScene::WaitForTicks(uint64_t count) {
  absl::Time tick = stage.wall();
  for (uint64_t i = 0; i < count; ++i) tick = job.schedule.After(tick);
  Wait(tick + absl::Milliseconds(1) - stage.wall());
}

bool JobScene::Await(absl::string_view claim, absl::Duration bound,
                     absl::FunctionRef<bool()> is_true) {
  return simulation.Await(
      claim, {bound + JobStage::kPromptBound, JobStage::kAwaitInterval},
      is_true);
}

bool JobScene::AwaitRun(absl::Duration bound) {
  const size_t count = runs().size();
  return Await("a run starts", bound, [&] { return runs().size() > count; });
}

bool JobScene::AwaitRunOn(size_t place, absl::Duration bound) {
  const std::string host = absl::StrCat("host", place);
  return Await(Say("a run starts on ", host), bound,
               [&] { return !runs().empty() && runs().back().host == host; });
}

bool JobScene::RunByTrigger(absl::Duration bound) {
  const size_t count = runs().size();
  stage.Trigger(job.name);
  return Await("a triggered run starts", bound,
               [&] { return runs().size() > count; });
}

void JobScene::DemandLines(absl::string_view part, uint64_t count) {
  const uint64_t found = stage.judge().CountLines(job.name, part);
  Demand(found == count,
         Say(count, " lines of the log have \"", part, "\", not ", found));
}

void JobScene::DemandDropped(absl::string_view reason, uint64_t count) {
  const uint64_t found = stage.judge().CountDropped(job.name, reason);
  Demand(found == count,
         Say(count, " runs are dropped as ", reason, ", not ", found));
}

void JobScene::Audit() {
  if (!stage.StopRunners()) return;
  const Complaint of_accounts = CheckAccounts(stage, job);
  if (const Complaint complaint = Either(
          of_accounts, CheckForcedEnds(stage.judge(), job.name, status())))
    simulation.Complain(Say("the job ", job.name, ": ", *complaint));
}

void JobScene::DemandTickSum() {
  if (!stage.StopRunners()) return;
  const TickSum sum = {job.name, job.schedule, loaded_at - job.delay()};
  simulation.Complain(
      Either(sum.CheckLog(stage.judge()), sum.CheckHistory(status())));
  // In the episodes, each runner stores the runs that it starts.
  for (const JobDrop& drop : stage.judge().DropsOf(job.name)) {
    for (const SimulatedRun& run : runs()) {
      Demand(drop.reason != JobDrop::kUnreported ||
                 run.order.tick < drop.first || run.order.tick > drop.last,
             "no run is unreported");
    }
  }
}

void JobEpisodes::Start(Simulation& simulation) {
  stage_.Open();
  const absl::Time began = stage_.wall();
  uint64_t number = 0;
  for (const auto list : {ListRoutineEpisodes, ListObstacleEpisodes,
                          ListCalendarEpisodes, ListLedgerEpisodes}) {
    for (const JobEpisode& episode : list()) {
      if (simulation.has_failed()) break;
      simulation.set_subject(Say("the job episode \"", episode.name, "\""));
      simulation.world().NoteIntervention(episode.name);
      stage_.habits() = {.fails = Rate::Never(),
                         .leaves_processes = Rate::Never()};
      JobScene scene = {simulation,
                        stage_,
                        Chance(choices_, "job-episode", ++number),
                        {.name = episode.name,
                         .schedule = Every(JobScene::kInterval),
                         .policy = {.ttl = JobScene::kLease},
                         .command = 1}};
      stage_.SetWall(
          began + scene.chance.Between(absl::ZeroDuration(), absl::Hours(24)));
      episode.run(scene);
      stage_.StopRunners();
    }
  }
  stage_.Close();
}

}  // namespace cachalot::sim
