#ifndef SIM_EXPLORE_MOVES_H_
#define SIM_EXPLORE_MOVES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sim/explore/durable_network.h"
#include "sim/explore/durable_world.h"
#include "sim/world/host.h"

namespace cachalot::sim {

struct Move;

// One kind of choice in a DurableWorld: a fault, an order, a call of a client,
// or the passing of time.
struct MoveKind {
  // What a move names, and so what a walk draws for it.
  enum class Takes : uint8_t {
    kNothing,
    kMilliseconds,
    kSeed,
    kSide,      // the machines on one side of a partition
    kMachine,   // usually one
    kMachines,  // any number
    kStopped,   // the same, and it leaves them without a process
  };

  absl::string_view name;
  Takes takes = Takes::kNothing;
  // How often a walk draws it, relative to the others.
  uint64_t weight = 1;
  // One of the two is set. The first is called for each machine of the move.
  void (*at_machine)(DurableWorld&, HostId) = nullptr;
  void (*in_world)(DurableWorld&, const Move&) = nullptr;
};

absl::Span<const MoveKind> MoveKinds();
// Null if there is none of that name.
const MoveKind* FindMoveKind(absl::string_view name);

// A move is always possible. Where it makes no sense, as an order to a machine
// without a process, it has no effect; so each part of a walk is a walk.
struct Move {
  const MoveKind* kind = nullptr;
  Hosts hosts;
  uint64_t number = 0;

  void MakeIn(DurableWorld& world) const;
};
using Moves = std::vector<Move>;

// "remove:12,start:1,run:500,settle": each digit is a machine, unless the move
// takes a number.
std::string ToString(const Move& move);
std::string ToString(const Moves& moves);
// Errors: InvalidArgument (an unknown move, or a wrong argument).
absl::StatusOr<Moves> ParseMoves(absl::string_view text, uint64_t host_count);

}  // namespace cachalot::sim

#endif  // SIM_EXPLORE_MOVES_H_
