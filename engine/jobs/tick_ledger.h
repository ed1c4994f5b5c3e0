#ifndef ENGINE_JOBS_TICK_LEDGER_H_
#define ENGINE_JOBS_TICK_LEDGER_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "engine/jobs/job_drop.h"
#include "engine/jobs/job_options.h"
#include "engine/jobs/job_port.h"
#include "engine/jobs/job_status.h"
#include "engine/jobs/status_keeper.h"
#include "engine/jobs/tick_plan.h"

namespace cachalot {

// What a process knows of a job before it gets the job's lock.
struct JobLoad {
  // Since when the process has had the job's schedule.
  absl::Time loaded_at;
  // When a reload added the job, unless another process was its runner then.
  std::optional<absl::Time> added_at;
  // The last record that the process has seen, in case the cluster loses it.
  std::optional<absl::Time> known_record;
  // When a reload had removed the job, if its run lasted until `added_at`.
  absl::Time removed_at = absl::InfinitePast();
};

// Accounts for the ticks of a job while a runner has its lock: each tick that
// the record passes starts, or is reported as dropped (README.md, J9).
//
// The plan advances only through the ledger. The runner calls Begin(), writes
// plan().record(), and calls Commit() when that write is acknowledged. So no
// runner can start a tick that has been reported. The status stores how far the
// reports reach, and a successor reports the rest.
class TickLedger {
 public:
  // The references outlive the call.
  struct Context {
    const JobTime& now;
    const JobOptions& job;
    JobPort& port;
    StatusKeeper& status;
  };

  // One move of the record.
  struct Move {
    absl::Time to;
    // Why the ticks on the way are dropped. Null: they are late.
    const char* reason = nullptr;
    // Whether `to` is a tick that is to start.
    bool starts = false;
  };

  TickLedger(const Context& context, absl::string_view record,
             const JobLoad& load);

  const TickPlan& plan() const { return plan_; }
  // The last record that is known to be stored.
  std::optional<absl::Time> known_record() const { return load_.known_record; }
  // Whether the job was absent from the crontab at `time`, or after it.
  bool WasDisabledAt(absl::Time time) const { return time <= load_.added_at; }

  void Reconfigure(const Context& context);
  // A reload has put the job back. No tick since `removed_at` starts.
  void Enable(const Context& context, absl::Time removed_at);
  // Adds the ticks that the former runner has not reported to its status.
  // Returns whether the plan has changed.
  bool Inherit(const Context& context, JobStatus& stored);

  // As TickPlan::FindRestart().
  std::optional<absl::Time> FindRestart(const JobTime& now) const {
    return plan_.FindRestart(BoundByRecord(now));
  }
  // The move that is due although it starts no tick.
  std::optional<Move> FindPass(const Context& context, bool is_running) const;
  // REQUIRES: no move is open.
  void Begin(const Context& context, const Move& move);
  bool has_open_move() const { return open_.has_value(); }
  void Commit(const Context& context);

  // One of these follows the commit of a tick that was to start.
  void NoteRunEnded(const Context& context, absl::Time tick);
  void DropStopped(const Context& context, absl::Time tick);
  // The other ticks of the retirement are dropped by the next move.
  void DropRetired(const Context& context, absl::Time tick);

  // Logs the due ticks that the runner leaves to the next one.
  void LogDueTicks(const Context& context) const;

 private:
  // No tick in (`after`, `through`] may start.
  struct Exclusion {
    absl::Time after = absl::InfinitePast();
    absl::Time through = absl::InfinitePast();
    const char* reason = nullptr;
  };

  // A move whose write has not been acknowledged.
  struct OpenMove {
    Move move;
    TickPlan former_plan;
    // The ticks on the way, the oldest first. Those without a reason are late.
    std::vector<JobDrop> passed;
  };

  JobDrop FindUnreported(const Context& context, const JobStatus& stored);
  bool FollowOtherSchedule(const Context& context, const JobStatus& stored);
  bool FollowOlderRelease(const Context& context, const JobStatus& stored);
  absl::Time BoundByRecord(const JobTime& now) const;
  bool LacksRecord(const JobTime& now) const;
  void Exclude(const Exclusion& exclusion);
  std::optional<Move> FindExcluded(const Context& context,
                                   bool is_running) const;
  void AccountThrough(const Context& context, absl::Time time);

  TickPlan plan_;
  // The plan as it was at the grant, until Inherit().
  std::optional<TickPlan> granted_;
  JobLoad load_;
  // Each tick up to this time has ended its run or has been reported.
  absl::Time accounted_through_;
  std::vector<Exclusion> exclusions_;  // the oldest first
  // The due tick of a former schedule of which nothing else is known.
  JobDrop foreign_tick_;

  std::optional<OpenMove> open_;
};

}  // namespace cachalot

#endif  // ENGINE_JOBS_TICK_LEDGER_H_
