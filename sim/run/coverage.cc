#include "sim/run/coverage.h"

#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "engine/node/node.h"
#include "engine/types/ids.h"
#include "engine/types/options.h"
#include "sim/judge/evidence.h"
#include "sim/world/fault.h"
#include "sim/world/host.h"

namespace cachalot::sim {
namespace {

// A run with fewer grants is vacuous. Must exceed the grants of the healed
// world alone, in which each machine gets one lock.
constexpr uint64_t kGrantsMin = 10;

// A name conflict counts as observed if the machine is a member.
void CountNameConflicts(const Plan& plan, const World& world,
                        FaultCounts* faults) {
  for (const HostId host : world.hosts()) {
    const HostOptions& options =
        plan.hosts[static_cast<size_t>(host.value() - 1)];
    if (options.node.name.empty()) continue;
    faults->AddAttempted(Fault::kNameConflict);
    const Node* node = world.node(host);
    if (node == nullptr) continue;
    faults->AddApplied(Fault::kNameConflict);
    if (!node->identity().cluster.IsNone()) {
      faults->AddObserved(Fault::kNameConflict);
    }
  }
}

// They count as observed if a node was refused for now, or had to ask for more
// of a snapshot.
void CountPortions(const Plan& plan, const Judge& judge, FaultCounts* faults) {
  if (plan.hosts[0].node.consensus.portions == Portions()) return;
  faults->AddAttempted(Fault::kPortions);
  faults->AddApplied(Fault::kPortions);
  const JudgeCounters& counters = judge.counters();
  if (counters.refusals + counters.snapshot_parts > 0) {
    faults->AddObserved(Fault::kPortions);
  }
}

}  // namespace

void ReportCoverage(const Plan& plan, const World& world, const Judge& judge,
                    RunResult& result) {
  result.grants = judge.grants();
  result.portable = judge.counters().portable;
  if (result.grants < kGrantsMin) {
    result.vacuity =
        absl::StrCat("only ", result.grants,
                     result.grants == 1 ? " lock was" : " locks were",
                     " granted, of at least ", kGrantsMin);
  }
  for (const ClusterId cluster : judge.clusters()) {
    result.committed += judge.committed(cluster).value();
  }
  result.faults.Add(world.network().fault_counts());
  CountNameConflicts(plan, world, &result.faults);
  CountPortions(plan, judge, &result.faults);
}

}  // namespace cachalot::sim
