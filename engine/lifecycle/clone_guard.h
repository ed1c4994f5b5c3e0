#ifndef ENGINE_LIFECYCLE_CLONE_GUARD_H_
#define ENGINE_LIFECYCLE_CLONE_GUARD_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "engine/birth/witness.h"
#include "engine/core/admission.h"
#include "engine/core/node_core.h"
#include "engine/types/origin.h"

namespace cachalot {

// Decides which process speaks for an id when a data directory was copied, and
// reports the processes that keep disagreeing (engine/README.md, D5).
class CloneGuard {
 public:
  enum class Verdict : uint8_t {
    kAdmit,
    kDrop,
    kGiveUp,  // this process is the outdated copy
  };

  CloneGuard() = default;
  // `peers`: the members in the metadata with which this process has started.
  explicit CloneGuard(std::vector<Address> peers)
      : unheard_(std::move(peers)) {}

  // For a message of another member.
  Verdict Check(NodeCore& core, Witness& witness, Admission& admission,
                const Envelope& envelope, const Origin& origin);
  // Removes the gossip that would give a running voter the address of its
  // clone.
  void FilterGossip(NodeCore& core, Envelope& envelope,
                    const Origin& origin) const;
  // For a frame that has this node's own id as its sender.
  void HearOwnId(NodeCore& core, const Witness& witness, Admission& admission,
                 const Envelope& envelope, const Origin& origin);
  // Diagnosis::duplicates.
  std::vector<Address> ListDuplicates(const NodeCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // A process whose frames are dropped.
  struct Conflict {
    // It is reported, and was heard just now.
    bool IsOngoing(SlowInstant now) const;

    NodeId id;
    Address address;
    SlowInstant since;
    SlowInstant heard_at;
    bool is_reported = false;
  };

  bool IsKnownCopy(const NodeCore& core, NodeId id,
                   const Address& address) const;
  bool MayBeOfAnotherLog(const NodeCore& core, const Envelope& envelope) const;
  void NoteConflict(const NodeCore& core, const Envelope& envelope);

  std::vector<Conflict> conflicts_;  // at most kConflictsMax
  // Those peers until they address this process. One that knows what the disk
  // has lost objects at once, so a later objection can only be about a clone.
  std::vector<Address> unheard_;
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_CLONE_GUARD_H_
