#ifndef ENGINE_CORE_STEADY_STATE_H_
#define ENGINE_CORE_STEADY_STATE_H_

#include <optional>

#include "engine/core/node_core.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"

namespace cachalot {

// Recognizes the steps in which a node only moves requests and log entries.
// Under load these are nearly all. The node then skips the parts of its life
// cycle, and a follower acknowledges entries before it applies earlier ones
// (engine/consensus/README.md, rule 33).
class SteadyState {
 public:
  // Called before all parts of the node take their turn.
  void Begin(const NodeCore& core);
  // Something has happened that any part may have to act on.
  void End() { epoch_.reset(); }
  // Whether Begin() was less than a millisecond ago, and since then nothing has
  // changed that the life cycle depends on.
  bool Holds(const NodeCore& core) const;
  // When the committed entries that wait are applied.
  SlowInstant NextDeadline(const NodeCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Epoch {
    Term term;
    NodeId leader;
    LogIndex configured_at;
    SessionId session;

    friend bool operator==(const Epoch&, const Epoch&) = default;
  };

  // Nothing unless the node is a member with a session, and has applied its
  // newest configuration and an entry of its leader's term.
  static std::optional<Epoch> FindEpoch(const NodeCore& core);

  std::optional<Epoch> epoch_;
  SlowInstant until_;
};

}  // namespace cachalot

#endif  // ENGINE_CORE_STEADY_STATE_H_
