#ifndef ENGINE_LOCKS_LOCK_H_
#define ENGINE_LOCKS_LOCK_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "engine/base/boxed.h"
#include "engine/base/chunked_map.h"
#include "engine/base/shared_bytes.h"
#include "engine/base/strong_id.h"
#include "engine/locks/holders.h"
#include "engine/locks/key_index.h"
#include "engine/locks/slots.h"
#include "engine/types/cluster_time.h"
#include "engine/types/ids.h"
#include "engine/types/portable.h"

namespace cachalot {

// A place in a queue: lower is served first.
using Ticket = StrongId<struct TicketKind>;

// A claim that waits.
struct Waiter {
  Claim claim;
  // What its caller holds meanwhile: grants of the same session, by token
  // (Acquire::holding).
  std::vector<FencingToken> holding;
  // It does not pass the queue although its caller has the lock already.
  bool keeps_turn = false;
  bool is_resizable = false;  // see Acquire; only if this part asks for permits

  // Whether the lock has room for it, if `holder` is the only holder.
  bool FitsBeside(const Holder& holder) const {
    return AreCompatible(holder.claim.demand, claim.demand, is_resizable);
  }
};

// The last write of one holder with SetValue::is_per_holder.
struct HolderWrite {
  // Of one lock. If more holders write it at a time, a late retry of the
  // quietest one can take effect again.
  static constexpr size_t kKeptMax = 16;

  uint64_t holder = 0;
  // The cluster's at that time. A later grant begins its own numbers.
  FencingToken last_token;
  uint64_t number = 0;
};

// What the holders of a lock pass on to each other.
struct LockValue {
  SharedBytes bytes;   // empty: there is none
  bool stays = false;  // keeps the lock in the table; not without bytes
  // The SetValue that wrote it: an earlier one of that grant comes too late.
  FencingToken writer;
  // The Sequence of that request, or Numbered() of its SetValue::number.
  Sequence write;

  static Sequence Numbered(uint64_t number) {
    return Sequence(kNumbered | number);
  }
  bool is_numbered() const { return (write.value() & kNumbered) != 0; }

  // No request has a Sequence with this bit.
  static constexpr uint64_t kNumbered = uint64_t{1} << 63;
};

// A holder has lost the lock, and what it did may still be under way.
struct LockDelay {
  ClusterTime end;  // from here on an Expire ends it
  // Who may take the lock meanwhile; without a node: nobody.
  NodeId node;
  std::string owner;
};

// One lock: who holds it and who waits.
struct Lock {
  // What few locks have.
  struct Extras {
    LockValue value;
    std::optional<LockDelay> delay;
    std::vector<HolderWrite> writes;  // oldest first
  };

  std::string key;
  Holders holders;
  // Who waits; the lowest ticket is served first. At most
  // limits::kWaitersPerLockMax.
  absl::btree_map<Ticket, Waiter> queue;
  Boxed<Extras> extras;
  // Its place in Locks::unordered_, if it is there.
  mutable std::optional<uint32_t> unordered_at;

  LockValue value() const {
    return extras == nullptr ? LockValue() : extras->value;
  }
  // The number of its last write since `grant` began; zero if there was none.
  uint64_t LastWriteOf(uint64_t holder, FencingToken grant) const;
  // Null if it has none.
  const LockDelay* delay() const {
    return extras == nullptr || !extras->delay.has_value() ? nullptr
                                                           : &*extras->delay;
  }
  // Otherwise it is removed within the entry.
  bool IsInUse() const {
    return !holders.empty() || !queue.empty() || delay() != nullptr ||
           (extras != nullptr && extras->value.stays);
  }
  // Whether its holders, or else its first waiter, are of the same kind.
  bool AgreesWith(const Demand& demand, bool is_resizable) const;
  // Whether there is room for the claim beside the holders.
  bool HasRoomFor(const Waiter& waiter) const {
    return holders.Admits(waiter.claim.demand, waiter.holding,
                          waiter.is_resizable);
  }
  // The same, and there is no delay.
  bool Admits(const Waiter& waiter) const {
    return delay() == nullptr && HasRoomFor(waiter);
  }
  // Whether who waits with `ticket` is the first, and is admitted.
  bool IsReadyFor(Ticket ticket) const {
    return queue.begin()->first == ticket && Admits(queue.begin()->second);
  }
  // Whether a new claim can be granted the lock at once: there is room, and
  // nobody waits whom it may not pass.
  bool AdmitsAtOnce(const Waiter& waiter) const;
  // Whether its caller has the lock already, in another way.
  bool IsHeldBy(const Waiter& waiter) const;
  // Whether its caller has the lock in a mode that includes the one it wants.
  bool IsCoveredFor(const Waiter& waiter) const;
  // Whether its caller has the lock, but need not pass the queue because it is
  // in the way of no waiter.
  bool CanKeepTurn(const Waiter& waiter) const;
  // REQUIRES: somebody waits.
  const Waiter& LongestWaiter() const;
  // The holder to show to a waiter: one that is in its way, or else the oldest,
  // but its own caller only if there is no other. REQUIRES: somebody holds it.
  const Holder& FirstBeside(const Waiter& waiter) const;
};

// Where somebody waits; without a ticket: what somebody holds.
struct Place {
  LockSlot lock{};
  Ticket ticket;

  friend auto operator<=>(const Place&, const Place&) = default;
};

// One for each key of a claim, in their order.
using Places = absl::InlinedVector<Place, 2>;

// One grant of a lock.
struct GrantOfLock {
  LockSlot lock{};
  FencingToken token;
};

// All locks that are in use, found by key and by deadline.
class Locks {
 public:
  // In the order of the keys. The keys are borrowed from the locks.
  using ByKey = absl::btree_map<absl::string_view, LockSlot>;

  Locks() = default;
  Locks(const Locks& other);
  Locks(Locks&&) = default;
  Locks& operator=(const Locks& other);
  Locks& operator=(Locks&&) = default;

  size_t size() const { return by_key_.size() + unordered_.size(); }
  // What they take in a snapshot: 40 for each lock and the bytes of its key, 24
  // for each holder and waiter and the bytes of its owner; 12 more if it wants
  // anything but the lock for itself, and 12 if it HasTerms(); 32 for each
  // holder but the first; 16 for each grant that a waiter holds; 4 if it
  // keeps its turn; 16 and its bytes for each client; 24 if it is portable; and
  // the bytes of each reason.
  uint64_t bytes() const { return bytes_; }
  size_t values() const { return values_; }
  size_t value_bytes() const { return value_bytes_; }
  // Brings the order up to date first.
  const ByKey& by_key() const;
  const Lock& operator[](LockSlot slot) const { return locks_[slot]; }
  std::optional<LockSlot> Find(absl::string_view key) const;

  // The lock of `key`; a new, free one if there is none.
  LockSlot FindOrAdd(absl::string_view key);
  // REQUIRES: it is not in use.
  void Remove(LockSlot slot);
  // REQUIRES: no lock was added since `slot` was found.
  bool WasRemoved(LockSlot slot) const { return locks_[slot].key.empty(); }

  // No retry or cancellation of a former holder finds the grant any more.
  void Pass(LockSlot slot, FencingToken token, uint64_t holder);
  void SetValue(LockSlot slot, LockValue value);
  // Forgets the writes that precede all of its grants.
  void NoteWrite(LockSlot slot, const HolderWrite& write);
  // For a decoder.
  void LoadWrite(LockSlot slot, const HolderWrite& write);
  void SetDelay(LockSlot slot, std::optional<LockDelay> delay);
  // The keys of the locks that have a delay, by its end.
  using Delays = absl::btree_set<std::pair<ClusterTime, std::string>>;
  const Delays& delays() const { return delays_; }

  // Where the claim has its parts, one of which is at `place`. While they are
  // being added: those that are there.
  Places PlacesOf(const Claim& claim, const Place& place) const {
    return claim.parts == 1 ? Places{place} : PlacesOfSeveral(claim);
  }
  Places PlacesOfWaiter(const Place& place) const {
    return PlacesOf(WaiterAt(place).claim, place);
  }
  const Waiter& WaiterAt(const Place& place) const {
    return locks_[place.lock].queue.at(place.ticket);
  }
  // Where claims for several keys wait. Never to be walked beyond one lock.
  const absl::btree_set<Place>& waiting_parts() const { return waiting_parts_; }

  // REQUIRES: there is room for it, and its token is above all others.
  void Add(LockSlot slot, Holder&& holder);
  // REQUIRES of these: `token` holds the lock.
  void End(LockSlot slot, FencingToken token);
  // Moves the deadline, never to an earlier time.
  void Extend(LockSlot slot, FencingToken token, ClusterTime deadline);
  // Moves the deadline, never to a later time.
  void Shorten(LockSlot slot, FencingToken token, ClusterTime deadline);
  // Removes the deadline, until the next Extend().
  void Attach(LockSlot slot, FencingToken token);
  void Revoke(LockSlot slot, FencingToken token, absl::string_view reason);
  // Gives the grant to `acquire` of `session`, in the entry `index`.
  void Move(LockSlot slot, FencingToken token, SessionSlot session,
            Sequence acquire, LogIndex index);

  // A portable claim, which has either a grant or a place in the queue.
  struct Attempt {
    FencingToken token;
    Ticket ticket;
  };
  // Of the claims whose first key is this lock. Empty if there is none.
  Attempt FindAttempt(LockSlot slot, const Portable& portable) const;
  bool has_portable_grants() const { return portable_grants_ > 0; }

  // To the end of the queue; but whoever has the lock already comes before
  // those who do not, unless it keeps its turn.
  Ticket Enqueue(LockSlot slot, Waiter waiter);
  // REQUIRES: `ticket` is in the queue.
  Waiter Dequeue(LockSlot slot, Ticket ticket);
  // Gives the place to `acquire` of `session`. REQUIRES: the waiter holds
  // nothing meanwhile.
  void MoveWaiter(const Place& place, SessionSlot session, Sequence acquire);
  // Whether the first who waits can be granted all that it waits for.
  bool CanServe(LockSlot slot) const {
    return !locks_[slot].queue.empty() && IsFirstReady(slot);
  }

  // The locks that have waiters. Slots differ from one replica to another, so
  // no result may depend on this order.
  const absl::btree_set<LockSlot>& contended() const { return contended_; }

  // Who waits and holds something meanwhile: by the token of that, and the
  // number of the Acquire. The place is that of its first key.
  using Keepers = absl::btree_map<std::pair<FencingToken, Sequence>, Place>;
  const Keepers& keepers() const { return keepers_; }

  // Those whose first waiter could be served, but the entry had done enough.
  // The keys, in their order.
  const absl::btree_set<std::string>& unserved() const { return unserved_; }
  // To be called when a lock has been served, or has changed without that.
  void NoteServed(LockSlot slot);

  std::optional<ClusterTime> NextDeadline() const;
  // At most `limit` grants whose deadlines `time` has reached, earliest first.
  std::vector<GrantOfLock> Due(ClusterTime time, size_t limit) const;

  // --- All locks as they are at one moment ----------------------------------
  //
  // Read piece by piece while they go on changing. What changes before it was
  // read is copied first: each change costs a little more until all are read.

  // Keeps them as they are now.
  void Freeze();
  // Calls `visit` with the next of them, in the order of their keys, at most
  // `limit`; there may be none among many new ones. False if there are no more:
  // that ends it. REQUIRES: Freeze().
  bool VisitFrozen(size_t limit, absl::FunctionRef<void(const Lock&)> visit);

  // See LockTable::DestroyMore().
  bool DestroyMore(size_t limit);

  // CHECKs that the indexes and counts have exactly what the locks have.
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  struct Frozen {
    // The last key that was visited; empty: none was.
    std::string visited;
    // What has changed above it, as it was; unset: there was no such lock.
    absl::btree_map<std::string, std::optional<Lock>> changed;
  };

  // Ordered by time; the token breaks ties in the same way on every node.
  using Deadline = std::pair<ClusterTime, FencingToken>;

  // Session, number and part of a claim.
  using PartKey = std::tuple<SessionSlot, Sequence, uint8_t>;

  static PartKey KeyOf(const Claim& claim) {
    return {claim.session, claim.acquire, claim.part};
  }
  // Lock, holder and attempt.
  using AttemptKey = std::tuple<LockSlot, uint64_t, uint64_t>;

  std::optional<LockSlot> Find(uint32_t hash, absl::string_view key) const;
  void AddAttempt(LockSlot slot, const Claim& claim, Attempt attempt);
  void RemoveAttempt(LockSlot slot, const Claim& claim);
  Places PlacesOfSeveral(const Claim& claim) const;
  bool IsFirstReady(LockSlot slot) const;
  // Of all locks for which the first waiter of this one waits.
  void MarkUnserved(LockSlot slot, bool is_unserved);

  static bool HasDeadline(const Holder& holder) {
    return holder.claim.part == 0 && !holder.is_attached();
  }
  static Deadline DeadlineOf(const Holder& holder) {
    return {holder.deadline, holder.token};
  }
  void SetDeadline(LockSlot slot, Holder& holder, ClusterTime deadline);
  // To be called before each change of what the lock says.
  void KeepFrozen(LockSlot slot);

  SlotPool<LockSlot, Lock> locks_;
  KeyIndex slots_;
  // Only lists and snapshots need the order, and most locks are removed before
  // the next one. So a new lock waits in `unordered_` until by_key() is called,
  // or until there are too many to insert within one turn.
  mutable ByKey by_key_;
  mutable std::vector<LockSlot> unordered_;
  uint64_t bytes_ = 0;
  size_t values_ = 0;
  size_t value_bytes_ = 0;
  // One for each grant that is not attached, with the lock of its first key.
  ChunkedMap<Deadline, LockSlot> deadlines_;
  Delays delays_;
  // Of claims with several keys. Never walked beyond one claim: slots differ
  // from one replica to another.
  absl::btree_map<PartKey, Place> parts_;
  absl::btree_set<Place> waiting_parts_;
  absl::btree_set<std::string> unserved_;
  absl::btree_set<LockSlot> contended_;
  Keepers keepers_;
  absl::btree_map<AttemptKey, Attempt> attempts_;  // never walked
  size_t portable_grants_ = 0;                     // each key counts
  // The last ticket of any lock; rises. It differs between equal tables, so
  // nothing that the table says or decides may depend on it.
  Ticket last_ticket_;
  std::optional<Frozen> frozen_;  // see Freeze()
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_LOCK_H_
