#ifndef ENGINE_CORE_SENDER_H_
#define ENGINE_CORE_SENDER_H_

#include <cstdint>
#include <vector>

#include "engine/birth/witness.h"
#include "engine/core/node_core.h"
#include "engine/types/action.h"
#include "engine/types/options.h"
#include "engine/wire/codec.h"
#include "engine/wire/outbox.h"

namespace cachalot {

// Turns the messages of a step into actions: finds the address, fills in the
// envelope, and encodes.
class Sender {
 public:
  explicit Sender(const NodeOptions& options)
      : cluster_name_(HashClusterName(options.cluster)) {}

  // Empties NodeCore::out. Withholds each promise until its save is done
  // (engine/consensus/README.md, rule 11).
  void Emit(NodeCore& core, const Witness& witness, Actions& actions);
  // Sends the promises that waited for `save`, or for an earlier one.
  void Release(NodeCore& core, const Witness& witness, Actions& actions,
               SaveId save);
  void CheckInvariants(const NodeCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void Send(NodeCore& core, const Witness& witness, Actions& actions,
            Outgoing&& outgoing);

  uint64_t cluster_name_;  // fixed
  // Messages that promise something which is not saved yet, in the order of the
  // saves they wait for (engine/consensus/README.md, rule 11). All wait for a
  // save above Consensus::saved().
  std::vector<Outgoing> withheld_;
};

}  // namespace cachalot

#endif  // ENGINE_CORE_SENDER_H_
