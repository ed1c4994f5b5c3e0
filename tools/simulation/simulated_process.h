#ifndef TOOLS_SIMULATION_SIMULATED_PROCESS_H_
#define TOOLS_SIMULATION_SIMULATED_PROCESS_H_

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "io/api/coordinator.h"
#include "tools/simulation/run_context.h"
#include "tools/simulation/simulated_task.h"
#include "tools/simulation/world_driver.h"

namespace cachalot {

// What the programs do, for whoever aims faults at them.
class ProgramWatcher {
 public:
  virtual ~ProgramWatcher() = default;
  virtual void OnGranted(sim::HostId host, const std::string& key) = 0;
  // A task sleeps, returns from a blocking call, or has checked a lock. After a
  // check it cannot be unwound, so only a pause may strike.
  virtual void OnStep(sim::HostId host, bool is_check) = 0;
};

// One process: a real Coordinator, and the tasks of the user's program. Unless
// a comment says otherwise, its methods are for the scenario's thread.
class SimulatedProcess final : private SimulatedTask::Owner,
                               private WorldDriver::Listener {
 public:
  // Starts the member. The pointers are not owned, and outlive this object.
  SimulatedProcess(RunContext* context, sim::HostId host,
                   ProgramWatcher* watcher);
  // Kills it, unless it has ended.
  ~SimulatedProcess() override;

  // `program` is not owned, and outlives this object.
  void Run(const Simulation::Program* program);
  void RequestShutdown() { shutdown_.request_stop(); }
  void Pause();
  void Resume();
  // Ends the member and unwinds all tasks. A crash, unless `is_orderly`.
  void End(bool is_orderly);

  bool is_shutting_down() const { return shutdown_.stop_requested(); }
  bool runs_program() const { return has_program_ && !has_returned_; }
  bool has_returned() const { return has_returned_; }
  // The library has ended it, because its leader's work did not stop.
  bool has_exited() const { return has_exited_; }
  bool is_paused() const { return is_paused_; }
  bool has_session() const { return has_session_; }
  Coordinator& coordinator() { return *coordinator_; }
  WorldDriver& driver() { return *driver_; }

  // Adds the tasks that can run now. Lowers `wake_at` to the next timer.
  void FindReady(std::vector<SimulatedTask*>& ready, sim::RealInstant& wake_at);

 private:
  sim::HostId host() const override { return host_; }
  void OnCheckpoint() override { watcher_.OnStep(host_, /*is_check=*/false); }
  std::function<void()> StartTask(std::function<void()> run,
                                  bool is_program) override;
  void Exit(absl::string_view why) override;

  void OnAnswered(const AnswerRequest& answer) override;
  void OnTurnEnded() override { log_->WriteQueued(); }
  void OnUsed() override { context_.CheckThread(); }
  void OnClockRead() override;

  void WriteLog(const LogRecord& record);
  // False if a task cannot be unwound.
  bool UnwindTasks();

  RunContext& context_;
  const sim::HostId host_;
  ProgramWatcher& watcher_;
  const std::shared_ptr<Logger> log_;
  WorldDriver* driver_ = nullptr;             // the coordinator's
  std::unique_ptr<Coordinator> coordinator_;  // null once it has ended
  std::stop_source shutdown_;
  std::vector<std::shared_ptr<SimulatedTask>> tasks_;
  // It was paused within a check, and may hold a mutex. So it runs first.
  SimulatedTask* interrupted_ = nullptr;
  bool has_session_ = false;
  bool is_paused_ = false;
  bool was_paused_ = false;
  bool has_program_ = false;
  bool has_returned_ = false;
  bool has_exited_ = false;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_SIMULATED_PROCESS_H_
