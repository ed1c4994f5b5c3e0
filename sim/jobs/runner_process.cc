#include "sim/jobs/runner_process.h"

#include <algorithm>
#include <set>
#include <variant>

#include "absl/algorithm/container.h"

namespace cachalot::sim {
namespace {

constexpr int kTerminated = 143;

}  // namespace

RunnerProcess::RunnerProcess(const Shared& shared, std::string host,
                             const ApplicationOptions& options, Chance chance)
    : shared_(shared),
      host_(std::move(host)),
      clock_(options.clock),
      id_(shared.clients.Launch(options)),
      chance_(chance),
      scheduler_(host_) {
  shared_.clients.Find(id_)->set_listener(
      [this](const Notice& notice) { Hear(notice); });
}

RunnerProcess::~RunnerProcess() {
  for (const Live& live : live_)
    live.run->valid_until =
        std::min(live.run->valid_until, shared_.world.now());
  shared_.clients.Kill(shared_.world, id_);
}

JobTime RunnerProcess::Now() const {
  return {FastInstant::FromNanoseconds(clock_.At(shared_.world.now())),
          shared_.world.wall_time() + kWallLead + clock_error_};
}

RealInstant RunnerProcess::When(FastInstant instant) const {
  return instant == FastInstant::Never() ? RealInstant::Never()
                                         : clock_.When(instant.nanoseconds());
}

void RunnerProcess::Configure(const std::vector<JobOptions>& jobs) {
  for (const JobOptions& job : jobs) policies_[job.name] = job.policy;
  scheduler_.Configure(Now(), jobs);
  Wake();
}

void RunnerProcess::Stop(absl::Duration drain) {
  scheduler_.Stop(Now(), drain);
  Wake();
}

void RunnerProcess::Pause(absl::Duration time) {
  shared_.clients.Find(id_)->Pause(shared_.world.now() + time);
}

void RunnerProcess::Wake() {
  shared_.clients.Find(id_)->Run(shared_.world, this);
}

void RunnerProcess::Hear(const Notice& notice) {
  has_news_ = true;
  if (const auto* const answered = std::get_if<AnswerRequest>(&notice.what)) {
    const Answer& answer = answered->answer;
    if (answer.outcome == Outcome::kOk && answer.lease_end != FastInstant())
      valid_until_.try_emplace(answer.token, When(answer.lease_end));
    const Sent sent = requests_.extract(answered->request).mapped();
    if (sent.answer_delay == absl::ZeroDuration())
      return scheduler_.OnAnswer(Now(), sent.request, answer);
    late_answers_.emplace(shared_.world.now() + sent.answer_delay,
                          AnswerRequest{sent.request, answer});
    return;
  }
  const auto& change = std::get<NotifyHolder>(notice.what);
  const RealInstant valid_until = valid_until_[change.token] =
      When(change.lease_end);
  // The driver starts what is ordered before it passes the notice on.
  for (const StartRun& order : std::exchange(scheduler_.output().starts, {}))
    Start(order);
  for (Live& live : live_) {
    if (live.run->order.token != change.token) continue;
    if (live.run->valid_until > shared_.world.now())
      live.run->valid_until = valid_until;
    if (change.reason != LossReason::kNone) End(live);
  }
  scheduler_.OnNotice(Now(), change);
}

void RunnerProcess::RunTurn() {
  has_news_ = false;
  const RealInstant now = shared_.world.now();
  while (!late_answers_.empty() && late_answers_.begin()->first <= now) {
    const AnswerRequest late =
        late_answers_.extract(late_answers_.begin()).mapped();
    scheduler_.OnAnswer(Now(), late.request, late.answer);
  }
  CarryOut();
  ReportEnds();
  scheduler_.OnTime(Now());
  scheduler_.CheckInvariants();
  CarryOut();
  for (const Live& live : live_) {
    const absl::Duration limit = policies_.at(live.run->order.job).time_limit;
    if (limit > absl::ZeroDuration() && !live.is_reported &&
        !live.is_told_to_end &&
        now > live.run->start + limit + absl::Milliseconds(5)) {
      shared_.judge.Complain(shared_.world, HostId(1),
                             "a run exceeds its time limit");
    }
  }
}

RealInstant RunnerProcess::due() const {
  if (has_news_) return shared_.world.now();
  RealInstant due = When(scheduler_.NextDeadline());
  if (!late_answers_.empty()) due = std::min(due, late_answers_.begin()->first);
  for (const Live& live : live_)
    due = std::min(due,
                   live.is_reported ? live.run->End() : live.run->CommandEnd());
  return std::max(due, shared_.world.now());
}

void RunnerProcess::CarryOut() {
  SchedulerOutput out = std::exchange(scheduler_.output(), {});
  for (const JobMessage& message : out.messages)
    shared_.jobs.NoteMessage(message);
  for (const StartRun& order : out.starts) Start(order);
  for (const auto& [job, cause] : out.ends) {
    const bool ends_all = cause == EndProcesses::Cause::kHandOver ||
                          cause == EndProcesses::Cause::kExit;
    for (Live& live : live_) {
      if (live.run->order.job != job || (!ends_all && live.is_reported))
        continue;
      if (!ends_all) {
        live.run->is_interrupted = cause == EndProcesses::Cause::kShutdown;
        live.run->is_timed_out = cause == EndProcesses::Cause::kTimeLimit;
      }
      End(live);
    }
  }
  for (auto& [request, body] : out.requests) Submit(request, std::move(body));
  for (const auto& [sent_as, sent] : requests_) {
    if (absl::c_linear_search(out.withdrawals, sent.request))
      shared_.clients.Find(id_)->Withdraw(shared_.world, sent_as);
  }
}

void RunnerProcess::Submit(RequestId request, Request&& body) {
  ++request_count_;
  Sent sent = {request};
  if (obstacle_.affects != nullptr && obstacle_.affects(body)) {
    ++obstructed_count_;
    sent.answer_delay = obstacle_.answer_delay;
    if (obstacle_.refusal.has_value()) {
      late_answers_.emplace(
          shared_.world.now() + sent.answer_delay,
          AnswerRequest{request,
                        {.outcome = *obstacle_.refusal, .text = "obstructed"}});
      return;
    }
  }
  requests_[shared_.clients.Find(id_)->Submit(shared_.world, std::move(body))] =
      sent;
}

void RunnerProcess::Start(const StartRun& order) {
  chance_.BeginItem();
  const RunHabits& habits = shared_.habits;
  SimulatedRun run = {.order = order,
                      .host = host_,
                      .start = shared_.world.now(),
                      .valid_until = valid_until_[order.token]};
  run.end = run.command_end = run.start + chance_.Draw(habits.duration);
  if (chance_.Happens(habits.leaves_processes))
    run.end =
        run.end + chance_.Between(absl::Milliseconds(1), absl::Seconds(30));
  if (chance_.Happens(habits.fails) || !can_start_) run.exit_code = 1;
  if (const Complaint complaint =
          shared_.jobs.Check(run, policies_.at(order.job)))
    shared_.judge.Complain(shared_.world, HostId(1), *complaint);
  live_.push_back({&shared_.jobs.Add(run)});
}

void RunnerProcess::End(Live& live) {
  live.is_told_to_end = true;
  SimulatedRun& run = *live.run;
  const RealInstant by = shared_.world.now() + kGrace;
  // A run that obeys at once counts as failed, too.
  if (run.CommandEnd() > shared_.world.now()) run.exit_code = kTerminated;
  run.command_end = std::min(run.command_end, by);
  run.end = std::min(run.end, by);
}

void RunnerProcess::ReportEnds() {
  const RealInstant now = shared_.world.now();
  std::set<std::string> unused;
  for (Live& live : live_) {
    const SimulatedRun& run = *live.run;
    if (run.CommandEnd() <= now && !std::exchange(live.is_reported, true)) {
      scheduler_.OnRunEnded(
          Now(), run.order.job,
          run.valid_until < run.command_end ? kTerminated : run.exit_code,
          run.valid_until < run.command_end ? RunEnd::kInterrupted
          : can_start_                      ? RunEnd::kFinished
                                            : RunEnd::kNotStarted);
    }
    if (run.End() <= now) unused.insert(run.order.job);
  }
  std::erase_if(live_,
                [now](const Live& live) { return live.run->End() <= now; });
  for (const Live& live : live_) unused.erase(live.run->order.job);
  for (const std::string& job : unused) scheduler_.OnLockUnused(Now(), job);
}

}  // namespace cachalot::sim
