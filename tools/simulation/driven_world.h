#ifndef TOOLS_SIMULATION_DRIVEN_WORLD_H_
#define TOOLS_SIMULATION_DRIVEN_WORLD_H_

#include <map>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "sim/world/agenda.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot {

// The simulator's World, for processes that have a WorldDriver, with timers for
// whoever runs it.
class DrivenWorld : private sim::Watcher {
 public:
  using Action = absl::AnyInvocable<void()>;

  // `choices` is not owned and outlives this object.
  DrivenWorld(const sim::WorldOptions& options, sim::ChoiceSource* choices);

  sim::World& world() { return world_; }
  const sim::World& world() const { return world_; }
  sim::RealInstant now() const { return world_.now(); }

  // Actions for one instant run in the order of these calls.
  void At(sim::RealInstant at, Action action);
  void After(absl::Duration delay, Action action) {
    At(now() + delay, std::move(action));
  }
  // Does the next thing that is due by `end`. If there is none, it advances the
  // time to `end`, and returns false.
  bool RunNext(sim::RealInstant end);

  // `driver` is told of each step of that machine's node. Null: nobody is.
  void Attach(sim::HostId host, sim::Watcher* driver) {
    drivers_[host] = driver;
  }

 private:
  void Stepped(const sim::World& world, sim::HostId host, const Event& event,
               const Actions& actions) override;
  std::vector<Event> FinishTurn(const sim::World& world,
                                sim::HostId host) override;
  // A member that was kicked leaves through its LockService.
  bool DefersLeave(const sim::World& /*world*/, sim::HostId /*host*/,
                   const LeaveRequested& /*how*/) override {
    return true;
  }

  sim::World world_;
  sim::Agenda<Action> agenda_;
  std::map<sim::HostId, sim::Watcher*> drivers_;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_DRIVEN_WORLD_H_
