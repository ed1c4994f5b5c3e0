#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/time/time.h"
#include "engine/types/backup.h"
#include "sim/jobs/job_episodes.h"

namespace cachalot::sim {
namespace {

template <typename Kind>
bool OfStatus(const Request& request) {
  const Kind* const body = std::get_if<Kind>(&request);
  return body != nullptr && absl::EndsWith(body->key, kJobStatusSuffix);
}

template <typename Kind>
bool OfJobLock(const Request& request) {
  return std::holds_alternative<Kind>(request) && !OfStatus<Kind>(request);
}

// Between two runs, with a standby. Returns the runner.
RunnerProcess& StartPair(JobScene& scene) {
  RunnerProcess& runner = scene.Start(0);
  scene.Start(1);
  scene.AwaitRun();
  scene.Wait(absl::Milliseconds(100));
  return runner;
}

void AwaitObstruction(JobScene& scene, const RunnerProcess& runner) {
  scene.Await("the runner sends the request", JobScene::kInterval,
              [&] { return runner.obstructed_count() > 0; });
  scene.Wait(absl::Milliseconds(20));
}

void RefuseTheLock(JobScene& scene) {
  const bool is_denial = scene.chance.Happens(Rate::Percent(50));
  RunnerProcess& runner =
      scene.Start(0, {OfJobLock<AcquireRequest>,
                      is_denial ? Outcome::kInvalid : Outcome::kBusy});
  scene.Wait(absl::Milliseconds(2100));
  scene.DemandLines("cannot acquire", 1);
  scene.Demand(runner.obstructed_count() == (is_denial ? 1 : 2),
               "the runner pauses after a refusal");
  runner.set_obstacle({});
  runner.Configure({scene.job});
  scene.AwaitRun();
}

void DenyTheStatus(JobScene& scene) {
  scene.job.policy.retries = 1;
  scene.job.policy.retry_delay = absl::Milliseconds(50);
  scene.stage.habits().fails = Rate::Percent(50);
  const RunnerProcess& runner =
      scene.Start(0, {OfStatus<AcquireRequest>, Outcome::kInvalid});
  for (int tick = 0; tick < 3; ++tick) scene.AwaitRun();
  scene.DemandLines("cannot show, trigger or retire it", 1);
  scene.Demand(runner.obstructed_count() == 1,
               "the runner pauses after a denial");
  for (const SimulatedRun& run : scene.runs())
    scene.Demand(run.order.attempt == 1, "no retry starts without its claim");
}

void DenyTheWatch(JobScene& scene) {
  scene.job.schedule = OnDemand();
  const RunnerProcess& runner =
      scene.Start(0, {OfStatus<WatchRequest>, Outcome::kInvalid});
  for (int order = 0; order < 2; ++order) scene.RunByTrigger(absl::Seconds(1));
  scene.Demand(runner.obstructed_count() == 1,
               "the runner pauses after a denial");
  scene.Audit();
}

// The status delays one tick by a second, and the next ones hardly at all.
void ObstructTheStatus(JobScene& scene) {
  RunnerProcess& runner = StartPair(scene);
  runner.set_obstacle(scene.chance.Pick(std::vector<Obstacle>{
      {.affects = OfStatus<SetValueRequest>,
       .answer_delay = absl::Milliseconds(1500)},
      {.affects = OfStatus<AcquireRequest>,
       .answer_delay = absl::Milliseconds(1500)},
      {OfStatus<SetValueRequest>, Outcome::kUnavailable}}));
  scene.AwaitRun(JobScene::kInterval + absl::Seconds(1));
  for (int tick = 0; tick < 3; ++tick) scene.AwaitRun();
  scene.Demand(runner.obstructed_count() < 12,
               "the runner pauses after a failure");
  scene.DemandLines("cannot show", 0);
  runner.set_obstacle({});
  scene.Wait(absl::Milliseconds(1500));
  scene.Audit();
  scene.DemandTickSum();
}

void RefuseTheClaimOfATrigger(JobScene& scene) {
  scene.job.schedule = OnDemand();
  RunnerProcess& runner = scene.Start(0);
  runner.set_obstacle({OfStatus<SetValueRequest>, Outcome::kUnavailable});
  scene.stage.Trigger(scene.job.name);
  scene.Wait(
      scene.chance.Between(JobScene::kLease / 2, JobScene::kLease * 3 / 2));
  scene.Demand(scene.runs().empty(), "no trigger starts without its claim");
  runner.set_obstacle({});
  scene.AwaitRun();
  scene.Audit();
}

void RefuseTheRecord(JobScene& scene) {
  RunnerProcess& runner = StartPair(scene);
  const Obstacle obstacle = scene.chance.Pick(
      std::vector<Obstacle>{{OfJobLock<SetValueRequest>, Outcome::kBusy},
                            {OfJobLock<SetValueRequest>, Outcome::kUnavailable},
                            {OfJobLock<GetRequest>, Outcome::kUnavailable}});
  const bool is_full = obstacle.refusal == Outcome::kBusy;
  const size_t count = scene.runs().size();
  runner.set_obstacle(obstacle);
  scene.AwaitRunOn(1, JobScene::kInterval + JobScene::kLease);
  scene.Demand(scene.runs().size() == count + 1,
               "no tick starts without its record");
  scene.DemandLines("no tick can be recorded: obstructed; leaving", 1);
  scene.DemandLines("cannot record a tick", is_full ? 3 : 0);
  scene.Demand(
      runner.obstructed_count() >= 3 && runner.obstructed_count() <= 21,
      "the runner tries again after a pause");
  scene.Demand(scene.stage.Ask(GetRequest{.key = kCronPrefix + scene.job.name})
                   .waiters.empty(),
               "a runner that has resigned stays out");
  scene.Audit();
  scene.DemandTickSum();
}

void FailToStart(JobScene& scene) {
  scene.stage.habits().leaves_processes = Rate::Percent(50);
  StartPair(scene).FailToStartRuns();
  scene.AwaitRunOn(1, 2 * JobScene::kInterval);
  scene.DemandLines("the run could not be started", 1);
  scene.Audit();
}

// Ticks are frequent, so that one is due in the last moment of the lease.
void ObstructRenewals(JobScene& scene) {
  scene.job.schedule = Every(absl::Milliseconds(100));
  scene.stage.habits().duration = {absl::Milliseconds(1),
                                   absl::Milliseconds(2)};
  StartPair(scene).set_obstacle(scene.chance.Pick(
      std::vector<Obstacle>{{OfJobLock<RenewRequest>, Outcome::kUnavailable},
                            {.affects = OfJobLock<RenewRequest>,
                             .answer_delay = JobScene::kLease * 5 / 4}}));
  scene.AwaitRunOn(1, JobScene::kLease * 5 / 4);
  scene.DemandLines("no agent confirmed the lock in time", 1);
  for (const SimulatedRun& run : scene.runs())
    scene.Demand(run.valid_until - run.start > absl::Milliseconds(100),
                 "no run starts under a suspect lock");
}

void LearnOfALossFromAReply(JobScene& scene) {
  const bool by_renewal = scene.chance.Happens(Rate::Percent(50));
  StartPair(scene).set_obstacle(
      {by_renewal ? OfJobLock<RenewRequest> : OfJobLock<SetValueRequest>,
       Outcome::kNotHeld});
  scene.AwaitRunOn(1, 2 * JobScene::kInterval);
  scene.DemandTickSum();
}

void StopBeforeAStart(JobScene& scene) {
  RunnerProcess& runner = StartPair(scene);
  const bool is_claiming = scene.chance.Happens(Rate::Percent(50));
  const bool has_time = scene.chance.Happens(Rate::Percent(40));
  runner.set_obstacle({.affects = is_claiming ? OfStatus<SetValueRequest>
                                              : OfJobLock<SetValueRequest>,
                       .answer_delay = absl::Milliseconds(100)});
  AwaitObstruction(scene, runner);
  runner.Stop(absl::Seconds(has_time ? 1 : 0));
  scene.AwaitRunOn(1, JobScene::kInterval);
  scene.DemandDropped(JobDrop::kStopped, has_time ? 0 : 1);
  scene.Audit();
  scene.DemandTickSum();
}

void KillAfterARecord(JobScene& scene) {
  scene.job.policy.spread = absl::Milliseconds(300 * scene.chance.Below(2));
  RunnerProcess& runner = StartPair(scene);
  runner.set_obstacle({.affects = OfJobLock<SetValueRequest>,
                       .answer_delay = absl::Seconds(1)});
  AwaitObstruction(scene, runner);
  scene.stage.KillRunner(0);
  scene.AwaitRunOn(1, JobScene::kLease);
  scene.Audit();
  scene.DemandDropped(JobDrop::kUnreported, 1);
  scene.DemandTickSum();
}

void KillDuringARun(JobScene& scene) {
  scene.job.schedule = OnDemand();
  scene.job.policy.retries = 1;
  scene.stage.habits().duration = {absl::Seconds(1), absl::Seconds(1)};
  scene.Start(0);
  scene.Start(1);
  scene.RunByTrigger();
  scene.stage.KillRunner(0);
  scene.Wait(JobScene::kLease + JobStage::kPromptBound);
  scene.DemandLines("was interrupted on host0", 1);
  const JobStatus status = scene.status();
  scene.Demand(status.failures == 1 && !status.retry.has_value() &&
                   status.last() != nullptr &&
                   status.last()->exit_code == JobRun::kInterrupted &&
                   !status.last()->duration.has_value(),
               "the history shows an interrupted run, without a retry");
}

}  // namespace

std::vector<JobEpisode> ListObstacleEpisodes() {
  return {{"refused-lock", RefuseTheLock},
          {"denied-status", DenyTheStatus},
          {"denied-watch", DenyTheWatch},
          {"slow-status", ObstructTheStatus},
          {"refused-claim", RefuseTheClaimOfATrigger},
          {"refused-record", RefuseTheRecord},
          {"no-process", FailToStart},
          {"no-renewal", ObstructRenewals},
          {"not-held", LearnOfALossFromAReply},
          {"early-stop", StopBeforeAStart},
          {"killed-early", KillAfterARecord},
          {"killed", KillDuringARun}};
}

}  // namespace cachalot::sim
