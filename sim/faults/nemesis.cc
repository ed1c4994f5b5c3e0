#include "sim/faults/nemesis.h"

#include <algorithm>
#include <cstddef>
#include <numeric>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/world/network.h"

namespace cachalot::sim {
namespace {

constexpr absl::Duration kSlotLength = absl::Milliseconds(50);

}  // namespace

Nemesis::Nemesis(NemesisOptions options, ChoiceSource* choices,
                 RealInstant begin)
    : options_(options),
      choices_(choices),
      begin_(begin),
      chance_(choices, "fault"),
      victims_(&chance_, options.down_max),
      next_ambush_(begin) {
  const uint64_t total = std::accumulate(options_.weights.begin(),
                                         options_.weights.end(), uint64_t{0});
  const uint64_t slots_per_fault = std::max<uint64_t>(
      1, static_cast<uint64_t>(options_.fault_interval / kSlotLength));
  weights_.push_back(total == 0 ? 1 : total * (slots_per_fault - 1));
  weights_.insert(weights_.end(), options_.weights.begin(),
                  options_.weights.end());
  ScheduleSlot(begin);
}

void Nemesis::AddDrawn(Fault fault, Injector inject) {
  CHECK(static_cast<size_t>(fault) < kNemesisFaultCount)
      << FaultName(fault) << " has no weight";
  injectors_[fault] = std::move(inject);
}

void Nemesis::AddOnce(Fault fault, std::optional<absl::Duration> after,
                      Injector inject) {
  injectors_[fault] = std::move(inject);
  if (after.has_value()) ScheduleFault(begin_ + *after, fault);
}

void Nemesis::Aim(RealInstant now, HostId host, const char* moment) {
  if (now < next_ambush_) return;
  Chance chance(choices_, "ambush", slots_);
  const Fault fault = chance.Pick(
      std::vector{Fault::kClog, Fault::kOneWayCut, Fault::kReset, Fault::kCrash,
                  Fault::kCrashInSave, Fault::kPause});
  if (!chance.Happens(options_.ambushes) ||
      options_.weights[static_cast<size_t>(fault)] == 0)
    return;
  next_ambush_ = now + options_.fault_interval;
  const RealInstant at =
      now + chance.Between(absl::ZeroDuration(), absl::Milliseconds(3));
  ScheduleFault(at, fault, chance.Happens(Rate::Percent(30)) ? HostId() : host,
                moment);
}

void Nemesis::Stop(World& world) {
  world.NoteIntervention("everything is healed");
  next_ambush_ = RealInstant::Never();
  while (!agenda_.empty()) {
    const Due due = agenda_.TakeNext();
    if (due.undoes) due.task(world, *this);
  }
  world.network().MendAll(world.now());
  for (const HostId host : world.hosts()) {
    world.SetClockRates(host, 0, 0);
  }
  for (const HostId host : world.hosts()) {
    if (world.node(host) == nullptr) world.Start(host);
  }
  NetworkOptions network = world.network().options();
  network.delay = {absl::Microseconds(100), absl::Milliseconds(2)};
  network.loss = Rate::Never();
  network.duplication = Rate::Never();
  network.corruption = Rate::Never();
  network.frame_corruption = Rate::Never();
  network.reset = Rate::Never();
  world.network().set_options(network);
  world.network().ClearRoundTrips();
  world.StopStaleTurns();
  for (const HostId host : world.hosts()) {
    world.SlowDisk(host, {absl::ZeroDuration(), absl::Milliseconds(1)});
  }
}

void Nemesis::Schedule(RealInstant at, Due due) {
  agenda_.Add(at, std::move(due));
}

void Nemesis::ScheduleSlot(RealInstant at) {
  ContinueAt(at, [this](World& world, Nemesis&) { BeginSlot(world); });
}

void Nemesis::ScheduleFault(RealInstant at, Fault fault, HostId target,
                            const char* moment) {
  ContinueAt(at, [this, fault, target, moment](World& world, Nemesis&) {
    if (moment != nullptr)
      world.NoteIntervention(absl::StrCat("a fault is aimed at ", moment));
    victims_.set_target(target);
    world.fault_counts().AddAttempted(fault);
    if (injectors_.at(fault)(world, *this))
      world.fault_counts().AddApplied(fault);
  });
}

void Nemesis::BeginSlot(World& world) {
  for (const Task& task : each_slot_) task(world, *this);
  chance_ = Chance(choices_, "fault", slots_++);
  const uint64_t chosen = chance_.PickWeighted(weights_);
  if (chosen != 0) {
    const RealInstant at =
        world.now() + chance_.Between(absl::ZeroDuration(),
                                      kSlotLength - absl::Nanoseconds(1));
    ScheduleFault(at, static_cast<Fault>(chosen - 1));
  }
  ScheduleSlot(world.now() + kSlotLength);
}

}  // namespace cachalot::sim
