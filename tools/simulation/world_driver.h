#ifndef TOOLS_SIMULATION_WORLD_DRIVER_H_
#define TOOLS_SIMULATION_WORLD_DRIVER_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/node/node.h"
#include "io/api/coordinator.h"
#include "io/driver/node_driver.h"
#include "io/os/event_loop.h"
#include "io/service/lock_service.h"
#include "tools/simulation/driven_world.h"

namespace cachalot {

// Runs a LockService on a machine of a World. The World has the node, and plans
// its turns; this driver adds the service's part of each turn. It has no
// thread: whoever runs the World is the driver's thread during a turn.
class WorldDriver final : public NodeDriver, private sim::Watcher {
 public:
  // Is told before the service is.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnLearned(const Event& /*event*/) {}
    virtual void OnAnswered(const AnswerRequest& /*answer*/) {}
    virtual void OnNotified(const NotifyHolder& /*notice*/) {}
    virtual void OnTurnEnded() {}
    // Before any thread posts a task or reads the clock.
    virtual void OnUsed() {}
    // A caller has read the clock outside a turn, as for remaining().
    virtual void OnClockRead() {}
  };

  // Starts a process on `host`, which must have `is_driven`. `world` and
  // `listener` are not owned, and are not used after Stop() or Kill().
  WorldDriver(DrivenWorld* world, sim::HostId host, Listener* listener,
              std::shared_ptr<Logger> log = nullptr);
  ~WorldDriver() override;

  // SIGKILL: nothing that the process still does has any effect.
  void Kill();
  // Gives the process a turn, for example to read its local socket.
  void Wake();

  void SetDelegate(Delegate* delegate) override { delegate_ = delegate; }
  absl::Status Start() override { return absl::OkStatus(); }
  void Stop() override;

  bool Post(Task task) override;
  bool IsOnThread() const override { return is_in_turn_; }
  Now ReadClock() override;

  void Learn(Event&& event) override;
  const Node& node() const override;
  const TransportStats& transport_stats() const override { return stats_; }
  // A real one, since the local socket is real.
  EventLoop* loop() override;
  Logger* log() const override { return log_.get(); }
  std::string embedder_name() const override { return "simulated program"; }

 private:
  bool is_running() const { return !last_node_.has_value(); }
  // NOLINTNEXTLINE(bugprone-exception-escape)
  void Stepped(const sim::World& world, sim::HostId host, const Event& event,
               const Actions& actions) noexcept override;
  std::vector<Event> FinishTurn(const sim::World& world,
                                sim::HostId host) noexcept override;
  void Deliver(const Action& action);
  void RunTasks();
  void ArmWake();
  void Detach();

  DrivenWorld& world_;
  const sim::HostId host_;
  Listener& listener_;
  const std::shared_ptr<Logger> log_;
  const TransportStats stats_;
  Delegate* delegate_ = nullptr;
  std::unique_ptr<EventLoop> loop_;  // null until it is needed

  std::vector<Task> tasks_;
  std::vector<Event> learnt_;
  bool is_in_turn_ = false;
  bool is_stopped_ = false;
  // When the delegate's timer fires. Null once the process has ended.
  std::shared_ptr<sim::RealInstant> wake_at_;
  // A HeldLock may keep the driver after its process, and after the World.
  std::optional<Node> last_node_;
  Now last_reading_;
};

// What a simulation needs of a Coordinator beyond its public calls.
class CoordinatorPeer {
 public:
  static absl::StatusOr<std::unique_ptr<Coordinator>> Create(
      std::unique_ptr<EngineDriver> driver, std::shared_ptr<Logger> log,
      CoordinatorOptions options);
  // Fails all its open calls, and ends its locks.
  static void StopService(Coordinator& coordinator) {
    coordinator.service()->Stop();
  }
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_WORLD_DRIVER_H_
