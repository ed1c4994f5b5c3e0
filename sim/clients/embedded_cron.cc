#include "sim/clients/embedded_cron.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace cachalot::sim {

JobTime EmbeddedCron::Now(const World& world) const {
  return {world.Read(host_).fast, world.wall_time()};
}

void EmbeddedCron::Turn(World& world, HostId host) {
  if (!scheduler_.has_value()) {
    host_ = host;
    // Turns are half a second apart.
    scheduler_.emplace(HostName(host))
        .Configure(
            Now(world),
            {{"job",
              CronSchedule::Parse("@every 500ms").value(),
              {.missed = MissedTicks::kRunAll, .ttl = absl::Seconds(4)}}});
  }
  CarryOut(world);
}

void EmbeddedCron::Hear(World& world, const Notice& notice) {
  if (!scheduler_.has_value() || notice.host != host_) return;
  if (const auto* const answered = std::get_if<AnswerRequest>(&notice.what)) {
    const auto request = requests_.extract(answered->request);
    if (request.empty()) return;
    // All machines of this world have wrong wall clocks, to test the tokens.
    // But a restore repeats no tick only if the runner's time is right.
    Answer answer = answered->answer;
    answer.voter_clocks.clear();
    scheduler_->OnAnswer(Now(world), request.mapped(), answer);
  } else if (const auto* const change =
                 std::get_if<NotifyHolder>(&notice.what)) {
    scheduler_->OnNotice(Now(world), *change);
  }
  CarryOut(world);
}

void EmbeddedCron::Stop(World& world) {
  if (!scheduler_.has_value()) return;
  scheduler_->Stop(Now(world), absl::ZeroDuration());
  CarryOut(world);
}

void EmbeddedCron::NoteExit(HostId host) {
  if (host != host_) return;
  scheduler_.reset();
  requests_.clear();
}

void EmbeddedCron::CarryOut(World& world) {
  scheduler_->OnTime(Now(world));
  for (const StartRun& run : std::exchange(scheduler_->output().starts, {})) {
    if (ticks_.contains(run.tick))
      judge_.Complain(
          world, host_,
          Say("the tick ", absl::ToUnixMillis(run.tick), " runs twice"));
    // A fast clock that leaps ahead looks like a wall clock that was set back,
    // so the runner is ahead until its next comparison. A successor cluster
    // knows nothing of the ticks that such a runner has started early.
    if (run.tick <= world.wall_time()) ticks_.insert(run.tick);
    scheduler_->OnRunEnded(Now(world), run.job, 0);
    scheduler_->OnLockUnused(Now(world), run.job);
  }
  SchedulerOutput out = std::exchange(scheduler_->output(), {});
  for (auto& [request, body] : out.requests)
    requests_[world.Submit(host_, std::move(body))] = request;
  for (const auto& [sent_as, request] : requests_) {
    if (std::ranges::contains(out.withdrawals, request))
      world.Withdraw(host_, sent_as);
  }
}

}  // namespace cachalot::sim
