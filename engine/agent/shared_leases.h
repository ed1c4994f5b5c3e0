#ifndef ENGINE_AGENT_SHARED_LEASES_H_
#define ENGINE_AGENT_SHARED_LEASES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "absl/container/btree_set.h"
#include "engine/agent/custody.h"
#include "engine/types/action.h"
#include "engine/types/ids.h"
#include "engine/types/instant.h"

namespace cachalot {

// One shared lease, from a renewal through this agent until the lease has run
// out or its anchor has gone.
struct AgentLease {
  FencingToken anchor;
  absl::btree_set<FencingToken> locks;  // the grants that are kAttached to it

  // Of the last renewal that was answered, and of the last that has extended
  // `locks`. They replace these fields of each Custody.
  uint64_t renewal = 0;  // SharedRenewal::number
  FastInstant lease_end;
  FastInstant confirmed_at;

  // Other agents have attached grants that are not in `locks` yet. Those up to
  // `listed` have been read from the lock table.
  bool is_incomplete = false;
  FencingToken listed;
  RequestId page;  // the read that is open
  // These have left the lease while `page` is open, which may still show them.
  absl::btree_set<FencingToken> departed;

  // The rest is set when it ends.
  ConnectionId bound_to;  // of the anchor
  // What has become of `locks`. Nothing: each lasts by itself.
  std::optional<NotifyHolder> fate;
};

// Which of an agent's grants are attached to which shared lease (README.md,
// A8). A renewal changes only its AgentLease, however many grants that has.
class SharedLeases {
 public:
  // REQUIRES: `anchor` has none.
  AgentLease& Open(Custody& anchor);
  // The lease of an anchor or of an attached grant, or null.
  AgentLease* Of(const Custody& custody);
  const AgentLease* Of(const Custody& custody) const;

  // REQUIRES: the node does not have `lock`, and `anchor` has a lease.
  void Attach(Custody& lock, const Custody& anchor);
  // `lock` keeps the end that the lease has given it. REQUIRES: it is attached.
  void Detach(Custody& lock);

  // Its grants stay attached until the caller has detached each.
  void End(Custody& anchor);
  // The oldest lease that has ended, or null.
  AgentLease* NextEnded();
  // REQUIRES: NextEnded() has no grant left.
  void RemoveEnded();
  bool has_ended() const { return !ended_.empty(); }
  size_t CountEnded(ConnectionId bound_to) const;

  void CheckInvariants(const CustodyTable& grants) const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // By Custody::lease, since an anchor can return while its last lease ends.
  std::map<uint64_t, AgentLease> leases_;
  std::deque<uint64_t> ended_;
  uint64_t last_number_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_SHARED_LEASES_H_
