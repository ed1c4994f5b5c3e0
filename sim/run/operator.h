#ifndef SIM_RUN_OPERATOR_H_
#define SIM_RUN_OPERATOR_H_

#include <cstdint>
#include <set>

#include "engine/types/ids.h"
#include "sim/judge/judge.h"
#include "sim/run/plan.h"
#include "sim/world/choices.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The simulated person who runs `cachalot recover` when a cluster has lost its
// quorum for good. Does nothing unless Plan::recovers is set.
class Operator {
 public:
  // All arguments must outlive the operator.
  Operator(const Plan& plan, ChoiceSource* choices, World* world,
           const Judge* judge)
      : plan_(plan), choices_(choices), world_(*world), judge_(*judge) {}

  // Whether a survivor can be told to found another cluster, now or soon.
  bool CanRecover() const;

  // One machine is told, and no other until that one has a cluster, though it
  // may have crashed meanwhile. The machines in `gone` never start again.
  void OrderRecovery(const std::set<HostId>& gone);

 private:
  bool MayBeTold(HostId host) const;
  bool MustAssumePromises(HostId host, ClusterId cluster) const;
  bool HasUnbornCluster(HostId host) const;

  const Plan& plan_;
  ChoiceSource* choices_;
  World& world_;
  const Judge& judge_;
  uint64_t recoveries_ = 0;  // that were ordered
};

}  // namespace cachalot::sim

#endif  // SIM_RUN_OPERATOR_H_
