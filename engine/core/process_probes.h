#ifndef ENGINE_CORE_PROCESS_PROBES_H_
#define ENGINE_CORE_PROCESS_PROBES_H_

#include <cstdint>

#include "absl/container/btree_map.h"
#include "engine/base/random.h"
#include "engine/types/address.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/wire/message.h"
#include "engine/wire/outbox.h"

namespace cachalot {

// Finds out whether a member still runs at its address, when another process
// claims to have taken its place (engine/README.md, D5). Only the answer to a
// new ping counts, because a stream may deliver frames of a process that has
// ended. There is no timer: the claimant repeats its claim.
class ProcessProbes {
 public:
  enum class Result : uint8_t { kUnknown, kRuns, kGone };

  // Pings the member, unless it was just pinged, and returns what is known.
  Result Probe(SlowInstant now, NodeId id, const Address& address,
               Random& random, Outbox& out);
  void OnAck(NodeId from, const Ack& ack);
  // No process listens there.
  void OnRefused(const Address& address);

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Target {
    Address address;
    uint64_t number = 0;  // of all its pings
    Result result = Result::kUnknown;
    SlowInstant pinged_at;
    int unanswered = 0;  // pings since the last answer
  };

  absl::btree_map<NodeId, Target> targets_;
};

}  // namespace cachalot

#endif  // ENGINE_CORE_PROCESS_PROBES_H_
