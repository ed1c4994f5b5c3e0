#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "sim/checkers/complaint.h"
#include "sim/jobs/job_episodes.h"
#include "sim/jobs/model_schedule.h"

namespace cachalot::sim {
namespace {

// Has one runner for half a second from `time` on. Returns the ticks that it
// starts.
std::vector<absl::Time> RunAt(JobScene& scene, absl::Time time) {
  const size_t count = scene.runs().size();
  scene.stage.SetWall(time);
  scene.Start(0);
  scene.Wait(absl::Milliseconds(450));
  scene.stage.StopRunners();
  std::vector<absl::Time> ticks;
  for (size_t i = count; i < scene.runs().size(); ++i)
    ticks.push_back(scene.runs()[i].order.tick);
  return ticks;
}

bool RunTick(JobScene& scene, absl::Time tick) {
  return scene.Demand(
      RunAt(scene, tick - absl::Milliseconds(200)) == std::vector{tick},
      Say("\"", scene.job.schedule.text(), "\" starts ", NameRun(tick, 1)));
}

void MissTicks(JobScene& scene) {
  const ModelSchedule model(scene.chance);
  const absl::StatusOr<CronSchedule> schedule =
      CronSchedule::Parse(model.text(), model.zone());
  if (!scene.Demand(schedule.ok(), Say("\"", model.text(), "\" is a schedule")))
    return;
  scene.job.schedule = *schedule;
  const auto policy = scene.job.policy.missed =
      static_cast<MissedTicks>(scene.chance.Below(3));
  const absl::Time first =
      model.After(scene.stage.wall() + absl::Hours(scene.chance.Below(9000)));
  if (!RunTick(scene, first)) return;
  std::vector<absl::Time> missed = {model.After(first)};
  scene.Demand(scene.status().next_tick == missed[0],
               "the status shows the next tick");
  // Drops are counted for 400 days.
  for (uint64_t i = scene.chance.Below(policy == MissedTicks::kRunAll ? 5 : 60);
       i > 0 && model.After(missed.back()) < missed[0] + absl::Hours(24 * 365);
       --i)
    missed.push_back(model.After(missed.back()));
  const absl::Time next = model.After(missed.back());
  const bool is_late = next - missed.back() > absl::Minutes(1) &&
                       scene.chance.Happens(Rate::Percent(60));
  std::vector<absl::Time> due = {missed.back()};
  if (policy == MissedTicks::kRunAll) due = missed;
  if (policy == MissedTicks::kSkip && is_late) due.clear();
  const absl::Time back = missed.back() + absl::Seconds(is_late ? 70 : 10);
  scene.Demand(RunAt(scene, back) == due,
               "the policy decides which missed ticks run");
  RunTick(scene, next);
  scene.DemandDropped(JobDrop::kMissed, missed.size() - due.size());
  scene.Audit();
}

void EditDuringAnOutage(JobScene& scene) {
  const auto draw = [&scene](const char* text) {
    return CronSchedule::Parse(
               text, absl::FixedTimeZone(
                         static_cast<int>(scene.chance.Below(3)) * 3600))
        .value();
  };
  const absl::Time hour =
      CronSchedule::Parse("@hourly").value().After(scene.stage.wall());
  const bool runs_all = scene.chance.Happens(Rate::Percent(50));
  if (runs_all) scene.job.policy.missed = MissedTicks::kRunAll;
  scene.job.schedule = draw("*/2 * * * *");
  RunTick(scene, hour);
  scene.job.schedule = draw("*/3 * * * *");
  std::vector<absl::Time> shared = {hour + absl::Minutes(12)};
  if (runs_all) shared.insert(shared.begin(), hour + absl::Minutes(6));
  scene.Demand(RunAt(scene, hour + absl::Minutes(17)) == shared,
               "only ticks of both schedules are made up for");
  scene.Demand(scene.status().dropped == 8 - shared.size(),
               "the other ticks of the former schedule are reported");
  RunTick(scene, hour + absl::Minutes(18));
  scene.Audit();
}

// The status then has a schedule that does not match the record.
void EditTwice(JobScene& scene) {
  const absl::Time hour = Every(absl::Hours(1)).After(scene.stage.wall());
  scene.job.schedule = Every(absl::Minutes(6));
  RunTick(scene, hour);
  scene.stage.Order(scene.job.name,
                    [](JobStatus& status) { status.schedule = "@every 3m"; });
  const bool has_next_tick = scene.chance.Happens(Rate::Percent(50));
  scene.job.schedule = Every(absl::Minutes(has_next_tick ? 2 : 4));
  scene.job.policy.missed = MissedTicks::kRunAll;
  std::vector<absl::Time> due;
  if (has_next_tick) due = {hour + absl::Minutes(6)};
  scene.Demand(
      RunAt(scene, hour + absl::Minutes(7)) == due,
      "a new schedule continues at the reported next tick, if it has that");
  scene.DemandDropped(JobDrop::kChanged, 1 - due.size());
  scene.Audit();
}

void FindARecordAhead(JobScene& scene) {
  scene.job.schedule = Every(absl::Minutes(1));
  const absl::Time ahead = scene.job.schedule.After(scene.stage.wall());
  RunTick(scene, ahead);
  scene.stage.SetWall(ahead - absl::Hours(1) - absl::Seconds(1));
  scene.Start(0);
  scene.Wait(JobScene::kLease / 2);
  scene.DemandLines("check the clocks", 0);
  scene.Wait(JobScene::kLease);
  scene.DemandLines("check the clocks", 1);
  scene.Demand(scene.runs().size() == 1, "no tick before the record runs");
  scene.stage.StopRunners();
  RunTick(scene, ahead - absl::Hours(4));
}

// The runner's machine, which may also have a voter, boots with a wrong clock.
void StartWithAWrongClock(JobScene& scene) {
  const absl::Duration error =
      scene.chance.Pick(
          std::vector{absl::Seconds(20), absl::Hours(1), absl::Hours(100)}) *
      scene.chance.Pick(std::vector{1, -1});
  ClockErrors errors = {
      .voter = error * scene.chance.Pick(std::vector{0, 1}),
      .is_of_leader = scene.chance.Happens(Rate::Percent(50))};
  const auto start = [&](size_t place, absl::Duration own_error) {
    errors.runner = own_error;
    scene.stage.StartRunner(place, {scene.job}, absl::ZeroDuration(), errors);
  };
  const auto demand_due_tick = [&scene](size_t place, absl::Duration bound) {
    return scene.AwaitRunOn(place, bound + JobScene::kInterval) &&
           scene.Demand(scene.runs().back().order.tick >
                            scene.stage.wall() - 2 * JobScene::kInterval,
                        "the tick that is due runs");
  };
  start(0, error);
  if (!demand_due_tick(0, JobScene::kLease)) return;
  scene.DemandLines("so jobs follow the cluster's clock", 1);
  start(1, absl::ZeroDuration());
  scene.stage.runner(0).Stop(absl::Seconds(1));
  if (!demand_due_tick(1, absl::ZeroDuration())) return;
  // Now the wrong clock meets a record.
  start(2, error);
  scene.stage.runner(1).Stop(absl::Seconds(1));
  demand_due_tick(2, JobScene::kLease);
}

}  // namespace

std::vector<JobEpisode> ListCalendarEpisodes() {
  return {{"outage", MissTicks},
          {"second-outage", MissTicks},
          {"edit", EditDuringAnOutage},
          {"two-edits", EditTwice},
          {"record-ahead", FindARecordAhead},
          {"wrong-clock", StartWithAWrongClock}};
}

}  // namespace cachalot::sim
