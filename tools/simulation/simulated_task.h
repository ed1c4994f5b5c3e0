#ifndef TOOLS_SIMULATION_SIMULATED_TASK_H_
#define TOOLS_SIMULATION_SIMULATED_TASK_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "io/os/virtual_thread.h"
#include "tools/simulation/run_context.h"
#include "tools/simulation/stepped_thread.h"

namespace cachalot {

// A thread of a simulated process. It runs until it waits, and no simulated
// time passes meanwhile.
class SimulatedTask final : public VirtualThread {
 public:
  // Its process.
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual sim::HostId host() const = 0;
    // The program sleeps, or a blocking call returns. A fault may strike here.
    virtual void OnCheckpoint() = 0;
    // Returns the function that joins the new task.
    virtual std::function<void()> StartTask(std::function<void()> run,
                                            bool is_program) = 0;
    virtual void Exit(absl::string_view why) = 0;
  };

  // Null on the scenario's thread.
  static SimulatedTask* Current() {
    return static_cast<SimulatedTask*>(VirtualThread::Current());
  }

  // `is_program`: it runs the user's code, and is not the library's own.
  SimulatedTask(RunContext* context, Owner* owner, std::function<void()> run,
                bool is_program);

  Owner& owner() const { return owner_; }
  bool is_program() const { return is_program_; }
  bool is_killed() const { return is_killed_; }

  // --- For the scenario's thread ---------------------------------------------

  bool IsReady() const;
  // When it is ready at the latest.
  sim::RealInstant wake_at() const { return wake_at_; }
  void Resume() {
    thread_.Resume();
    context_.watch().EndTask();  // if it is stuck
  }
  bool has_ended() const { return thread_.has_ended(); }
  // From now on it is unwound wherever it can be.
  void Kill() { is_killed_ = true; }

  // --- For the task itself ---------------------------------------------------

  // Lets the deferred actions run, and other tasks. Never throws.
  void Yield();
  // The same, if a fault or a failure is pending. Throws if it has been killed.
  void YieldIfNeeded();

  Now ReadClock() override { return context_.world().Read(owner_.host()); }
  absl::Time ReadWallClock() override { return context_.wall_time(); }
  std::string host_name() const override {
    return sim::HostName(owner_.host());
  }
  void Checkpoint() override;
  void Wait(absl::FunctionRef<bool()> is_ready,
            absl::Duration timeout) override;
  void Await(absl::FunctionRef<bool()> is_ready,
             absl::Duration timeout) override;
  std::function<void()> Start(std::function<void()> run) override {
    return owner_.StartTask(std::move(run), /*is_program=*/false);
  }
  void ExitProcess(absl::string_view why) override { owner_.Exit(why); }

 private:
  void ThrowIfKilled();

  RunContext& context_;
  Owner& owner_;
  const bool is_program_;
  bool is_killed_ = false;
  // What it waits for. Nothing: it is ready.
  std::optional<absl::FunctionRef<bool()>> awaited_;
  sim::RealInstant wake_at_ = sim::RealInstant::Never();
  SteppedThread thread_;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_SIMULATED_TASK_H_
