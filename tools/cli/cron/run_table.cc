#include "tools/cli/cron/run_table.h"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/strip.h"
#include "engine/jobs/run_lifecycle.h"
#include "engine/types/backup.h"

namespace cachalot::tools {
namespace {

// A thousand jobs may be due at once, and their locks must be renewed between
// the forks.
constexpr int kStartsPerTurnMax = 8;
// Of one job's finished runs, so that a mailer or a log that hangs cannot use
// up the processes.
constexpr size_t kPendingMailsMax = 16;
constexpr size_t kPendingRelaysMax = 32;
constexpr absl::Duration kOrphanInterval = absl::Milliseconds(5);
constexpr absl::Duration kDetachedPollInterval = absl::Milliseconds(100);

}  // namespace

void RunTable::Add(StartRun run, std::shared_ptr<const JobCommand> command) {
  const std::string job = run.job;
  const Lease* const lease = surroundings_.session.holder().Find(run.token);
  std::unique_ptr<RunProcess> process =
      RunProcess::Create(std::move(run), std::move(command), ++started_);
  if (process == nullptr) {
    is_woken_ = true;
    events_.results.emplace_back(job, RunProcess::kNoProcess);
    events_.unused_locks.insert(job);
    return;
  }
  // Without a lease, the watchdog finds that it is too late.
  if (lease != nullptr)
    process->NoteLease(lease->Notice(), surroundings_.session);
  waiting_.push_back(&runs_.emplace(job, Entry{std::move(process)})->second);
}

void RunTable::NoteLease(const LeaseNotice& notice) {
  const auto [first, last] = runs_.equal_range(
      std::string(absl::StripPrefix(notice.change.key, kCronPrefix)));
  for (auto run = first; run != last; ++run) {
    RunProcess& process = *run->second.process;
    if (process.run().token == notice.change.token)
      process.NoteLease(notice, surroundings_.session);
  }
}

void RunTable::End(const EndProcesses& order) {
  using enum EndProcesses::Cause;
  const auto [first, last] = runs_.equal_range(order.job);
  for (auto run = first; run != last; ++run) {
    RunProcess& process = *run->second.process;
    const bool is_meant =
        order.cause == kExit
            ? process.command().leftovers == Leftovers::kEnd
            : order.cause == kHandOver || process.has_command();
    if (is_meant) process.End(CauseOf(order));
  }
}

void RunTable::Signal(int signal) {
  for (auto& [job, run] : runs_) {
    if (run.process->has_command()) run.process->Signal(signal);
  }
}

void RunTable::Detach() {
  is_detached_ = true;
  watchdogs_.clear();
  relays_.clear();
  for (auto& [job, run] : runs_) run.process->Detach();
}

RunTable::Events RunTable::Turn() {
  for (int i = 0; i < kStartsPerTurnMax && !waiting_.empty(); ++i) {
    Start(*waiting_.front());
    waiting_.pop_front();
  }
  if (!std::exchange(is_woken_, false) && !has_orphans_ && !is_detached_)
    return {};
  ReapChildren();
  if (has_orphans_) KillOrphans();
  for (auto next = runs_.begin(); next != runs_.end();) {
    const auto place = next++;
    auto& [job, run] = *place;
    RunProcess& process = *run.process;
    // Read first, so that the result is there when they are true.
    const bool is_finished = process.is_finished();
    const bool is_unlocked = is_finished || process.is_disarmed();
    if (is_finished && !std::exchange(run.is_finished, true)) {
      if (const std::optional<ForcedEnd> end = process.forced_end())
        events_.forced_ends.emplace_back(job, *end);
    }
    if (const std::optional<RunProcess::Result> result = process.TakeResult())
      events_.results.emplace_back(job, *result);
    if (is_unlocked && std::exchange(run.needs_lock, false)) {
      events_.unused_locks.insert(job);
      events_.has_lost_lock |= process.has_lost_lock();
    }
    if (is_finished && !process.watchdog().has_value()) runs_.erase(place);
  }
  std::erase_if(events_.unused_locks, [this](const std::string& job) {
    const auto [first, last] = runs_.equal_range(job);
    return std::any_of(first, last,
                       [](const auto& run) { return run.second.needs_lock; });
  });
  return std::exchange(events_, {});
}

void RunTable::Start(Entry& run) {
  const std::string& job = run.process->run().job;
  std::vector<ProcessId> pending;
  for (const auto& [pid, process] : relays_) {
    if (process->run().job == job && process->is_finished() &&
        !process->has_relayed())
      pending.push_back(*process->relay());
  }
  if (pending.size() >= kPendingRelaysMax) {
    pending.back().Signal(SIGKILL);
    events_.messages.emplace_back(
        job, "discarding the output of a run, because nothing reads the log");
  }
  bool mails = JobMail::IsWanted(run.process->command());
  if (pending.size() >= kPendingMailsMax && std::exchange(mails, false)) {
    events_.messages.emplace_back(
        job,
        "this run's output is not mailed, because earlier mails have not been "
        "sent; check the mailer");
  }
  run.process->Start(surroundings_, mails);
  if (const std::optional<ProcessId> relay = run.process->relay())
    relays_[relay->number()] = run.process;
  if (const std::optional<ProcessId> watchdog = run.process->watchdog()) {
    watchdogs_[watchdog->number()] = &run;
  } else {
    is_woken_ = true;
  }
}

void RunTable::ReapChildren() {
  int status = 0;
  for (pid_t pid = 0;
       (pid = waitpid(-1, &status, WNOHANG | WUNTRACED | __WALL)) > 0;) {
    if (!WIFSTOPPED(status) && relays_.contains(pid))
      relays_.extract(pid).mapped()->NoteRelayReaped();
    const auto found = watchdogs_.find(pid);
    if (found == watchdogs_.end()) continue;
    Entry& run = *found->second;
    if (WIFSTOPPED(status)) {
      // It has to end its run in time, whoever has stopped it.
      run.process->watchdog()->Signal(SIGCONT);
      continue;
    }
    watchdogs_.erase(found);
    run.process->NoteReaped();
    run.is_orphaned = !run.process->is_finished();
    if (!run.is_orphaned) continue;
    has_orphans_ = true;
    run.process->BeginKilling(surroundings_);
    events_.messages.emplace_back(
        run.process->run().job,
        "the watchdog of a run has died; killing the run");
  }
}

// This process has adopted what a dead watchdog has left.
void RunTable::KillOrphans() {
  std::set<pid_t> alive;
  for (const auto& [pid, run] : watchdogs_)
    alive.insert(run->process->proc_pid());
  for (const auto& [pid, process] : relays_)
    alive.insert(process->relay_proc_pid());
  orphans_.Spare(std::move(alive));
  if (!orphans_.IsEmpty()) return orphans_.Kill(std::nullopt);
  has_orphans_ = false;
  for (auto& [job, run] : runs_) {
    if (std::exchange(run.is_orphaned, false))
      run.process->NoteProcessesGone(surroundings_);
  }
}

absl::Duration RunTable::UntilTurn() const {
  if (!waiting_.empty() || is_woken_) return absl::ZeroDuration();
  if (has_orphans_) return kOrphanInterval;
  return is_detached_ ? kDetachedPollInterval : absl::InfiniteDuration();
}

bool RunTable::has_commands() const {
  return absl::c_any_of(
      runs_, [](const auto& run) { return run.second.process->has_command(); });
}

bool RunTable::has_only_lingerers() const {
  return !runs_.empty() && absl::c_all_of(runs_, [](const auto& entry) {
    const RunProcess& process = *entry.second.process;
    return !process.is_finished() &&
           (process.is_stuck() ||
            (!process.has_command() && !process.has_lost_lock() &&
             process.command().leftovers == Leftovers::kWait));
  });
}

}  // namespace cachalot::tools
