#ifndef ENGINE_LOCKS_HOLDERS_H_
#define ENGINE_LOCKS_HOLDERS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/base/boxed.h"
#include "engine/base/shared_bytes.h"
#include "engine/locks/slots.h"
#include "engine/types/cluster_time.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"

namespace cachalot {

// An Acquire that takes a lock or waits for it. If it names several keys, each
// of their locks has one part of it.
struct Claim {
  SessionSlot session{};
  uint8_t part = 0;       // which key this is; the first one names the grant
  uint8_t parts = 1;      // how many there are
  uint16_t delay_ms = 0;  // Acquire::delay_ms
  absl::Duration ttl;     // of the lease, from the grant on
  Sequence acquire;       // its number in that session
  Demand demand;
  bool is_cached = false;  // Acquire::is_cached
  // A later Acquire has taken the grant over: `session` and `acquire` are its.
  bool has_moved = false;
  SharedBytes owner;   // given with the request; may be empty
  SharedBytes client;  // Acquire::client
  // When it was granted, or began to wait. Zero without a client.
  ClusterTime since;
  uint64_t holder = 0;   // Portable::holder
  uint64_t attempt = 0;  // Portable::attempt

  bool is_portable() const { return holder != 0; }
  // Whether it asks for more than one lock under its demand.
  bool HasTerms() const { return parts > 1 || delay_ms > 0 || is_cached; }
};

// A claim that was granted.
struct Holder {
  // Above that of every earlier grant of the cluster.
  FencingToken token;
  LogIndex granted_at;  // the entry that made the grant, or last moved it
  // From this cluster time on an Expire that names `token` ends the grant. Set
  // by the grant to its time + ttl; a Renew moves it, never to an earlier time.
  // Zero while it is attached to a shared lease, which is then its session.
  ClusterTime deadline;
  Claim claim;
  // Why the grant is revoked, so that it can no longer be renewed. Empty: it is
  // not revoked. Set once: the first reason stays.
  SharedBytes revoke_reason;

  bool is_attached() const { return deadline == ClusterTime(); }
};

// Who holds one lock, in the order of their tokens. Most locks have one holder,
// who is kept in place: it takes no memory of its own.
class Holders {
 public:
  bool empty() const { return first_.token.IsNone(); }
  size_t size() const;
  // The one who has held it longest; without a token if it is empty().
  const Holder& first() const { return first_; }
  // Null if `token` does not hold the lock.
  const Holder* Find(FencingToken token) const;
  Holder* Find(FencingToken token);
  // The grant of this request of a session. Null if it has none.
  const Holder* FindGrantOf(SessionSlot session, Sequence acquire) const;
  // The one whose node caches the lock; null if there is none.
  const Holder* FindCached() const;
  // The one with this token, or the cached one whose node may give it out.
  const Holder* FindCovering(FencingToken token) const;
  // The next after `token`; after none: the first. Null if there is none.
  const Holder* After(FencingToken token) const;

  // Whether `demand` can be granted beside all holders. The modes of the
  // caller's `own` grants do not block it, but their permits count. If one of
  // them is revoked, it is refused. `is_resizable`: see Acquire.
  bool Admits(const Demand& demand, absl::Span<const FencingToken> own = {},
              bool is_resizable = false) const;

  // REQUIRES: its token is above all others.
  void Add(Holder&& holder);
  // REQUIRES: Find(token).
  void Remove(FencingToken token);
  // Gives the grant to another Acquire. REQUIRES: Find(token).
  void Move(FencingToken token, SessionSlot session, Sequence acquire);

 private:
  friend struct FieldAccess;  // engine/record/README.md

  // All but the first.
  struct Others {
    absl::btree_map<FencingToken, Holder> by_token;
    // Looked up, never walked: slots differ from one replica to another.
    absl::btree_map<std::pair<SessionSlot, Sequence>, FencingToken> by_acquire;
    // Of all who hold the lock, the first too: how many have it in each mode,
    // and how many permits they have.
    std::array<uint32_t, kLockModes> modes = {};
    uint32_t taken = 0;
    FencingToken cached;  // the last that was added with Claim::is_cached

    void Add(Holder holder);
    void Remove(absl::btree_map<FencingToken, Holder>::iterator holder);
    void Count(const Demand& demand);
    void Uncount(const Demand& demand);
  };

  Holder first_;          // without token: nobody holds the lock
  Boxed<Others> others_;  // null: there are none
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_HOLDERS_H_
