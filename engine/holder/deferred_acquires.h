#ifndef ENGINE_HOLDER_DEFERRED_ACQUIRES_H_
#define ENGINE_HOLDER_DEFERRED_ACQUIRES_H_

#include <cstddef>
#include <optional>

#include "absl/container/btree_set.h"
#include "absl/time/time.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"
#include "engine/types/shared_lease.h"

namespace cachalot {

// The new acquires of a holder that wait, so that its renewals are not late
// (README.md, H10). A copyable value.
class DeferredAcquires {
 public:
  struct Load {
    size_t renewing = 0;  // the locks whose renewal is open or due
    size_t ahead = 0;     // the acquires that a renewal would wait behind
  };

  // A full list of attachments reaches this, so locks do not arrive faster than
  // they are attached.
  static constexpr size_t kRenewingLimit = SharedRenewal::kAttachMax;
  static constexpr size_t kAheadLimit = 1024;
  // At a limit, one acquire passes in this time. Otherwise a holder could wait
  // for ever for its second lock.
  static constexpr absl::Duration kInterval = absl::Seconds(1);

  // Whether the acquire may be sent now. If not, it waits for TakeNext().
  bool Admit(FastInstant now, Load load, RequestId acquire);
  // The oldest acquire, if it may be sent now.
  std::optional<RequestId> TakeNext(FastInstant now, Load load);
  void Remove(RequestId acquire) { waiting_.erase(acquire); }
  bool contains(RequestId acquire) const { return waiting_.contains(acquire); }

 private:
  bool TakeTurn(FastInstant now, Load load);

  absl::btree_set<RequestId> waiting_;
  FastInstant next_turn_;  // at a limit
};

}  // namespace cachalot

#endif  // ENGINE_HOLDER_DEFERRED_ACQUIRES_H_
