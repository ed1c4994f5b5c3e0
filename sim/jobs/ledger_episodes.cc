#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "sim/jobs/job_episodes.h"

namespace cachalot::sim {
namespace {

void DrawMissedTicks(JobScene& scene) {
  scene.job.policy.missed = static_cast<MissedTicks>(scene.chance.Below(3));
}

void LoadDuringAnOutage(JobScene& scene) {
  DrawMissedTicks(scene);
  const uint64_t ticks = 1 + scene.chance.Below(3);
  scene.WaitForTicks(1);
  RunnerProcess& runner =
      scene.Start(0, {[](const Request& request) {
                        return std::holds_alternative<AcquireRequest>(request);
                      },
                      Outcome::kUnavailable});
  scene.WaitForTicks(ticks);
  runner.set_obstacle({});
  runner.Configure({scene.job});
  scene.AwaitRun();
  scene.DemandDropped(JobDrop::kMissed, ticks);
  scene.Audit();
  scene.DemandTickSum();
}

void HangInARun(JobScene& scene) {
  if (scene.chance.Happens(Rate::Percent(50)))
    scene.job.policy.missed = MissedTicks::kSkip;
  const uint64_t ticks = 2 + scene.chance.Below(3);
  const absl::Duration duration = JobScene::kInterval * (2 * ticks + 1) / 2;
  scene.stage.habits().duration = {duration, duration};
  scene.WaitForTicks(1);
  scene.Start(0);
  scene.Start(1);
  if (!scene.AwaitRun()) return;
  scene.stage.habits().duration = RunHabits().duration;
  scene.Wait(JobScene::kInterval / 2);
  scene.WaitForTicks(ticks);
  scene.Wait(JobScene::kInterval / 4);
  // The latest tick can still start.
  const uint64_t dropped = ticks - 1;
  scene.DemandDropped(JobDrop::kOverlap, dropped);
  const JobStatus status = scene.status();
  scene.Demand(status.current.has_value() && status.dropped == dropped,
               "the history has the dropped ticks while the run hangs");
  if (scene.chance.Happens(Rate::Percent(50))) scene.stage.KillRunner(0);
  scene.AwaitRun(JobScene::kLease + JobScene::kInterval);
  scene.DemandDropped(JobDrop::kUnreported, 0);
  scene.DemandTickSum();
}

void DisableAndEnable(JobScene& scene) {
  DrawMissedTicks(scene);
  const uint64_t ticks = 1 + scene.chance.Below(3);
  RunnerProcess& runner = scene.Start(0);
  if (!scene.AwaitRun()) return;
  scene.Wait(JobScene::kInterval / 2);
  runner.Configure({});
  scene.WaitForTicks(ticks);
  const absl::Time next = scene.job.schedule.After(scene.stage.wall());
  const size_t count = scene.runs().size();
  runner.Configure({scene.job});
  if (!scene.AwaitRun()) return;
  scene.Demand(scene.runs()[count].order.tick == next,
               "a job that a reload adds begins with its next tick");
  scene.DemandDropped(JobDrop::kDisabled, ticks);
  scene.Audit();
  scene.DemandTickSum();
}

}  // namespace

std::vector<JobEpisode> ListLedgerEpisodes() {
  return {{"new-in-outage", LoadDuringAnOutage},
          {"hung-run", HangInARun},
          {"disabled", DisableAndEnable}};
}

}  // namespace cachalot::sim
