#include "sim/clients/simulation.h"

#include <algorithm>

namespace cachalot::sim {

void Simulation::Add(Workload* workload) {
  workloads_.push_back(workload);
  world_.AddWatcher(workload);
}

void Simulation::RunUntil(RealInstant end, Workload* faults) {
  while (!has_failed()) {
    RealInstant due = world_.NextDue();
    Workload* next = nullptr;
    const auto consider = [&](Workload* workload) {
      const RealInstant at = workload->NextDue();
      if (at >= due) return;
      due = at;
      next = workload;
    };
    for (Workload* workload : workloads_) consider(workload);
    if (faults != nullptr) consider(faults);
    if (due > end) return world_.PassTime(end);
    if (next == nullptr) {
      world_.RunNext();
    } else {
      world_.PassTime(std::max(due, world_.now()));
      next->RunNext(world_);
    }
    for (const Notice& notice : world_.TakeNotices()) {
      for (Workload* workload : workloads_) workload->Hear(world_, notice);
    }
  }
}

bool Simulation::WaitUntil(Bound bound, absl::FunctionRef<bool()> is_true) {
  const RealInstant deadline = world_.now() + bound.within;
  while (!has_failed() && !is_true()) {
    if (world_.now() >= deadline) return false;
    Wait(bound.interval);
  }
  return !has_failed();
}

bool Simulation::Await(absl::string_view claim, Bound bound,
                       absl::FunctionRef<bool()> is_true) {
  return WaitUntil(bound, is_true) ||
         Demand(false, Say(claim, " within ", bound.within));
}

bool Simulation::AwaitNone(absl::string_view claim, Bound bound,
                           absl::FunctionRef<std::string()> find) {
  std::string found;
  const auto is_none = [&] {
    found = find();
    return found.empty();
  };
  return WaitUntil(bound, is_none) ||
         Demand(false, Say(claim, " within ", bound.within, ": ", found));
}

bool Simulation::Demand(bool is_true, absl::string_view claim) {
  if (!is_true) Complain(Say(subject_, " expects that ", claim));
  return !has_failed();
}

void Simulation::Complain(const Complaint& complaint, HostId host) {
  if (complaint.has_value() && !has_failed())
    judge_.Complain(world_, host, *complaint);
}

}  // namespace cachalot::sim
