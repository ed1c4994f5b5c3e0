#ifndef ENGINE_LIFECYCLE_VALUE_RESTORE_H_
#define ENGINE_LIFECYCLE_VALUE_RESTORE_H_

#include <cstdint>
#include <utility>

#include "engine/base/boxed.h"
#include "engine/core/node_core.h"
#include "engine/lifecycle/metadata.h"
#include "engine/requests/request_router.h"
#include "engine/types/backup.h"

namespace cachalot {

// Carries the values of a lost cluster into its successor, from a backup or
// from this node's own log (engine/birth/README.md, B15). The node keeps them,
// on its disk if it has one, until the successor has committed them.
class ValueRestore {
 public:
  ValueRestore() = default;
  explicit ValueRestore(Boxed<Backup> pending) : pending_(std::move(pending)) {}

  // All values that this node has, without asking anybody. Copies the table.
  KeptValues Collect(const NodeCore& core) const;
  // To be called before the node gives up its cluster in order to recover it.
  void KeepOwnValues(NodeCore& core, Metadata& metadata);
  // To be called after each step: sends the next part when it is due.
  void Fire(NodeCore& core, Metadata& metadata, RequestRouter& router);
  // Adds to an order to save what no earlier order has carried.
  void AddTo(StateChange& change);
  SlowInstant NextDeadline() const { return next_send_; }

  bool has_values() const { return pending_ != nullptr; }
  // A read would miss values that are about to be restored.
  bool DelaysReads(const NodeCore& core) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void Finish(NodeCore& core, Metadata& metadata, uint64_t written);

  Boxed<Backup> pending_;
  bool is_saved_ = true;
  uint32_t sent_from_ = 0;  // RestoreValues::first of the last part
  SlowInstant next_send_ = SlowInstant::Never();  // if that part is lost
};

}  // namespace cachalot

#endif  // ENGINE_LIFECYCLE_VALUE_RESTORE_H_
