#ifndef SIM_JUDGE_COMMITTED_ENTRIES_H_
#define SIM_JUDGE_COMMITTED_ENTRIES_H_

#include "engine/types/ids.h"
#include "engine/types/saved_state.h"
#include "sim/judge/evidence.h"

namespace cachalot::sim {

// Applies an entry to the table and the model of `cluster` when the first node
// commits it, and judges its effects.
void ApplyCommitted(const JudgedStep& step, ClusterRecord& cluster,
                    LogIndex index, const Entry& entry);

}  // namespace cachalot::sim

#endif  // SIM_JUDGE_COMMITTED_ENTRIES_H_
