#ifndef SIM_JOBS_RUNNER_PROCESS_H_
#define SIM_JOBS_RUNNER_PROCESS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "engine/jobs/scheduler.h"
#include "sim/agents/client_world.h"
#include "sim/jobs/job_judge.h"
#include "sim/jobs/simulated_watchdog.h"
#include "sim/world/chance.h"

namespace cachalot::sim {

// How the runs of a trial behave.
struct RunHabits {
  Delay duration = {absl::Milliseconds(1), absl::Milliseconds(30)};
  Rate fails = Rate::Percent(30);
  Rate leaves_processes = Rate::Percent(15);
  // Of the runs that fail: a signal or a timeout ends their first process.
  Rate is_killed = Rate::Percent(40);
};

// By how much wall clocks are ahead.
struct ClockErrors {
  absl::Duration runner;
  absl::Duration voter;  // of one of them
  bool is_of_leader = false;
};

// A fault of one kind of request, which no fault of a connection singles out.
struct Obstacle {
  std::function<bool(const Request&)> affects;  // null: none
  std::optional<Outcome> refusal;  // in place of sending the request
  absl::Duration answer_delay = absl::Milliseconds(1);
};

// One `cachalot crontab`: the real Scheduler over the real LeaseHolder, and a
// real RunLifecycle for each run.
class RunnerProcess : private Application::Program {
 public:
  // So that no clock is set to before 1970.
  static constexpr absl::Duration kWallLead = absl::Hours(240);

  // All outlive the process.
  struct Shared {
    const World& world;
    Judge& judge;
    ClientWorld& clients;
    JobJudge& jobs;
    const RunHabits& habits;
    absl::Duration wall_shift;  // of all right clocks, against the world's
  };

  RunnerProcess(const Shared& shared, std::string host,
                const ApplicationOptions& options, Chance chance);
  // SIGKILL. The watchdogs end its runs before the agent learns of that.
  ~RunnerProcess() override;
  RunnerProcess(const RunnerProcess&) = delete;
  RunnerProcess& operator=(const RunnerProcess&) = delete;

  void Configure(const std::vector<JobOptions>& jobs);
  void Stop(absl::Duration drain);
  void Pause(absl::Duration time);
  void SetClockErrors(const ClockErrors& errors) { clock_errors_ = errors; }
  bool has_ended() const { return scheduler_.has_ended(); }
  void set_obstacle(Obstacle obstacle) { obstacle_ = std::move(obstacle); }
  // As if fork() failed from now on.
  void FailToStartRuns() { can_start_ = false; }

  uint64_t request_count() const { return request_count_; }
  uint64_t obstructed_count() const { return obstructed_count_; }
  bool has_open_requests() const {
    return !requests_.empty() || !late_answers_.empty();
  }

 private:
  struct Live {
    SimulatedWatchdog watchdog;
    bool is_reported = false;
  };
  struct Sent {
    RequestId request;  // the scheduler's
    absl::Duration answer_delay;
  };

  void RunTurn() override;
  RealInstant due() const override;
  void Hear(const Notice& notice);
  void CarryOut();
  void Submit(RequestId request, Request&& body);
  void Start(const StartRun& order);
  void Check(const Live& live) const;
  void ReportEnds();
  void Wake();
  void ShiftClocks(std::vector<int64_t>& voter_clocks) const;
  absl::Time RightTime() const;
  JobTime Now() const;
  RealInstant When(FastInstant instant) const;

  const Shared shared_;
  const std::string host_;
  const Clock clock_;
  const ApplicationId id_;
  Chance chance_;
  Scheduler scheduler_;
  ClockErrors clock_errors_;
  std::map<std::string, JobPolicy> policies_;
  std::map<RequestId, Sent> requests_;  // by the holder's id
  Obstacle obstacle_;
  std::multimap<RealInstant, AnswerRequest> late_answers_;
  uint64_t request_count_ = 0;
  uint64_t obstructed_count_ = 0;
  bool can_start_ = true;
  std::map<FencingToken, RealInstant> valid_until_;
  std::vector<Live> live_;
  bool has_news_ = false;
};

}  // namespace cachalot::sim

#endif  // SIM_JOBS_RUNNER_PROCESS_H_
