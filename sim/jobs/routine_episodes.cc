#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "sim/jobs/job_episodes.h"

namespace cachalot::sim {
namespace {

void RestartInTurn(JobScene& scene) {
  JobPolicy& policy = scene.job.policy;
  policy.missed = static_cast<MissedTicks>(scene.chance.Below(3));
  policy.retries = static_cast<uint32_t>(scene.chance.Below(3));
  policy.retry_delay =
      scene.chance.Between(absl::Milliseconds(20), absl::Milliseconds(600));
  policy.time_limit = absl::Seconds(scene.chance.Below(2));
  policy.spread = absl::Seconds(scene.chance.Below(2));
  policy.alert_after = absl::Hours(scene.chance.Below(2));
  scene.stage.habits() = {.duration = {absl::Milliseconds(1),
                                       absl::Milliseconds(30),
                                       Rate::Percent(25), absl::Seconds(2)}};
  scene.Start(0);
  for (size_t place = 0; place < 3; ++place) {
    scene.Start(place + 1);
    scene.Wait(scene.chance.Between(absl::Seconds(2), absl::Seconds(3)));
    scene.stage.runner(place).Stop(absl::Milliseconds(scene.chance.Below(500)));
  }
  scene.Audit();
  scene.DemandTickSum();
  for (const char* const problem :
       {"warning", "cannot", "lost ", "leaving", "retired"})
    scene.DemandLines(problem, 0);
  scene.DemandDropped(JobDrop::kUnreported, 0);
  scene.DemandDropped(JobDrop::kChanged, 0);
  if (policy.missed == MissedTicks::kRunAll)
    scene.DemandDropped(JobDrop::kReplaced, 0);
}

void OutlastTicks(JobScene& scene) {
  const absl::Duration duration = JobScene::kInterval * 7 / 2;
  scene.stage.habits().duration = {duration, duration};
  scene.WaitForTicks(1);
  RunnerProcess& runner = scene.Start(0);
  if (!scene.AwaitRunOn(0, JobScene::kInterval)) return;
  const JobStatus status = scene.status();
  const absl::Time tick = scene.runs()[0].order.tick;
  scene.Demand(status.current.has_value() && status.current->tick == tick &&
                   status.current->host == "host0" &&
                   status.next_tick == tick + JobScene::kInterval,
               "the status shows the run and the next tick");
  // Removing the job ends no run, and releases the lock after it.
  runner.Configure({});
  scene.stage.habits().duration = RunHabits().duration;
  scene.Wait(tick + JobScene::kInterval * 6 - scene.stage.wall());
  scene.Demand(scene.runs().size() == 1 && !scene.runs()[0].HasFailed(),
               "a removed job finishes its run and starts no other");
  scene.DemandLines("(with 2 more) did not start here", 1);
  // With retries, the successor reads the history before it runs a tick.
  scene.job.policy.retries = 1;
  scene.Start(1);
  scene.AwaitRunOn(1, absl::ZeroDuration());
  scene.DemandDropped(JobDrop::kOverlap, 3);
  scene.DemandDropped(JobDrop::kMissed, 2);
  scene.DemandLines("and 2 more, up to ", 1);
  scene.DemandLines("the previous run had not ended", 1);
  scene.Audit();
}

void SpreadOverHosts(JobScene& scene) {
  scene.job.schedule = Every(absl::Milliseconds(100));
  scene.stage.habits().fails = Rate::Percent(50);
  for (size_t place = 0; place < 3; ++place) scene.Start(place);
  scene.Wait(absl::Milliseconds(500));
  for (const SimulatedRun& run : scene.runs())
    scene.Demand(run.order.token == scene.runs()[0].order.token,
                 "a job stays on its host");
  scene.stage.habits().fails = Rate::Never();
  scene.job.policy.spreads_over_hosts = true;
  for (size_t place = 0; place < 2; ++place)
    scene.stage.runner(place).Configure({scene.job});
  for (const size_t place : {1U, 0U, 1U})
    scene.AwaitRunOn(place, absl::Seconds(5));
  for (const SimulatedRun& run : scene.runs())
    scene.Demand(run.host != "host2",
                 "a job does not move to a host that would keep it");
  scene.Audit();
}

void StayIdle(JobScene& scene) {
  scene.job.schedule = OnDemand();
  scene.job.policy.ttl = JobPolicy().ttl;
  const RunnerProcess& runner = scene.Start(0);
  const RunnerProcess& standby = scene.Start(1);
  scene.RunByTrigger();
  scene.Wait(absl::Seconds(1));
  const uint64_t requests = runner.request_count();
  scene.Wait(absl::Seconds(3));
  // Each renewal may end the watch.
  scene.Demand(
      runner.request_count() <= requests + 4 && standby.request_count() <= 4,
      "an idle job costs only its renewals, one inspection and one comparison "
      "of the clocks");
  scene.DemandLines("", 2);
  scene.Audit();
}

void DisagreeWithTheRunner(JobScene& scene) {
  scene.job.schedule = OnDemand();
  JobOptions other = scene.job;
  other.command = 2;
  other.schedule = Every(absl::Hours(1000));
  RunnerProcess& runner = scene.Start(0);
  scene.stage.StartRunner(1, {other});
  for (int inspection = 0; inspection < 2; ++inspection) {
    scene.stage.runner(1).Configure({other});
    scene.Wait(absl::Milliseconds(2100));
    scene.DemandLines("on host0 has another command", 1);
    scene.DemandLines("has another schedule", 1);
  }
  scene.RunByTrigger();
  const JobConflict conflict = scene.status().conflict.value_or(JobConflict());
  scene.Demand(conflict.host == "host1" && conflict.command == 2 &&
                   conflict.noted_at > scene.stage.wall() - absl::Seconds(1),
               "the status names the standby");
  scene.job.command = 2;
  runner.Configure({scene.job});
  scene.stage.runner(1).Configure({scene.job});
  scene.Wait(absl::Milliseconds(2100));
  scene.Demand(!scene.status().conflict.has_value(),
               "the standby withdraws its note");
  scene.Audit();
}

void Retire(JobScene& scene) {
  scene.job.policy.retries = 1;
  scene.job.policy.missed = MissedTicks::kRunAll;
  scene.stage.habits().fails = Rate::Percent(100);
  scene.WaitForTicks(1);
  scene.Start(0);
  scene.AwaitRunOn(0, JobScene::kInterval);
  scene.stage.habits().fails = Rate::Never();
  scene.stage.Order(scene.job.name, [&](JobStatus& status) {
    status.triggered_at = scene.stage.wall();
    status.Retire(scene.stage.wall());
  });
  scene.Wait(JobScene::kInterval * 7 / 2);
  scene.Demand(scene.runs().size() == 1, "a retired job does not run");
  scene.DemandLines("the job is retired", 1);
  scene.DemandDropped(JobDrop::kRetired, 4);
  scene.Demand(scene.status().drops.size() == 2,
               "the status has one line for the retry and one for the ticks");
  scene.stage.Order(scene.job.name, [&](JobStatus& status) {
    status.Resume(scene.stage.wall());
  });
  scene.AwaitRun();
  scene.Audit();
  scene.DemandTickSum();
}

void EditBeforeARetry(JobScene& scene) {
  JobOptions& job = scene.job;
  job.schedule = OnDemand();
  job.policy.retries = 2;
  job.policy.retry_delay = absl::Milliseconds(500);
  scene.stage.habits().fails = Rate::Percent(100);
  scene.stage.habits().duration = {absl::Milliseconds(50),
                                   absl::Milliseconds(60)};
  scene.Start(0);
  scene.RunByTrigger();
  scene.stage.StopRunners();
  scene.DemandLines("did not start here", 1);
  job.schedule = Every(absl::Hours(1000));
  RunnerProcess& runner = scene.Start(1);
  scene.AwaitRun(job.policy.retry_delay);
  scene.Demand(scene.status().current.value_or(JobRun()).attempt == 2,
               "a retry outlasts a restart and a new schedule");
  scene.Wait(absl::Milliseconds(100));
  job.policy.retries = 1;
  runner.Configure({job});
  scene.Wait(job.policy.retry_delay);
  scene.DemandDropped(JobDrop::kChanged, 1);
}

// The processes of the failed run delay the handover, and both runners stop
// meanwhile.
void StopDuringAHandover(JobScene& scene) {
  scene.job.schedule = OnDemand();
  scene.job.policy.retries = 1;
  scene.job.policy.retry_delay = absl::Milliseconds(100);
  scene.stage.habits() = {.fails = Rate::Percent(100),
                          .leaves_processes = Rate::Percent(100),
                          .is_killed = Rate::Never()};
  scene.Start(0);
  scene.Start(1);
  if (!scene.RunByTrigger()) return;
  scene.simulation.RunUntil(scene.runs()[0].CommandEnd() +
                            scene.job.policy.retry_delay +
                            SimulatedWatchdog::kGrace / 2);
  scene.Audit();
}

// Most runs have a second process, and each runner is stopped during a run.
void EndRunsInEveryWay(JobScene& scene) {
  scene.job.policy.time_limit = absl::Milliseconds(300);
  scene.job.policy.retries = static_cast<uint32_t>(scene.chance.Below(2));
  scene.job.policy.retry_delay = absl::Milliseconds(20);
  scene.stage.habits() = {
      .duration = {absl::Milliseconds(20), absl::Milliseconds(350)},
      .fails = Rate::Percent(50),
      .leaves_processes = Rate::Percent(80),
      .is_killed = Rate::Percent(70)};
  for (size_t place = 0; place < 4; ++place) {
    RunnerProcess& runner = scene.Start(place);
    scene.Wait(2 * JobScene::kInterval);
    if (!scene.AwaitRun()) return;
    runner.Stop(absl::Milliseconds(place % 2 * 10));
    scene.Await("a runner ends with its run", absl::ZeroDuration(),
                [&runner] { return runner.has_ended(); });
  }
  scene.Audit();
}

// Replaces one word of each line, or cuts the line there.
void Garble(Chance& chance, std::string& text) {
  std::vector<std::string> lines =
      absl::StrSplit(text, '\n', absl::SkipEmpty());
  for (std::string& line : lines) {
    std::vector<std::string> words = absl::StrSplit(line, ' ');
    const size_t word = 1 + chance.Below(words.size() - 1);
    words[word] = "?";
    if (chance.Happens(Rate::Percent(30))) words.resize(word + 1);
    line = absl::StrJoin(words, " ");
  }
  text = absl::StrJoin(lines, "\n");
}

void TamperWithTheStatus(JobScene& scene) {
  const std::string& name = scene.job.name;
  scene.job.schedule = OnDemand();
  scene.Start(0);
  scene.RunByTrigger();
  scene.Wait(absl::Milliseconds(100));
  scene.stage.EditStatus(
      name, [](std::string& text) { text = "of-a-later-release: 1\n"; });
  scene.Wait(JobStage::kPromptBound);
  const JobStatus status = scene.status();
  scene.Demand(
      status.runs == 1 && status.unknown_lines == "of-a-later-release: 1\n",
      "the runner restores its status, and keeps unknown lines");
  scene.stage.StopRunners();
  if (scene.chance.Happens(Rate::Percent(50))) {
    scene.stage.EditStatus(
        name, [&](std::string& text) { Garble(scene.chance, text); });
  } else {
    // As after a restore from a cluster with higher tokens.
    scene.stage.Order(name, [](JobStatus& stored) {
      stored.token = FencingToken(stored.token.number() * 2 + 1000);
    });
  }
  scene.Start(1);
  scene.RunByTrigger();
  scene.Demand(scene.status().host == "host1",
               "a new runner replaces whatever is stored");
}

}  // namespace

std::vector<JobEpisode> ListRoutineEpisodes() {
  return {
      {"restarts", RestartInTurn},         {"long-run", OutlastTicks},
      {"spread", SpreadOverHosts},         {"idle", StayIdle},
      {"conflict", DisagreeWithTheRunner}, {"retirement", Retire},
      {"retry", EditBeforeARetry},         {"handover", StopDuringAHandover},
      {"tampering", TamperWithTheStatus},  {"ends", EndRunsInEveryWay}};
}

}  // namespace cachalot::sim
