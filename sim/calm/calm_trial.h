#ifndef SIM_CALM_CALM_TRIAL_H_
#define SIM_CALM_CALM_TRIAL_H_

#include <cstdint>
#include <vector>

#include "sim/agents/client_world.h"
#include "sim/calm/stage.h"
#include "sim/clients/simulation.h"
#include "sim/world/chance.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The subject of a trial.
enum class CalmWorld : uint8_t {
  kLocks,
  kAgents,  // with small limits
  kOutages,
  kUpgrade,  // to kNextFeatures
  kRecovery,
  kMerge,
  kHolding,  // with small windows
  kFounders,
};

CalmWorld DrawCalmWorld(Chance& chance);

// Three to six agents with the shipped options.
std::vector<HostOptions> DrawCalmHosts(CalmWorld world, Chance& chance);
ClientWorldOptions MakeCalmAgents(CalmWorld world);

// Plays each episode of one world once, in random order.
class CalmTrial : public Stage {
 public:
  // The pointers outlive this object.
  CalmTrial(CalmWorld subject, ChoiceSource* choices, Simulation* simulation,
            ClientWorld* clients)
      : Stage(*simulation, *clients, Chance(choices, "calm")),
        subject_(subject) {}

  void Start(Simulation& simulation) override;

 private:
  CalmWorld subject_;
};

}  // namespace cachalot::sim

#endif  // SIM_CALM_CALM_TRIAL_H_
