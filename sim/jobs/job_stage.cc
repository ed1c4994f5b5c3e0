#include "sim/jobs/job_stage.h"

#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/types/backup.h"

namespace cachalot::sim {

CronSchedule Every(absl::Duration interval) {
  return CronSchedule::Parse("@every " + absl::FormatDuration(interval))
      .value();
}

std::string StatusKey(const std::string& job) {
  return absl::StrCat(kCronPrefix, job, kJobStatusSuffix);
}

std::vector<HostId> ListHosts(const World& world) {
  std::vector<HostId> hosts;
  for (const HostId host : world.hosts()) hosts.push_back(host);
  return hosts;
}

CronSchedule OnDemand() { return CronSchedule::Parse("0 0 1 7 *").value(); }

JobStage::JobStage(ChoiceSource* choices, Simulation* simulation,
                   ClientWorld* clients)
    : simulation_(*simulation),
      world_(simulation->world()),
      clients_(*clients),
      choices_(choices) {}

void JobStage::Open() {
  simulation_.Wait(absl::Seconds(10));
  operator_ = clients_.Launch({.agents = ListHosts(world_)});
  clients_.Find(operator_)->set_listener([this](const Notice& notice) {
    if (const auto* const answered = std::get_if<AnswerRequest>(&notice.what))
      answer_ = answered->answer;
  });
}

void JobStage::Close() {
  runners_.clear();
  clients_.Kill(world_, operator_);
}

void JobStage::StartRunner(size_t place, const std::vector<JobOptions>& jobs,
                           absl::Duration skew_max, ClockErrors errors) {
  Chance chance(choices_, "job-runner", ++started_runners_);
  const auto rate = chance.Around0(-100, 100);
  ApplicationOptions options = {
      .clock = Clock(chance.Between(int64_t{0}, int64_t{1} << 50), rate),
      .agents = ListHosts(world_)};
  chance.Shuffle(options.agents);
  if (chance.Happens(Rate::Percent(50))) options.home = options.agents.front();
  runners_[place].reset();
  runners_[place] = std::make_unique<RunnerProcess>(
      RunnerProcess::Shared{world_, simulation_.judge(), clients_, judge_,
                            habits_, wall_shift_},
      absl::StrCat("host", place), options,
      Chance(choices_, "job-runs", started_runners_));
  errors.runner += chance.Between(absl::ZeroDuration(), skew_max);
  runners_[place]->SetClockErrors(errors);
  runners_[place]->Configure(jobs);
}

bool JobStage::StopRunners() {
  for (const auto& [place, runner] : runners_) runner->Stop(absl::Seconds(5));
  const bool have_ended = simulation_.Await(
      "all runners end", {absl::Seconds(8), kAwaitInterval}, [this] {
        return absl::c_all_of(runners_, [](const auto& runner) {
          return runner.second->has_ended() &&
                 !runner.second->has_open_requests();
        });
      });
  if (have_ended) runners_.clear();
  return have_ended;
}

void JobStage::Trigger(const std::string& job) {
  judge_.NoteTrigger(job);
  Order(job, [this](JobStatus& status) { status.triggered_at = wall(); });
}

JobStatus JobStage::ReadStatus(const std::string& job) {
  const Answer stored = Ask(GetRequest{.key = StatusKey(job)});
  return JobStatus::Parse(stored.values.empty() ? "" : stored.values.front());
}

void JobStage::Order(const std::string& job,
                     absl::FunctionRef<void(JobStatus&)> change) {
  EditStatus(job, [change](std::string& text) {
    JobStatus status = JobStatus::Parse(text);
    change(status);
    text = status.ToString();
  });
}

void JobStage::EditStatus(const std::string& job,
                          absl::FunctionRef<void(std::string&)> edit) {
  const std::string key = StatusKey(job);
  const Answer grant = Ask(AcquireRequest{
      .key = key, .ttl = kJobStatusTtl, .wait = 2 * kJobStatusTtl});
  if (grant.outcome != Outcome::kOk) return;
  std::string text = grant.values.empty() ? "" : grant.values.front();
  edit(text);
  Ask(SetValueRequest{key, grant.token, text, /*stays=*/true});
  Ask(ReleaseRequest{key, grant.token});
}

Answer JobStage::Ask(Request request) {
  answer_.reset();
  clients_.Find(operator_)->Submit(world_, std::move(request));
  simulation_.Await("an operator gets an answer",
                    {absl::Minutes(1), kAwaitInterval},
                    [this] { return answer_.has_value(); });
  return answer_.value_or(Answer());
}

absl::Time JobStage::WallAt(RealInstant at) const {
  return world_.wall_time() + RunnerProcess::kWallLead + wall_shift_ +
         (at - world_.now());
}

}  // namespace cachalot::sim
