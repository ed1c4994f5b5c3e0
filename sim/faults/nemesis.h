#ifndef SIM_FAULTS_NEMESIS_H_
#define SIM_FAULTS_NEMESIS_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "sim/clients/workload.h"
#include "sim/faults/victims.h"
#include "sim/world/agenda.h"
#include "sim/world/chance.h"
#include "sim/world/choices.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"
#include "sim/world/instant.h"
#include "sim/world/world.h"

namespace cachalot::sim {

struct NemesisOptions {
  // Relative frequencies, in the order of Fault; zero: never.
  std::array<uint64_t, kNemesisFaultCount> weights{};
  // Mean time from one fault to the next.
  absl::Duration fault_interval = absl::Seconds(1);
  Delay partition = {absl::Milliseconds(50), absl::Seconds(5)};
  Delay flap = {absl::Milliseconds(20), absl::Milliseconds(400)};
  Delay downtime = {absl::Milliseconds(10), absl::Seconds(5)};
  Delay pause = {absl::Milliseconds(10), absl::Seconds(3)};
  Delay slowness = {absl::Milliseconds(100), absl::Seconds(3)};
  // Some saves take longer than an election.
  Delay slow_save = {absl::Milliseconds(1), absl::Milliseconds(200),
                     Rate::Percent(20), absl::Seconds(2)};
  // Some turns start later than an election takes.
  Delay slow_turn = {absl::Milliseconds(1), absl::Milliseconds(60),
                     Rate::Percent(10), absl::Milliseconds(600)};
  // How far a clock jumps. Only fast clocks jump, unless `slow_clocks_jump`:
  // then clocks break their bound.
  Delay jump = {absl::Milliseconds(1), absl::Seconds(20)};
  bool slow_clocks_jump = false;
  // How many machines may be down at once, and the shortest time between two
  // losses of a node's state. The cluster needs that time to choose other
  // voters; without it most runs would end with the loss of the majority.
  uint64_t down_max = 1;
  absl::Duration state_loss_interval;
  // How often administrators order another leader, and that a member is kicked:
  // in one time slot.
  Rate transfers;
  Rate kicks;
  // How often a disk is full, and how often one is copied to be put back later:
  // in one time slot.
  Rate full_disks;
  Rate backups;
  Rate deployments;  // in each slot
  Rate ambushes;     // of the moments that Nemesis::Aim() is told of
  // Nobody dies, so leaving never loses the majority: `down_max` and
  // `state_loss_interval` do not limit it, and all machines but one may be
  // gone.
  bool leaves_freely = false;
  // If set, all machines crash at once, so long after the first slot.
  std::optional<absl::Duration> power_failure;
  // If set, most voters die for good, so long after the first slot.
  std::optional<absl::Duration> disaster;
  // If set, the machines start in groups that are cut off from each other,
  // until so long after the first slot.
  std::optional<absl::Duration> split;
  // The range of clock rates, relative to real time (sim/world/clock.h).
  int64_t slow_ppm_min = -1000;
  int64_t slow_ppm_max = 1000;
  int64_t fast_ppm_min = -1000;
  int64_t fast_ppm_max = 1000;
};

// Decides when random faults begin and end. The faults themselves are
// functions, which fault_list.h lists.
//
// Time is divided into slots, with at most one new fault in each. So removing a
// fault from a choice log does not move the others. World::fault_counts()
// counts the faults.
class Nemesis : public Workload {
 public:
  using Task = std::function<void(World&, Nemesis&)>;
  // Returns false if the fault was not possible.
  using Injector = std::function<bool(World&, Nemesis&)>;

  // `choices` is not owned and outlives the nemesis.
  Nemesis(NemesisOptions options, ChoiceSource* choices, RealInstant begin);
  Nemesis(const Nemesis&) = delete;
  Nemesis& operator=(const Nemesis&) = delete;

  // --- Three ways to list a fault --------------------------------------------

  // It is drawn by its weight in the options.
  void AddDrawn(Fault fault, Injector inject);
  // It strikes once, so long after the first slot; never if `after` is empty.
  void AddOnce(Fault fault, std::optional<absl::Duration> after,
               Injector inject);
  // It is called in each slot, draws from its own stream and counts itself.
  void AddEachSlot(Task task) { each_slot_.push_back(std::move(task)); }

  // --- For the run -----------------------------------------------------------

  RealInstant NextDue() const override { return agenda_.NextDue(); }
  void RunNext(World& world) override { agenda_.TakeNext().task(world, *this); }
  // May inject one of the plan's faults within milliseconds, mostly at `host`.
  // `moment` is a literal.
  void Aim(RealInstant now, HostId host, const char* moment);
  // Heals the world: undoes all faults, starts all machines, and makes clocks,
  // links and disks work well.
  void Stop(World& world) override;

  // --- For the faults --------------------------------------------------------

  const NemesisOptions& options() const { return options_; }
  RealInstant begin() const { return begin_; }
  ChoiceSource* choices() { return choices_; }
  uint64_t slots() const { return slots_; }
  Chance& chance() { return chance_; }
  Victims& victims() { return victims_; }

  // Calls `next(world, nemesis, args...)` then, unless the world is healed
  // before.
  template <typename Function, typename... Args>
  void ContinueAt(RealInstant at, Function next, Args... args) {
    Schedule(at, {[=](World& world, Nemesis& nemesis) {
               next(world, nemesis, args...);
             }});
  }
  // Calls `undo(world, args...)` then, or when the world is healed before.
  template <typename Function, typename... Args>
  void UndoAt(RealInstant at, Function undo, Args... args) {
    Schedule(at, {[=](World& world, Nemesis&) { undo(world, args...); },
                  /*undoes=*/true});
  }

 private:
  struct Due {
    Task task;
    bool undoes = false;
  };

  void Schedule(RealInstant at, Due due);
  void ScheduleSlot(RealInstant at);
  void ScheduleFault(RealInstant at, Fault fault, HostId target = HostId(),
                     const char* moment = nullptr);
  void BeginSlot(World& world);

  NemesisOptions options_;
  ChoiceSource* choices_;
  RealInstant begin_;  // of the first slot
  std::map<Fault, Injector> injectors_;
  std::vector<Task> each_slot_;
  // The weight of "no fault", and then those of the faults in their order.
  std::vector<uint64_t> weights_;
  uint64_t slots_ = 0;  // so far
  Chance chance_;       // of the current slot
  Agenda<Due> agenda_;
  Victims victims_;
  RealInstant next_ambush_;  // not before this
};

}  // namespace cachalot::sim

#endif  // SIM_FAULTS_NEMESIS_H_
