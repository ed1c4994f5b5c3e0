#ifndef SIM_JOBS_SIMULATED_WATCHDOG_H_
#define SIM_JOBS_SIMULATED_WATCHDOG_H_

#include "absl/time/time.h"
#include "engine/jobs/run_lifecycle.h"
#include "sim/checkers/complaint.h"
#include "sim/jobs/end_judge.h"
#include "sim/jobs/job_judge.h"
#include "sim/world/clock.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

// Connects the production RunLifecycle to the two processes of a simulated run.
//
// A real watchdog also works while its runner is paused. So each call first
// replays what has happened since the last one, at the times when it happened.
class SimulatedWatchdog {
 public:
  static constexpr absl::Duration kGrace = absl::Milliseconds(50);

  struct Processes {
    // How long each takes to exit after SIGTERM.
    absl::Duration first_delay;
    absl::Duration second_delay;
  };

  // `run` has the times at which its processes exit if they get no signal. It
  // outlives this object.
  SimulatedWatchdog(SimulatedRun* run, const Clock& clock,
                    const Processes& processes);

  void AdvanceTo(RealInstant now);
  RealInstant due() const;

  void Stop(RealInstant now);
  void End(RealInstant now, EndCause cause);
  void KillForDeadRunner(RealInstant now);

  // When the processes are gone, or should be.
  Complaint Check() const { return CheckSignals(*run_, facts_, kGrace); }
  const RunLifecycle& lifecycle() const { return lifecycle_; }
  SimulatedRun& run() const { return *run_; }

 private:
  void Step();
  void SendDueSignals();
  void NoteOrder(EndCause cause);
  FastInstant LocalTime() const;

  SimulatedRun* run_;
  Clock clock_;
  Processes processes_;
  RealInstant now_;
  RunLifecycle lifecycle_;
  EndFacts facts_;
  RealInstant second_end_;
  RealInstant limit_at_ = RealInstant::Never();
};

}  // namespace cachalot::sim

#endif  // SIM_JOBS_SIMULATED_WATCHDOG_H_
