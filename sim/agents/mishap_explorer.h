#ifndef SIM_AGENTS_MISHAP_EXPLORER_H_
#define SIM_AGENTS_MISHAP_EXPLORER_H_

#include <cstdint>
#include <string>

#include "engine/holder/lease_holder.h"

namespace cachalot::sim {

struct MishapSearch {
  int mishaps = 1;  // in one run, at most
  HolderRole role = HolderRole::kLibrary;
  // Only the runs whose first mishap has the number `shard`, modulo `shards`.
  uint64_t shard = 0;
  uint64_t shards = 1;
};

struct MishapFindings {
  uint64_t runs = 0;
  std::string violation;  // the first, with its mishaps; empty if there is none
};

// Two holders contend for one lock at two agents of a cluster of three; each
// writes twice under it, keeps it for a second, and releases it. This runs that
// story with every choice of mishaps at every choice of its messages.
MishapFindings ExploreMishaps(const MishapSearch& search);

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_MISHAP_EXPLORER_H_
