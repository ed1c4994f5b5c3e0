#include "engine/jobs/tick_ledger.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"

namespace cachalot {
namespace {

constexpr size_t kExclusionsMax = 16;

absl::Time JustBefore(absl::Time time) { return time - absl::Nanoseconds(1); }

JobDrop OneTick(absl::Time tick) {
  return {.first = tick, .last = tick, .count = 1};
}

// The ticks of `schedule` in (`after`, `through`].
JobDrop TicksOfSchedule(const CronSchedule& schedule, absl::Time after,
                        absl::Time through) {
  return TickPlan(schedule, MissedTicks::kRunAll, "").Between(after, through);
}

// Divides the `ticks` of `plan` at the end of the last run.
void DropLate(const TickLedger::Context& context, const TickPlan& plan,
              const JobDrop& ticks) {
  const auto& [now, job, port, status] = context;
  const JobRun* const last = status.status().last();
  const absl::Time busy_until =
      last != nullptr && last->duration.has_value()
          ? last->start + *last->duration - job.delay()
          : absl::InfinitePast();
  const absl::Time before = JustBefore(ticks.first);
  const absl::Time divide = std::clamp(busy_until, before, ticks.last);
  status.Drop(plan.Between(before, divide), JobDrop::kOverlap, port);
  status.Drop(plan.Between(divide, ticks.last), JobDrop::kMissed, port);
}

}  // namespace

TickLedger::TickLedger(const Context& context, absl::string_view record,
                       const JobLoad& load)
    : plan_(context.job.schedule, context.job.policy.missed, record),
      load_(load) {
  const absl::Time now = context.now.wall;
  const absl::Duration delay = context.job.delay();
  if (plan_.is_of_other_schedule())
    plan_.NoteChange(plan_.DateChange(load.loaded_at, now));
  if (load.added_at.has_value())
    Exclude({load.removed_at - delay, std::min(*load.added_at, now) - delay,
             JobDrop::kDisabled});
  if (LacksRecord(context.now)) {
    AccountThrough(context,
                   std::max(load.loaded_at - delay,
                            load.known_record.value_or(absl::UnixEpoch())));
    return;
  }
  granted_ = plan_;
  load_.known_record = plan_.last();
  AccountThrough(context, plan_.last());
}

// A clock that may be behind must not void the record, or ticks would repeat.
absl::Time TickLedger::BoundByRecord(const JobTime& now) const {
  return now.trust == JobTime::Trust::kAccepted ||
                 plan_.last() == absl::InfiniteFuture()
             ? now.wall
             : std::max(now.wall, plan_.last());
}

bool TickLedger::LacksRecord(const JobTime& now) const {
  return plan_.last() > BoundByRecord(now) + TickPlan::kLeadMax;
}

void TickLedger::Reconfigure(const Context& context) {
  const auto& [now, job, port, status] = context;
  if (job.schedule.Fingerprint() != plan_.schedule().Fingerprint())
    load_.loaded_at = now.wall;
  plan_.Reconfigure(job.schedule, job.policy.missed, now.wall);
}

void TickLedger::Enable(const Context& context, absl::Time removed_at) {
  load_.added_at = context.now.wall;
  const absl::Duration delay = context.job.delay();
  Exclude({removed_at - delay, context.now.wall - delay, JobDrop::kDisabled});
}

void TickLedger::Exclude(const Exclusion& exclusion) {
  std::erase_if(exclusions_, [this](const Exclusion& former) {
    return former.through <= plan_.last();
  });
  if (exclusions_.size() < kExclusionsMax)
    return exclusions_.push_back(exclusion);
  Exclusion& last = exclusions_.back();
  last.after = std::min(last.after, exclusion.after);
  last.through = std::max(last.through, exclusion.through);
}

void TickLedger::AccountThrough(const Context& context, absl::Time time) {
  accounted_through_ = time;
  context.status.SetAccountedThrough(time);
}

// --- The former runner -------------------------------------------------------

bool TickLedger::Inherit(const Context& context, JobStatus& stored) {
  JobDrop unreported = FindUnreported(context, stored);
  if (unreported.count > 0) {
    unreported.reason = JobDrop::kUnreported;
    stored.AddDrop(unreported);
    context.port.Trace(context.job.name, unreported.ToString(), unreported);
  }
  return plan_.is_of_other_schedule() ? FollowOtherSchedule(context, stored)
                                      : FollowOlderRelease(context, stored);
}

// The ticks between the last report and the record that came with the grant.
JobDrop TickLedger::FindUnreported(const Context& context,
                                   const JobStatus& stored) {
  std::optional<TickPlan> granted = std::exchange(granted_, std::nullopt);
  if (!granted.has_value()) return {};
  const absl::Time record = granted->last();
  const bool knows_schedule =
      granted->is_of_other_schedule()
          ? granted->Identify(stored.schedule, stored.schedule_note)
          : stored.schedule == granted->schedule().text();
  const absl::Time next =
      stored.next_tick.value_or(absl::InfiniteFuture()) - context.job.delay();
  if (stored.accounted_through >= absl::UnixEpoch()) {
    absl::Time reported = stored.accounted_through.value_or(record);
    if (stored.current.has_value() && !stored.current->is_triggered)
      reported = std::max(reported, stored.current->tick);
    if (knows_schedule) return granted->Between(reported, record);
    return reported < next && next <= record ? OneTick(next) : JobDrop();
  }
  // A runner of 0.12.0 or earlier reports only its next tick. With another
  // delay, that is none of this runner's ticks.
  if (!knows_schedule || next < absl::UnixEpoch() || next > record ||
      record > context.now.wall + kClockErrorMax) {
    return {};
  }
  const JobDrop ticks = granted->Between(JustBefore(next), record);
  return ticks.first == next ? ticks : JobDrop();
}

bool TickLedger::FollowOtherSchedule(const Context& context,
                                     const JobStatus& stored) {
  if (plan_.Identify(stored.schedule, stored.schedule_note) ||
      !stored.next_tick.has_value()) {
    return true;
  }
  const absl::Time next = *stored.next_tick - context.job.delay();
  plan_.ContinueAt(next);
  if (plan_.last() < next && next < plan_.next() &&
      *stored.next_tick <= context.now.wall) {
    foreign_tick_ = OneTick(next);
  }
  return true;
}

// A runner of 0.12.0 reports skipped ticks without moving the record.
bool TickLedger::FollowOlderRelease(const Context& context,
                                    const JobStatus& stored) {
  const auto& [now, job, port, status] = context;
  if (stored.accounted_through.has_value() || has_open_move() ||
      stored.schedule != job.schedule.text() || stored.drops.empty() ||
      !plan_.MaySkip(now.wall - job.delay())) {
    return false;
  }
  const JobDrop& latest = stored.drops.front();
  if (latest.attempt > 1 || latest.last >= now.wall) return false;
  plan_.SkipTo(latest.last);
  AccountThrough(context, plan_.last());
  return true;
}

// --- Moving the record -------------------------------------------------------

std::optional<TickLedger::Move> TickLedger::FindPass(const Context& context,
                                                     bool is_running) const {
  if (const auto excluded = FindExcluded(context, is_running)) return excluded;
  if (const auto restart = FindRestart(context.now))
    return Move{*restart, JobDrop::kChanged};
  // A runner that is idle passes over late ticks when it records a later one.
  const absl::Time now = context.now.wall - context.job.delay();
  if (!is_running && plan_.FindDue(now).has_value()) return std::nullopt;
  const std::optional<absl::Time> expired = plan_.FindExpired(now);
  if (!expired.has_value()) return std::nullopt;
  return Move{*expired, is_running ? JobDrop::kOverlap : nullptr};
}

std::optional<TickLedger::Move> TickLedger::FindExcluded(
    const Context& context, bool is_running) const {
  for (const auto& [after, through, reason] : exclusions_) {
    if (after < plan_.next() && plan_.next() <= through)
      return Move{through, reason};
  }
  // With kRunAll, the ticks before an exclusion start first. Otherwise a later
  // tick replaces them, even if it is excluded.
  if (context.job.policy.missed == MissedTicks::kRunAll) return std::nullopt;
  for (const auto& [after, through, reason] : exclusions_) {
    if (plan_.next() <= after && plan_.Between(after, through).count > 0)
      return Move{after, is_running ? JobDrop::kOverlap : nullptr};
  }
  return std::nullopt;
}

void TickLedger::Begin(const Context& context, const Move& move) {
  const auto& [now, job, port, status] = context;
  CHECK(!has_open_move()) << job.name;
  const absl::Time through = move.starts ? JustBefore(move.to) : move.to;
  OpenMove& open = open_.emplace(OpenMove{move, plan_});
  absl::Time counted = LacksRecord(now) ? accounted_through_ : plan_.last();
  const auto pass = [&](JobDrop ticks, const char* reason) {
    if (ticks.count == 0) return;
    counted = std::max(counted, ticks.last);
    if (reason != nullptr) ticks.reason = reason;
    open.passed.push_back(std::move(ticks));
  };
  pass(std::exchange(foreign_tick_, {}), JobDrop::kChanged);
  // With kRunAll no tick is late, so only an edit lets a later tick pass it.
  const bool is_edit = move.starts && job.policy.missed == MissedTicks::kRunAll;
  pass(plan_.Between(plan_.last(), through),
       is_edit ? JobDrop::kChanged : move.reason);
  // The plan has no ticks from before the first record of its schedule, because
  // nothing shows whether they have run. This process has waited for them.
  if (!move.starts) {
    const char* reason = JobDrop::kChanged;
    if (LacksRecord(now)) {
      reason = load_.known_record.has_value() ? JobDrop::kUnreported
                                              : JobDrop::kMissed;
    }
    const absl::Time after = std::max(counted, load_.loaded_at - job.delay());
    pass(TicksOfSchedule(job.schedule, after, through), reason);
  }
  plan_.Record(move.to);
  if (!move.starts) status.MoveRetry(open.former_plan.record(), plan_.record());
}

void TickLedger::Commit(const Context& context) {
  const std::optional<OpenMove> open = std::exchange(open_, std::nullopt);
  if (!open.has_value()) return;
  const auto& [move, former_plan, passed] = *open;
  for (const JobDrop& ticks : passed) {
    if (ticks.reason.empty()) {
      DropLate(context, former_plan, ticks);
    } else {
      context.status.Drop(ticks, ticks.reason.c_str(), context.port);
    }
  }
  load_.known_record = move.to;
  AccountThrough(context, move.starts ? JustBefore(move.to) : move.to);
}

// --- The recorded tick -------------------------------------------------------

// Until then, the status accounts for the tick as its current run.
void TickLedger::NoteRunEnded(const Context& context, absl::Time tick) {
  AccountThrough(context, std::max(accounted_through_, tick));
}

void TickLedger::DropStopped(const Context& context, absl::Time tick) {
  context.status.Drop(OneTick(tick), JobDrop::kStopped, context.port);
  AccountThrough(context, tick);
}

void TickLedger::DropRetired(const Context& context, absl::Time tick) {
  const auto& [now, job, port, status] = context;
  status.Drop(OneTick(tick), JobDrop::kRetired, port);
  AccountThrough(context, tick);
  const JobStatus& orders = status.status();
  const absl::Time resumed_at = orders.retired_at.has_value()
                                    ? now.wall
                                    : orders.resumed_at.value_or(now.wall);
  Exclude({.through = std::min(resumed_at, now.wall) - job.delay(),
           .reason = JobDrop::kRetired});
}

void TickLedger::LogDueTicks(const Context& context) const {
  const auto& [now, job, port, status] = context;
  const JobDrop due = plan_.Between(plan_.last(), now.wall - job.delay());
  if (due.count > 0 && !status.status().retired_at.has_value())
    port.Trace(job.name, DescribeUnstarted(due.first, 1, due.count));
}

}  // namespace cachalot
