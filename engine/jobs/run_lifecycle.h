#ifndef ENGINE_JOBS_RUN_LIFECYCLE_H_
#define ENGINE_JOBS_RUN_LIFECYCLE_H_

#include <cstdint>
#include <optional>

#include "absl/time/time.h"
#include "engine/jobs/forced_end.h"
#include "engine/jobs/job_port.h"
#include "engine/types/instant.h"

namespace cachalot {

// Decides when a run is over, and which signals its processes get.
//
// A run lasts until its processes are gone. Only if its first process ends by
// itself, daemons do not count, and become leftovers. After any other end, all
// processes get SIGTERM, and SIGKILL when the grace is over (README.md, "A run
// ends by one rule").
//
// It does no I/O and reads no clock. After each input, the driver calls
// Advance() until that returns nothing. It holds no pointer, so it can lie in
// memory that several processes share.
class RunLifecycle {
 public:
  // As Linux numbers them.
  static constexpr int kSigkill = 9;
  static constexpr int kSigterm = 15;

  struct Options {
    absl::Duration grace;
    absl::Duration time_limit;  // zero: none. It also ends leftovers.
    // Leftovers are ended at once. Otherwise they wait for an order.
    bool ends_leftovers = false;
    // For `run` and `elect`, which start no further run: all other processes
    // are leftovers, however the first one ends. If the runner dies, only the
    // first process is killed.
    bool is_only_run = false;
  };

  enum class Phase : uint8_t {
    kRunning,      // also after its first process, until only daemons are left
    kStopping,     // it has the signal of a stop, and may take its time
    kLeftovers,    // the run is over, and processes of it remain
    kTerminating,  // until the grace is over
    kKilling,      // the driver repeats SIGKILL until no process is left
    kGone,
  };

  // A signal that the driver must send to all processes.
  struct Signal {
    int number = 0;
    EndCause cause = EndCause::kKilled;
    bool is_for_first_only = false;
  };

  RunLifecycle() = default;
  RunLifecycle(FastInstant now, const Options& options);

  // The first process has ended. A death by signal N has the code 128 + N.
  // Further calls have no effect.
  void OnExit(FastInstant now, int exit_code);
  // In kStopping: the first process is gone, and so are all that descended from
  // it when the stop began.
  void OnWorkGone(FastInstant now);
  // After OnExit(): each remaining process has made itself a daemon.
  void OnOnlyDaemonsLeft();
  // If OnExit() has not been called, the first process counts as killed.
  void OnNoProcessLeft();

  // Passes on the signal that stops the runner. No grace applies until
  // OnWorkGone(), unless the first process is killed by another signal. If that
  // process has exited already, only End() has an effect.
  void Stop(int signal);
  // SIGTERM, and SIGKILL after the grace or `grace_max`, whichever is shorter.
  // An order never postpones SIGKILL.
  void End(FastInstant now, EndCause cause,
           absl::Duration grace_max = absl::InfiniteDuration());
  // SIGKILL at once.
  void Kill(EndCause cause);
  // Sets Options::ends_leftovers.
  void EndLeftovers() { options_.ends_leftovers = true; }
  // The driver has passed on a signal that is no order, such as SIGUSR1.
  void NoteForwarded(int signal) { forwarded_ = signal; }

  std::optional<Signal> Advance(FastInstant now);
  FastInstant NextDeadline() const;

  Phase phase() const { return phase_; }
  // The first process has ended by itself, and the run lasts.
  bool is_in_background() const {
    return phase_ == Phase::kRunning && exit_code_.has_value();
  }
  // The next run may start. From then on, the next three do not change.
  bool is_over() const { return is_over_; }
  bool is_timed_out() const { return is_timed_out_; }
  int exit_code() const;
  RunEnd end() const {
    return is_interrupted_ ? RunEnd::kInterrupted : RunEnd::kFinished;
  }
  // Nothing if no signal has been sent.
  std::optional<ForcedEnd> Report(const StartRun& run) const;

 private:
  void NoteOrder(EndCause cause);
  void Terminate(FastInstant now, EndCause cause, absl::Duration grace);

  Options options_;
  Phase phase_ = Phase::kRunning;
  FastInstant limit_at_ = FastInstant::Never();
  FastInstant kill_at_ = FastInstant::Never();
  EndCause kill_cause_ = EndCause::kKilled;  // of `kill_at_`
  int stop_signal_ = 0;
  int forwarded_ = 0;
  std::optional<Signal> due_;

  std::optional<int> exit_code_;  // of the first process
  bool is_over_ = false;
  bool is_timed_out_ = false;
  bool is_interrupted_ = false;

  // Of the first signal that was sent.
  std::optional<EndCause> reported_cause_;
  bool has_signalled_leftovers_ = false;
  bool has_killed_ = false;
};

// The cause that RunLifecycle::End() takes for an order of the scheduler.
EndCause CauseOf(const EndProcesses& order);

}  // namespace cachalot

#endif  // ENGINE_JOBS_RUN_LIFECYCLE_H_
