#include "tools/simulation/fault_injector.h"

#include <algorithm>
#include <utility>

#include "sim/world/chance.h"

namespace cachalot {
namespace {

using sim::HostId;
using sim::Rate;

constexpr absl::Duration kSlot = absl::Seconds(2);
constexpr uint64_t kStepsMax = 5;
constexpr absl::Duration kDowntimeMax = absl::Seconds(5);

}  // namespace

void FaultInjector::Start(SimulatedCluster* cluster) {
  cluster_ = cluster;
  PlanSlot(0);
}

void FaultInjector::Stop() {
  cluster_ = nullptr;
  armed_.reset();
  pause_.reset();
}

void FaultInjector::PlanSlot(uint64_t slot) {
  // The first fault may strike the first holder.
  context_.time().After(slot == 0 ? absl::ZeroDuration() : kSlot, [this, slot] {
    if (cluster_ == nullptr) return;
    PlanSlot(slot + 1);
    const Fault fault = Draw(slot);
    if (fault.kind == Kind::kNone) return;
    if (fault.aim == Aim::kAnyMachine) return Strike(fault);
    armed_ = fault;
  });
}

FaultInjector::Fault FaultInjector::Draw(uint64_t slot) const {
  const SimulationOptions& options = context_.options();
  const SimulatedFaults& on = options.faults;
  const auto weigh = [](bool is_on, uint64_t weight) {
    return is_on ? weight : 0;
  };
  const std::vector<uint64_t> weights = {2,  // in the order of Kind
                                         weigh(on.pauses, 8),
                                         weigh(on.partitions, 2),
                                         weigh(on.deploys, 3),
                                         weigh(on.revocations, 2),
                                         weigh(on.crashes, 1),
                                         weigh(on.lost_directories, 1)};
  sim::Chance chance(context_.choices(), kStream, slot);
  // A lock passes on only while a quorum works, so few faults overlap.
  const bool may_overlap = chance.Happens(Rate::Percent(5));
  if (!may_overlap && IsBusy()) return {};
  const uint64_t kind = chance.PickWeighted(weights);
  if (kind == 0 || weights[kind] == 0) return {};

  Fault fault = {.kind = static_cast<Kind>(kind),
                 .aim = static_cast<Aim>(chance.PickWeighted({1, 3, 1}))};
  const HostId machine(1 + chance.Below(context_.world().host_count()));
  if (fault.aim == Aim::kAnyMachine) fault.victim = machine;
  fault.steps = chance.Below(kStepsMax);
  // The victim's locks pass on when its session ends, if not before.
  const absl::Duration longest = 2 * options.member.lease.session_ttl;
  const bool is_outage =
      fault.kind == Kind::kPause || fault.kind == Kind::kPartition;
  fault.length = chance.Between(absl::Milliseconds(10),
                                is_outage ? longest : kDowntimeMax);
  fault.lock = chance.Below(16);
  if (fault.kind == Kind::kPause && chance.Happens(Rate::Percent(60))) {
    fault.length = longest;
    fault.successor_steps = chance.Below(kStepsMax);
  }
  return fault;
}

bool FaultInjector::IsBusy() const {
  sim::World& world = context_.world();
  for (const HostId host : world.hosts()) {
    const SimulatedProcess* const process = cluster_->process(host);
    if (process == nullptr || process->is_paused()) return true;
  }
  return world.network().HasCuts();
}

void FaultInjector::OnGranted(HostId host, const std::string& key) {
  if (armed_.has_value() && armed_->aim == Aim::kNextHolder &&
      armed_->victim == HostId()) {
    armed_->victim = host;
  }
  if (pause_.has_value() && pause_->successor == HostId() &&
      std::ranges::contains(pause_->keys, key)) {
    pause_->successor = host;
  }
}

void FaultInjector::OnStep(HostId host, bool is_check) {
  if (pause_.has_value() && pause_->successor == host && pause_->steps-- == 0) {
    context_.Defer([this, victim = pause_->victim] {
      if (cluster_ != nullptr) cluster_->Resume(victim);
    });
    pause_.reset();
  }
  if (!armed_.has_value() || (is_check && armed_->kind != Kind::kPause)) return;
  const bool is_aimed_at =
      armed_->aim == Aim::kAnyHolder
          ? context_.world().node(host)->client().held_count() > 0
          : armed_->victim == host;
  if (!is_aimed_at || armed_->steps-- > 0) return;
  armed_->victim = host;
  context_.Defer([this, fault = *armed_] { Strike(fault); });
  armed_.reset();
}

void FaultInjector::Strike(const Fault& fault) {
  if (cluster_ == nullptr || cluster_->process(fault.victim) == nullptr) return;
  const std::vector<std::string> keys = ListKeys(fault.victim);
  switch (fault.kind) {
    case Kind::kPause:
      cluster_->Pause(fault.victim, fault.length);
      pause_.reset();
      if (fault.successor_steps.has_value())
        pause_ = {fault.victim, keys, HostId(), *fault.successor_steps};
      return;
    case Kind::kPartition:
      cluster_->Partition({fault.victim});
      return context_.time().After(fault.length, [this] {
        if (cluster_ != nullptr) cluster_->Heal();
      });
    case Kind::kRevocation:
      if (keys.empty()) return;
      return cluster_->Revoke(keys[fault.lock % keys.size()], fault.victim);
    default:
      return StrikeProcess(fault);
  }
}

// A cluster that has lost its quorum for good waits for an operator, and would
// test nothing for the rest of the run.
void FaultInjector::StrikeProcess(const Fault& fault) {
  const bool loses_directory = fault.kind == Kind::kLostDirectory;
  if (loses_directory || context_.options().member.data_dir.empty()) {
    if (context_.options().machines < 3 || IsBusy() || !cluster_->IsWhole())
      return;
  }
  if (fault.kind == Kind::kDeploy)
    return cluster_->Deploy(fault.victim, fault.length);
  cluster_->Crash(fault.victim);
  if (loses_directory) context_.world().WipeDisk(fault.victim);
  context_.time().After(fault.length, [=, this, victim = fault.victim] {
    if (cluster_ != nullptr && cluster_->process(victim) == nullptr)
      cluster_->Restart(victim, loses_directory);
  });
}

std::vector<std::string> FaultInjector::ListKeys(HostId host) const {
  std::vector<std::string> keys;
  for (Client::Held& held : context_.world().node(host)->client().held())
    keys.push_back(std::move(held.key));
  return keys;
}

}  // namespace cachalot
