#include "tools/simulation/driven_world.h"

#include <algorithm>
#include <utility>

namespace cachalot {

DrivenWorld::DrivenWorld(const sim::WorldOptions& options,
                         sim::ChoiceSource* choices)
    : world_(options, choices) {
  world_.AddWatcher(this);
}

void DrivenWorld::At(sim::RealInstant at, Action action) {
  agenda_.Add(std::max(at, now()), std::move(action));
}

bool DrivenWorld::RunNext(sim::RealInstant end) {
  const sim::RealInstant own = agenda_.NextDue();
  const sim::RealInstant due = std::min(own, world_.NextDue());
  if (due > end || due == sim::RealInstant::Never()) {
    world_.PassTime(std::max(end, now()));
    return false;
  }
  if (own == due) {
    world_.PassTime(due);
    agenda_.TakeNext()();
  } else {
    world_.RunNext();
    world_.TakeNotices();  // the drivers have passed them on
  }
  return true;
}

std::vector<Event> DrivenWorld::FinishTurn(const sim::World& world,
                                           sim::HostId host) {
  sim::Watcher* const driver = drivers_[host];
  if (driver == nullptr) return {};
  return driver->FinishTurn(world, host);
}

void DrivenWorld::Stepped(const sim::World& world, sim::HostId host,
                          const Event& event, const Actions& actions) {
  if (sim::Watcher* const driver = drivers_[host])
    driver->Stepped(world, host, event, actions);
}

}  // namespace cachalot
