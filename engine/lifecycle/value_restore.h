#ifndef ENGINE_LIFECYCLE_VALUE_RESTORE_H_
#define ENGINE_LIFECYCLE_VALUE_RESTORE_H_

#include <algorithm>
#include <cstdint>
#include <utility>

#include "engine/base/boxed.h"
#include "engine/core/node_core.h"
#include "engine/lifecycle/metadata.h"
#include "engine/lifecycle/restore_hold.h"
#include "engine/lifecycle/salvage.h"
#include "engine/requests/request_router.h"
#include "engine/types/backup.h"
#include "engine/wire/message.h"

namespace cachalot {

// Carries the values of a lost cluster into its successor, from a backup or
// from this node's own log (engine/birth/README.md, B15 and B16). The node
// keeps them, on its disk if it has one, until the successor has committed them
// or they have become orphans.
class ValueRestore {
 public:
  ValueRestore() = default;
  explicit ValueRestore(Boxed<Backup> pending) : salvage_{std::move(pending)} {}

  // All values that this node has, without asking anybody. Copies the table.
  KeptValues Collect(const NodeCore& core) const;
  // To be called before the node gives up its log. A log in memory counts only
  // with kOrdered.
  void KeepOwnValues(NodeCore& core, Metadata& metadata, Backup::Use use);
  // The same for a founder that follows the standing order to recover. Its log
  // competes for being the source, even if it is empty or in memory.
  void KeepCandidate(NodeCore& core, Metadata& metadata);
  // To be called after each step: brings NodeCore::offered up to date.
  void Offer(NodeCore& core, const Memory& memory);
  // This node has agreed to a bootstrap with the values of `source`, which may
  // be zero. No other founder sends its own.
  void NameSource(NodeCore& core, Metadata& metadata, uint64_t source);
  // To be called after each step: sends the next part when it is due.
  void Fire(NodeCore& core, Metadata& metadata, RequestRouter& router);
  // Adds to an order to save what no earlier order has carried.
  void AddTo(StateChange& change);
  SlowInstant NextDeadline() const {
    return std::min(next_send_, hold_.NextDeadline());
  }

  const RestoreHold& hold() const { return hold_; }
  bool has_values() const { return salvage_.pending != nullptr; }
  // Whether they are meant for the node's cluster.
  bool Offers(const NodeCore& core) const;
  // Whether its own values or another's are about to be restored, so that the
  // quarantine should not be ended yet.
  bool ExpectsValues(const NodeCore& core) const;
  // A read would miss values that are about to be restored.
  bool DelaysReads(const NodeCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  bool IsChosenByOperator(const NodeCore& core) const;
  void SetUse(NodeCore& core, Metadata& metadata, Backup::Use use);
  void SendPart(NodeCore& core, Metadata& metadata, RequestRouter& router);
  bool HasCaughtUp(const NodeCore& core);
  void Finish(NodeCore& core, Metadata& metadata);
  void Save(NodeCore& core, Metadata& metadata);

  Salvage salvage_;      // has orphans until they are ordered to be saved
  uint64_t source_ = 0;  // RestoreValues::source; zero until Fire() needs it
  // Since when the node has had a session without receiving the log.
  SlowInstant served_since_ = SlowInstant::Never();
  bool is_saved_ = true;
  bool is_offered_ = false;  // NodeCore::offered describes the pending values
  RestoreHold hold_;
  uint32_t sent_from_ = 0;  // RestoreValues::first of the last part
  SlowInstant next_send_ = SlowInstant::Never();  // if that part is lost
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_VALUE_RESTORE_H_
