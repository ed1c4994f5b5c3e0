#ifndef ENGINE_LOCKS_SESSIONS_H_
#define ENGINE_LOCKS_SESSIONS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "engine/base/boxed.h"
#include "engine/base/chunked_map.h"
#include "engine/locks/memos.h"
#include "engine/locks/slots.h"
#include "engine/types/cluster_time.h"
#include "engine/types/ids.h"

namespace cachalot {

// What a session has in addition if it is the shared lease of a holder.
struct SharedLease {
  std::string anchor;  // its key
  SessionId keeper;    // that has last renewed it
  // Grants that are no longer attached, or were refused, until the holder
  // detaches them.
  absl::btree_set<FencingToken> missing;
};

// One session: a node with its leases, locks and remembered requests.
struct Session {
  SessionId id;
  std::string name;  // the member's
  // How long it lasts without a KeepAlive. TtlMin..TtlMax; does not change.
  absl::Duration ttl;
  // The number of the last KeepAlive that took effect; 0 at first. Rises.
  uint64_t renewal = 0;
  // From this cluster time on an Expire that names `renewal` ends the session.
  // The opening and each effective KeepAlive set it to their time + ttl, and
  // BeginTerm may extend it. Never moves to an earlier time while the session
  // is open.
  ClusterTime deadline;
  // A new leader has extended the deadline since that KeepAlive (BeginTerm).
  bool grace_used = false;
  // It has ended, and nobody uses it any more, but not all that it held is free
  // yet: each Expire that names it frees some more. `deadline` is when it
  // ended.
  bool is_over = false;
  // It is over and holds only portable grants, which end or move one by one. No
  // Expire is due for it, and it does not count among the sessions of its node.
  bool is_parked = false;
  // What it holds, in the order of the grants. At most
  // limits::kLocksPerSessionMax unless queues grant it more.
  ChunkedMap<FencingToken, LockSlot> held;
  // How many keys these grants have besides their first: they count, too.
  size_t more_keys = 0;
  // The same of the requests that wait.
  size_t more_waits = 0;
  // Those of them that an administrator has revoked.
  absl::btree_set<FencingToken> revoked;
  Memos memos;
  // A shared lease is never open. Its `name` is that of its keeper, and
  // `renewal` is the last SharedRenewal::number.
  Boxed<SharedLease> shared;

  // The session that is shown for its grants.
  const SessionId& keeper() const {
    return shared == nullptr ? id : shared->keeper;
  }
};

// All sessions that are open or hold locks, found by id and by deadline.
class Sessions {
 public:
  using ById = absl::btree_map<SessionId, SessionSlot>;

  size_t size() const { return by_id_.size(); }
  size_t open_count() const { return by_id_.size() - over_count_; }
  const ById& by_id() const { return by_id_; }
  std::optional<SessionSlot> Find(const SessionId& id) const;
  // Nothing if it is over, too.
  std::optional<SessionSlot> FindOpen(const SessionId& id) const;

  const Session& operator[](SessionSlot slot) const { return sessions_[slot]; }
  Memos& memos(SessionSlot slot) { return sessions_[slot].memos; }
  ChunkedMap<FencingToken, LockSlot>& held(SessionSlot slot) {
    return sessions_[slot].held;
  }
  size_t& more_keys(SessionSlot slot) { return sessions_[slot].more_keys; }
  size_t& more_waits(SessionSlot slot) { return sessions_[slot].more_waits; }
  absl::btree_set<FencingToken>& revoked(SessionSlot slot) {
    return sessions_[slot].revoked;
  }
  SharedLease& shared(SessionSlot slot) { return *sessions_[slot].shared; }
  // How many there are of `node`; counts no further than `limit`.
  size_t CountOf(NodeId node, size_t limit) const;
  // The latest deadline of those of `node`; nothing if there is none.
  std::optional<ClusterTime> LastDeadlineOf(NodeId node) const;

  // REQUIRES: no session has its id.
  SessionSlot Add(Session session);
  // Ends it; what it holds stays with it. Forgets its requests.
  // REQUIRES: it is open, and waits for nothing.
  void End(SessionSlot slot, ClusterTime time);
  // REQUIRES: it is over.
  void Park(SessionSlot slot);
  // REQUIRES: it is over, and holds nothing.
  void Remove(SessionSlot slot);

  // Renews the session at `time`. Without effect unless `renewal` is above the
  // last one.
  void Renew(SessionSlot slot, uint64_t renewal, ClusterTime time);
  // These two are for a shared lease.
  void NoteKeeper(SessionSlot slot, SessionSlot keeper, uint64_t number);
  void SetDeadline(SessionSlot slot, ClusterTime deadline);
  // See BeginTerm. To extend a deadline is always safe
  // (engine/client/README.md, lemma 2); once per renewal, so that frequent
  // changes of the leader do not keep the sessions of the dead alive.
  void GiveGrace(ClusterTime time, absl::Duration grace);

  std::optional<ClusterTime> NextDeadline() const;
  // At most `limit` sessions whose deadlines `time` has reached, earliest
  // first.
  std::vector<SessionSlot> Due(ClusterTime time, size_t limit) const;

  // See LockTable::DestroyMore(). `limit` is for them and what they hold.
  bool DestroyMore(size_t limit);

  // CHECKs that the indexes have exactly these sessions.
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void Move(SessionSlot slot, ClusterTime deadline);

  SlotPool<SessionSlot, Session> sessions_;
  ById by_id_;
  // The same for Find(), which each command calls. Never walked.
  absl::flat_hash_map<SessionId, SessionSlot> slots_;
  absl::btree_set<std::pair<ClusterTime, SessionId>> deadlines_;
  size_t over_count_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_SESSIONS_H_
