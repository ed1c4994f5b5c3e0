#include "sim/jobs/job_trial.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "engine/types/backup.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kLookInterval = absl::Milliseconds(100);
constexpr absl::Duration kAwaitInterval = JobStage::kAwaitInterval;
constexpr absl::Duration kPromptBound = JobStage::kPromptBound;
constexpr absl::Duration kFailoverBound = absl::Seconds(3);
constexpr absl::Duration kSkewMax = absl::Milliseconds(20);
constexpr char kManualJob[] = "manual";

}  // namespace

JobTrial::JobTrial(ChoiceSource* choices, Simulation* simulation,
                   ClientWorld* clients)
    : simulation_(*simulation),
      world_(simulation->world()),
      clients_(*clients),
      choices_(choices),
      stage_(choices, simulation, clients),
      chance_(choices, "job-trial") {}

void JobTrial::Start(Simulation& /*simulation*/) {
  simulation_.set_subject("a job trial");
  stage_.Open();
  DrawJobs();
  runner_count_ = 2 + chance_.Below(2);
  for (size_t place = 0; place < runner_count_; ++place) StartRunner(place);
  RunWithoutFaults();
  stage_.habits().duration.tail = Rate::Percent(20);
  stage_.habits().duration.tail_max = absl::Seconds(4);
  std::vector<void (JobTrial::*)()> episodes = {
      &JobTrial::GiveOrders,     &JobTrial::FailAnAgent, &JobTrial::FailAnAgent,
      &JobTrial::SlowDownLinks,  &JobTrial::FailARunner, &JobTrial::SetAClock,
      &JobTrial::RestartARunner, &JobTrial::Reload,      &JobTrial::Revoke,
      &JobTrial::RunStorm};
  chance_.Shuffle(episodes);
  episodes.resize(4);
  for (const auto episode : episodes) {
    chance_.BeginItem();
    if (!simulation_.has_failed()) (this->*episode)();
    CheckHistories();
  }
  StopAll();
  stage_.Close();
}

void JobTrial::DrawJobs() {
  ttl_ = chance_.Pick(std::vector{JobPolicy().ttl, absl::Seconds(8)});
  for (uint64_t i = 1 + chance_.Below(2); i > 0; --i) {
    chance_.BeginItem();
    const absl::Duration interval = absl::Seconds(1 + chance_.Below(2));
    JobPolicy policy = {
        .missed = static_cast<MissedTicks>(chance_.Below(3)),
        .ttl = ttl_,
        .retries = static_cast<uint32_t>(chance_.Below(3)),
        .retry_delay =
            chance_.Between(absl::Milliseconds(80), absl::Milliseconds(200)),
        .spreads_over_hosts = chance_.Happens(Rate::Percent(40))};
    if (chance_.Happens(Rate::Percent(40)))
      policy.time_limit = absl::Seconds(1);
    if (chance_.Happens(Rate::Percent(30))) policy.spread = absl::Seconds(1);
    const JobOptions job = {absl::StrCat("job", i), Every(interval), policy};
    const absl::Time loaded_at = stage_.wall() + kSkewMax;
    jobs_.push_back(
        {job, interval, {job.name, job.schedule, loaded_at - job.delay()}});
  }
}

void JobTrial::StartRunner(size_t place) {
  stage_.StartRunner(place, ListJobs(), kSkewMax);
}

std::vector<JobOptions> JobTrial::ListJobs() const {
  std::vector<JobOptions> jobs = {{kManualJob, OnDemand(), {.ttl = ttl_}}};
  for (const Job& job : jobs_) jobs.push_back(job.options);
  return jobs;
}

// --- Without faults ----------------------------------------------------------

void JobTrial::RunWithoutFaults() {
  simulation_.Wait(absl::Seconds(1));
  const absl::Time from = stage_.wall();
  simulation_.Wait(absl::Seconds(8));
  for (const Job& job : jobs_) {
    for (absl::Time tick = job.options.schedule.After(from);
         tick < from + absl::Seconds(6); tick += job.interval) {
      DemandTick(job, tick);
    }
  }
}

void JobTrial::DemandTick(const Job& job, absl::Time tick) {
  const JobPolicy& policy = job.options.policy;
  absl::Time due = tick + job.options.delay();
  const SimulatedRun* last = nullptr;
  for (const SimulatedRun& run : stage_.judge().RunsOf(job.options.name)) {
    if (run.order.tick != tick) continue;
    const absl::Duration delay = stage_.WallAt(run.start) - due;
    simulation_.Demand(-2 * kSkewMax <= delay && delay <= kPromptBound,
                       "a run starts when it is due");
    simulation_.Demand(last == nullptr || last->host != run.host,
                       "a retry runs on another host");
    due = stage_.WallAt(run.CommandEnd()) + policy.retry_delay;
    last = &run;
  }
  simulation_.Demand(last != nullptr, "each tick runs");
  simulation_.Demand(last == nullptr || !last->HasFailed() ||
                         last->order.attempt > policy.retries,
                     "a failed run is retried");
}

// All schedules of the trial have the even seconds.
void JobTrial::DemandTraces(absl::Time from) {
  const CronSchedule shared = Every(absl::Seconds(2));
  for (const Job& job : jobs_) {
    for (absl::Time tick = shared.After(from);
         tick < stage_.wall() && !simulation_.has_failed();
         tick = shared.After(tick)) {
      simulation_.Complain(stage_.judge().CheckTrace(job.options.name, tick));
    }
  }
}

void JobTrial::CheckHistories() {
  for (const Job& job : jobs_) {
    if (simulation_.has_failed()) return;
    simulation_.Complain(
        job.sum.CheckHistory(stage_.ReadStatus(job.options.name)));
  }
}

void JobTrial::GiveOrders() {
  const size_t manual_runs = stage_.judge().RunsOf(kManualJob).size();
  stage_.Trigger(kManualJob);
  simulation_.Await(
      "a triggered job starts", {absl::Seconds(1), kAwaitInterval},
      [&] { return stage_.judge().RunsOf(kManualJob).size() > manual_runs; });

  const Job& job = jobs_.front();
  const JobJudge::Runs& runs = stage_.judge().RunsOf(job.options.name);
  stage_.Order(job.options.name,
               [this](JobStatus& status) { status.Retire(stage_.wall()); });
  const size_t count = runs.size();
  // The ticks of the retirement stay unrun if no runner sees them pass.
  const bool stops_runners = chance_.Happens(Rate::Percent(50));
  if (stops_runners) StopAll();
  simulation_.Wait(absl::Seconds(5));
  simulation_.Demand(runs.size() == count, "a retired job does not run");
  const absl::Time resumed_at = stage_.wall();
  stage_.Order(job.options.name,
               [&](JobStatus& status) { status.Resume(resumed_at); });
  for (size_t i = 0; stops_runners && i < runner_count_; ++i) StartRunner(i);
  if (!simulation_.Await("a resumed job runs",
                         {job.interval + kFailoverBound, kAwaitInterval},
                         [&] { return runs.size() > count; })) {
    return;
  }
  simulation_.Demand(
      runs[count].order.attempt > 1 ||
          runs[count].order.tick + job.options.delay() > resumed_at,
      "no tick of the retirement runs");
}

// --- Faults ------------------------------------------------------------------

void JobTrial::FailAnAgent() {
  const HostId host = chance_.Pick(ListHosts(world_));
  const absl::Duration time = absl::Seconds(8);
  const uint64_t fault = chance_.Below(3);
  if (fault == 0) {
    world_.Pause(host);
    Observe("an agent is silent", time, kFailoverBound);
    world_.Resume(host);
  } else if (fault == 1) {
    world_.Crash(host);
    Observe("an agent has crashed", time, kFailoverBound);
    world_.Start(host);
  } else {
    world_.network().Partition(world_.now(), {HostAddress(host)});
    Observe("an agent is cut off", time, absl::Seconds(5));
    world_.network().Partition(world_.now(), {});
  }
  // The cluster tolerates another failure after this.
  Observe("an agent is back", absl::Seconds(12), kFailoverBound);
}

void JobTrial::SlowDownLinks() {
  const NetworkOptions fast = world_.network().options();
  NetworkOptions slow = fast;
  slow.delay = {absl::Milliseconds(20), absl::Milliseconds(100)};
  world_.network().set_options(slow);
  clients_.connections().set_latency(
      {absl::Milliseconds(50), absl::Milliseconds(150)});
  Observe("all links are slow", absl::Seconds(15), absl::Seconds(6));
  world_.network().set_options(fast);
  clients_.connections().set_latency(ClientWorldOptions().latency);
  Observe("the links are fast again", absl::Seconds(3), absl::Seconds(6));
}

void JobTrial::FailARunner() {
  const size_t place = chance_.Below(runner_count_);
  const absl::Duration time = LongBound() + absl::Seconds(4);
  if (chance_.Happens(Rate::Percent(50))) {
    stage_.runner(place).Pause(time);
    Observe("a runner is stopped", time, LongBound());
  } else {
    stage_.KillRunner(place);
    Observe("a runner is killed", time, LongBound());
    StartRunner(place);
  }
  simulation_.Wait(kFailoverBound);
}

// One machine has a runner, a voter or both.
void JobTrial::SetAClock() {
  const size_t wrong = chance_.Below(runner_count_ + 1);
  const absl::Duration step =
      chance_.Between(absl::Seconds(10), absl::Hours(6)) *
      chance_.Pick(std::vector{1, -1});
  const bool has_voter =
      wrong == runner_count_ || chance_.Happens(Rate::Percent(50));
  const bool leads = chance_.Happens(Rate::Percent(50));
  for (size_t place = 0; place < runner_count_; ++place) {
    stage_.runner(place).SetClockErrors(
        {.runner = place == wrong ? step : absl::ZeroDuration(),
         .voter = has_voter ? step : absl::ZeroDuration(),
         .is_of_leader = leads});
  }
  Observe("a clock is set", LongBound() + absl::Seconds(4), kFailoverBound);
  for (size_t place = 0; place < runner_count_; ++place)
    stage_.runner(place).SetClockErrors({});
  Observe("the clock is right again", absl::Seconds(6), kFailoverBound);
}

void JobTrial::RestartARunner() {
  const absl::Time from = stage_.wall();
  const size_t place = chance_.Below(runner_count_);
  const absl::Duration drain = absl::Seconds(chance_.Below(3));
  stage_.runner(place).Stop(drain);
  simulation_.Await("a runner ends after its drain",
                    {drain + kPromptBound, kAwaitInterval},
                    [&] { return stage_.runner(place).has_ended(); });
  Observe("a runner has drained", absl::Seconds(6), kFailoverBound);
  DemandTraces(from);
  StartRunner(place);
}

void JobTrial::Reload() {
  const absl::Time from = stage_.wall();
  Job& job = jobs_.front();
  job.interval = absl::Seconds(3) - job.interval;
  job.options.schedule = Every(job.interval);
  job.sum.schedule = Every(absl::Seconds(2));
  job.sum.is_edited = true;
  for (size_t place = 0; place < runner_count_; ++place) {
    if (chance_.Happens(Rate::Percent(50))) stage_.runner(place).Configure({});
    simulation_.Wait(chance_.Between(absl::ZeroDuration(), absl::Seconds(2)));
    stage_.runner(place).Configure(ListJobs());
  }
  Observe("the jobs are reloaded", absl::Seconds(6), kFailoverBound);
  DemandTraces(from);
}

void JobTrial::Revoke() {
  stage_.Ask(RevokeRequest{.key = kCronPrefix + jobs_.front().options.name,
                           .reason = "simulated"});
  Observe("a lock is revoked", absl::Seconds(6), kFailoverBound);
}

// Only the judge of the runs watches.
void JobTrial::RunStorm() {
  Chance mishaps(choices_, "job-mishaps");
  clients_.set_misfortune([&mishaps](const Connections::Ends& /*ends*/) {
    mishaps.BeginItem();
    if (!mishaps.Happens(Rate::Percent(2))) return Mishap::kNone;
    return static_cast<Mishap>(
        1 + mishaps.Below(static_cast<uint64_t>(kLastConnectionMishap)));
  });
  for (int round = 0; round < 15 && !simulation_.has_failed(); ++round) {
    chance_.BeginItem();
    const size_t place = chance_.Below(runner_count_);
    const HostId host = chance_.Pick(ListHosts(world_));
    const uint64_t fault = chance_.Below(5);
    if (fault == 0) StartRunner(place);
    if (fault == 1)
      stage_.runner(place).Pause(
          chance_.Between(absl::ZeroDuration(), ttl_ * 3 / 2));
    if (fault == 2) world_.Pause(host);
    if (fault == 3)
      stage_.runner(place).SetClockErrors(
          {chance_.Between(-absl::Seconds(2), absl::Seconds(2))});
    if (fault == 4) {
      const std::string& job = chance_.Pick(jobs_).options.name;
      stage_.Trigger(job);
    }
    simulation_.Wait(chance_.Between(absl::ZeroDuration(), absl::Seconds(3)));
    if (fault == 2) world_.Resume(host);
  }
  clients_.set_misfortune(nullptr);
  for (size_t place = 0; place < runner_count_; ++place)
    stage_.runner(place).SetClockErrors({});
  simulation_.Wait(ttl_ * 3 / 2);
  Recover();
}

void JobTrial::Recover() {
  Observe("the faults have ended", LongBound() + absl::Seconds(3), LongBound());
}

void JobTrial::StopAll() {
  if (!stage_.StopRunners()) return;
  for (const Job& job : jobs_) {
    const JobStatus status = stage_.ReadStatus(job.options.name);
    const JobJudge::Runs& runs = stage_.judge().RunsOf(job.options.name);
    const JobRun* const last = status.last();
    simulation_.Demand(last != nullptr && !status.current.has_value() &&
                           !runs.empty() &&
                           last->tick == runs.back().order.tick &&
                           last->host == runs.back().host &&
                           last->attempt == runs.back().order.attempt &&
                           (last->exit_code != 0) == runs.back().HasFailed(),
                       "the status shows the last run");
    simulation_.Complain(
        Either(job.sum.CheckLog(stage_.judge()), job.sum.CheckHistory(status)));
  }
}

// --- Tools -------------------------------------------------------------------

void JobTrial::Observe(absl::string_view fault, absl::Duration time,
                       absl::Duration bound) {
  world_.NoteIntervention(fault);
  const RealInstant began = world_.now();
  while (!simulation_.has_failed() && world_.now() < began + time) {
    simulation_.Wait(kLookInterval);
    for (const Job& job : jobs_) {
      const JobJudge::Runs& runs = stage_.judge().RunsOf(job.options.name);
      const RealInstant busy_until =
          runs.empty() ? began : std::max(began, runs.back().CommandEnd());
      if (world_.now() <= busy_until + job.interval + bound) continue;
      simulation_.Demand(
          false, absl::StrCat("a tick of ", job.options.name, " starts within ",
                              absl::FormatDuration(bound), " when ", fault));
    }
  }
}

}  // namespace cachalot::sim
