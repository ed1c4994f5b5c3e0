#ifndef ENGINE_JOBS_JOB_TENURE_H_
#define ENGINE_JOBS_JOB_TENURE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/job_lease.h"
#include "engine/jobs/job_options.h"
#include "engine/jobs/job_port.h"
#include "engine/jobs/status_keeper.h"
#include "engine/jobs/tick_ledger.h"

namespace cachalot {

// One runner's time as the holder of a job's lock: it decides which runs start,
// and when the lock is given up.
class JobTenure {
 public:
  // What all calls need. The references outlive the call.
  struct Context {
    const JobTime& now;
    const JobOptions& job;
    JobPort& port;
  };

  // How the tenure ends.
  struct Ending {
    std::string successor;  // ReleaseRequest::heir
    absl::Duration pause;   // before the runner asks for the lock again
    std::string warning;    // that the next tenure may repeat
    bool is_stop = false;   // which a reload takes back
  };

  JobTenure(const Context& context, const std::string& host,
            const Answer& grant, const JobLoad& load);

  // Each of these is followed by Advance().
  void Reconfigure(const Context& context);
  // A reload has put the job back after it had removed it.
  void Enable(const Context& context, absl::Time removed_at) {
    ledger_.Enable(ForLedger(context), removed_at);
  }
  // No run begins, and the current one ends at `by`. Nothing: the job goes on.
  void Stop(std::optional<FastInstant> by) { stop_by_ = by; }
  // False if the answer is to another request.
  bool OnAnswer(const Context& context, RequestId request,
                const Answer& answer);
  void OnNotice(const NotifyHolder& notice) { lease_.OnNotice(notice); }
  void OnStatusChanged(std::optional<absl::string_view> text) {
    status_.NoteChange(text);
  }
  void OnRunEnded(const Context& context, int exit_code, RunEnd end);
  void OnForcedEnd(const ForcedEnd& end) { status_.AddForcedEnd(end); }
  void OnClockStepped() { has_clock_stepped_ = true; }
  void OnLockUnused() { is_lock_in_use_ = false; }

  void Advance(const Context& context);
  FastInstant NextDeadline() const;

  FencingToken token() const { return lease_.token(); }
  std::optional<absl::Time> known_record() const {
    return ledger_.known_record();
  }
  bool is_status_written() const { return status_.is_written(); }
  bool is_running() const { return phase_ != RunPhase::kNone; }
  // Set when the lock is to be released. The tenure then does nothing more.
  const Ending* ending() const {
    return state_ == State::kOver ? &ending_ : nullptr;
  }

  void CheckInvariants() const;

 private:
  enum class State : uint8_t {
    kIdle,        // until a run or a new record is due
    kConfirming,  // it reads the lock, which shows a quorum and the standbys
    kRecording,   // it writes the record
    kClaiming,    // it enters the run into the status
    kRunning,     // it also records the ticks that expire meanwhile
    kEnding,      // it waits for the job's processes, and for the status
    kOver,
  };

  // Of the run. It only rises until the run has ended, which can be after
  // kRunning if the lock is lost.
  enum class RunPhase : uint8_t { kNone, kActive, kShutDown, kTimedOut };

  // Each returns whether the state has changed.
  bool Step(const Context& context);
  bool StepIdle(const Context& context);
  bool StepClaiming(const Context& context);
  bool StepEnding(const Context& context);

  TickLedger::Context ForLedger(const Context& context) {
    return {context.now, context.job, context.port, status_};
  }
  const TickPlan& plan() const { return ledger_.plan(); }
  void FollowPredecessor(const Context& context, JobStatus& stored);
  FastInstant StatusAwaitedUntil(const Context& context) const;
  FastInstant CutOffAt() const;
  void AbandonClaim(const Context& context);
  void ReportUnstarted(const Context& context);
  std::optional<JobRun> FindDueRun(const Context& context);
  std::optional<absl::Time> FindRetryTime(const Context& context);
  void OnConfirmed(const Context& context, const Answer& lock);
  void OnRecorded(const Context& context, const Answer& answer);
  void WriteRecord(const Context& context);
  void Claim(const Context& context);
  void Start(const Context& context);
  void GuardRun(const Context& context);
  void PassTicksOfRun(const Context& context);
  void End(const Context& context, Ending ending);
  void Resign(const Context& context, absl::string_view why);
  void Describe(const Context& context);
  void Enter(State state, FastInstant due = FastInstant::Never());

  std::string key_;
  JobLease lease_;
  StatusKeeper status_;
  TickLedger ledger_;
  FastInstant began_;
  bool has_clock_stepped_ = false;
  std::optional<FastInstant> stop_by_;

  State state_ = State::kIdle;
  FastInstant due_;    // of the state
  RequestId request_;  // that the state awaits
  // From kConfirming on. Without a run, `pass_` is recorded.
  std::optional<JobRun> run_;
  TickLedger::Move pass_;
  // The runner resigns unless the record is written by then.
  FastInstant stuck_at_ = FastInstant::Never();
  std::string obstacle_;
  FastInstant not_before_;  // after a failed request
  FastInstant claim_ends_at_;
  FastInstant claim_late_at_;  // when a tick last started without its claim
  FastInstant started_at_;     // of the run
  JobPolicy
      run_policy_;  // at its start, because a reload applies from the next
  RunPhase phase_ = RunPhase::kNone;
  bool is_lock_in_use_ = false;  // by processes of the job

  // A runner keeps a run that is due when it gets the lock, so that no run is
  // handed over in a circle. It also keeps the first of a changed schedule.
  bool may_hand_over_ = false;
  bool has_changed_schedule_ = false;
  Ending ending_;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_JOB_TENURE_H_
