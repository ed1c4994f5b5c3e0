#include "sim/jobs/runner_process.h"

#include <algorithm>
#include <set>
#include <variant>

namespace cachalot::sim {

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
  for (Live& live : live_) {
    live.watchdog.KillForDeadRunner(shared_.world.now());
    Check(live);
  }
  shared_.clients.Kill(shared_.world, id_);
}

absl::Time RunnerProcess::RightTime() const {
  return shared_.world.wall_time() + kWallLead + shared_.wall_shift;
}

// The members' own clocks begin in 1970, and so cannot be set back.
void RunnerProcess::ShiftClocks(std::vector<int64_t>& voter_clocks) const {
  if (voter_clocks.empty()) return;
  for (int64_t& clock : voter_clocks)
    clock += absl::ToInt64Nanoseconds(kWallLead + shared_.wall_shift);
  (clock_errors_.is_of_leader ? voter_clocks.back() : voter_clocks.front()) +=
      absl::ToInt64Nanoseconds(clock_errors_.voter);
}

JobTime RunnerProcess::Now() const {
  return {FastInstant::FromNanoseconds(clock_.At(shared_.world.now())),
          RightTime() + clock_errors_.runner};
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
  if (drain == absl::ZeroDuration()) {
    for (Live& live : live_) live.watchdog.Stop(shared_.world.now());
  }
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
    Answer answer = answered->answer;
    ShiftClocks(answer.voter_clocks);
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
    SimulatedRun& run = live.watchdog.run();
    if (run.order.token != change.token) continue;
    const RealInstant now = shared_.world.now();
    live.watchdog.AdvanceTo(now);
    if (run.valid_until > now) run.valid_until = std::max(valid_until, now);
    if (change.reason != LossReason::kNone)
      live.watchdog.End(now, EndCause::kLockLost);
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
}

RealInstant RunnerProcess::due() const {
  if (has_news_) return shared_.world.now();
  RealInstant due = When(scheduler_.NextDeadline());
  if (!late_answers_.empty()) due = std::min(due, late_answers_.begin()->first);
  for (const Live& live : live_) {
    // An order or a notice may have found the run over.
    if (live.watchdog.lifecycle().phase() == RunLifecycle::Phase::kGone ||
        live.watchdog.lifecycle().is_over() != live.is_reported)
      return shared_.world.now();
    due = std::min(due, live.watchdog.due());
  }
  return std::max(due, shared_.world.now());
}

void RunnerProcess::CarryOut() {
  SchedulerOutput out = std::exchange(scheduler_.output(), {});
  for (const JobMessage& message : out.messages)
    shared_.jobs.NoteMessage(message);
  for (const StartRun& order : out.starts) Start(order);
  for (const EndProcesses& order : out.ends) {
    const bool ends_all = order.cause == EndProcesses::Cause::kHandOver ||
                          order.cause == EndProcesses::Cause::kExit;
    for (Live& live : live_) {
      if (live.watchdog.run().order.job == order.job &&
          (ends_all || !live.is_reported))
        live.watchdog.End(shared_.world.now(), CauseOf(order));
    }
  }
  for (auto& [request, body] : out.requests) Submit(request, std::move(body));
  for (const auto& [sent_as, sent] : requests_) {
    if (std::ranges::contains(out.withdrawals, sent.request))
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
  if (chance_.Happens(habits.fails) || !can_start_) run.exit_code = 1;
  if (run.exit_code != 0 && can_start_ && chance_.Happens(habits.is_killed)) {
    run.exit_code = chance_.Pick(std::vector{143, 137, 124});
    run.ends_by_itself = false;
  }
  run.has_daemon = chance_.Happens(Rate::Percent(50));
  if (chance_.Happens(habits.leaves_processes)) {
    // Background work delays the next run, so it takes as long as other work.
    run.end = run.end +
              (run.ends_by_itself && !run.has_daemon
                   ? chance_.Draw(habits.duration)
                   : chance_.Between(absl::Milliseconds(1), absl::Seconds(30)));
  }
  // Some processes need longer than the grace, and some daemons never exit.
  SimulatedWatchdog::Processes processes = {
      chance_.Between(absl::Milliseconds(1), absl::Milliseconds(80)),
      chance_.Between(absl::Milliseconds(30), absl::Milliseconds(80))};
  if (run.has_daemon && chance_.Happens(Rate::Percent(50)))
    processes.second_delay = absl::InfiniteDuration();
  if (const Complaint complaint =
          shared_.jobs.Check(run, policies_.at(order.job), RightTime()))
    shared_.judge.Complain(shared_.world, HostId(1), *complaint);
  live_.push_back(
      {SimulatedWatchdog(&shared_.jobs.Add(run), clock_, processes)});
}

void RunnerProcess::Check(const Live& live) const {
  if (const Complaint complaint = live.watchdog.Check())
    shared_.judge.Complain(shared_.world, HostId(1), *complaint);
}

void RunnerProcess::ReportEnds() {
  const auto is_gone = [](const Live& live) {
    return live.watchdog.lifecycle().phase() == RunLifecycle::Phase::kGone;
  };
  std::set<std::string> unused;
  for (Live& live : live_) {
    live.watchdog.AdvanceTo(shared_.world.now());
    const StartRun& order = live.watchdog.run().order;
    const RunLifecycle& lifecycle = live.watchdog.lifecycle();
    if (is_gone(live)) {
      Check(live);
      if (const std::optional<ForcedEnd> end = lifecycle.Report(order))
        scheduler_.OnForcedEnd(Now(), order.job, *end);
      unused.insert(order.job);
    }
    if (lifecycle.is_over() && !std::exchange(live.is_reported, true)) {
      scheduler_.OnRunEnded(Now(), order.job, lifecycle.exit_code(),
                            can_start_ ? lifecycle.end() : RunEnd::kNotStarted);
    }
  }
  std::erase_if(live_, is_gone);
  for (const Live& live : live_) unused.erase(live.watchdog.run().order.job);
  for (const std::string& job : unused) scheduler_.OnLockUnused(Now(), job);
}

}  // namespace cachalot::sim
