#ifndef TOOLS_SIMULATION_FAULT_INJECTOR_H_
#define TOOLS_SIMULATION_FAULT_INJECTOR_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "tools/simulation/run_context.h"
#include "tools/simulation/simulated_cluster.h"
#include "tools/simulation/simulated_process.h"

namespace cachalot {

// Draws the faults of a seed. The time between a check and a write is short, so
// a fault at a random time would seldom hit it. Most faults therefore wait for
// a holder, and strike at one of its next steps. For the same reason, a pause
// may end at a step of the holder's successor.
//
// Each slot of time has its own stream of choices, so the shrinker can remove
// one fault and leave the others as they are.
class FaultInjector final : public ProgramWatcher {
 public:
  static constexpr char kStream[] = "fault";

  explicit FaultInjector(RunContext* context) : context_(*context) {}

  // `cluster` is not owned, and is used until Stop().
  void Start(SimulatedCluster* cluster);
  void Stop();

  void OnGranted(sim::HostId host, const std::string& key) override;
  void OnStep(sim::HostId host, bool is_check) override;

 private:
  enum class Kind : uint8_t {
    kNone,
    kPause,
    kPartition,
    kDeploy,
    kRevocation,
    kCrash,
    kLostDirectory,
  };
  enum class Aim : uint8_t { kAnyMachine, kNextHolder, kAnyHolder };

  struct Fault {
    Kind kind = Kind::kNone;
    Aim aim = Aim::kAnyMachine;
    sim::HostId victim;  // none until it is known
    uint64_t steps = 0;  // that pass before it strikes
    absl::Duration length;
    uint64_t lock = 0;  // which of the victim's locks is revoked
    // Of a pause: it ends after so many steps of the successor.
    std::optional<uint64_t> successor_steps;
  };
  struct OpenPause {
    sim::HostId victim;
    std::vector<std::string> keys;  // that the victim has held
    sim::HostId successor;          // none until one of them is granted
    uint64_t steps = 0;
  };

  void PlanSlot(uint64_t slot);
  Fault Draw(uint64_t slot) const;
  bool IsBusy() const;
  void Strike(const Fault& fault);
  void StrikeProcess(const Fault& fault);
  std::vector<std::string> ListKeys(sim::HostId host) const;

  RunContext& context_;
  SimulatedCluster* cluster_ = nullptr;  // null: it injects nothing
  std::optional<Fault> armed_;
  std::optional<OpenPause> pause_;
};

}  // namespace cachalot

#endif  // TOOLS_SIMULATION_FAULT_INJECTOR_H_
