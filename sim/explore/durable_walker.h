#ifndef SIM_EXPLORE_DURABLE_WALKER_H_
#define SIM_EXPLORE_DURABLE_WALKER_H_

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "sim/explore/durable_judge.h"
#include "sim/explore/durable_world.h"
#include "sim/explore/moves.h"

namespace cachalot::sim {

// A world whose cluster serves. The operator has a copy of each directory and a
// backup, which lack the last write.
DurableWorld BeginDurableWorld(const DurableOptions& options);

// Returns the world after `moves`, or after the first violation.
DurableWorld Play(DurableWorld world, const Moves& moves);

// Plays `moves` from the beginning, and writes each move, the decisions of the
// nodes and the state of the machines to `out`.
std::optional<DurableViolation> TellMoves(DurableOptions options,
                                          const Moves& moves,
                                          std::ostream& out);

struct DurableWalkOptions {
  uint64_t seed = 1;
  uint64_t walks = 1000;
  // Moves that are drawn in each walk, besides those that follow from them.
  uint64_t length = 10;
  // The names of moves that are never drawn.
  std::vector<std::string> without;
  // If set, a violation with another verdict is only counted.
  std::string verdict;
};

struct DurableWalkResult {
  uint64_t walks = 0;
  uint64_t turns = 0;
  DurableCounts counts;
  absl::btree_map<std::string, uint64_t> verdicts;  // walks that ended in each
  std::optional<DurableViolation> violation;
  Moves path;  // to the violation; no move of it can be left out
};

// Takes random walks through a DurableWorld, until one breaks a rule.
//
// Each walk draws from its own random subset of the faults and orders (swarm
// testing: Groce et al., ISSTA 2012), because an early order excuses much of
// what follows. It ends by healing the network, starting all machines and
// reading the value at each.
class DurableWalker {
 public:
  explicit DurableWalker(DurableWalkOptions options);

  DurableWalkResult Run(const DurableWorld& beginning);

  // The walk that is being played, for when it fails a CHECK.
  const Moves& path() const { return path_; }

 private:
  Moves Draw(uint64_t walk, uint64_t host_count) const;
  void Shrink(const DurableWorld& beginning, DurableWalkResult& result);

  DurableWalkOptions options_;
  Moves path_;
};

}  // namespace cachalot::sim

#endif  // SIM_EXPLORE_DURABLE_WALKER_H_
