#ifndef ENGINE_LOCKS_LOCK_TABLE_H_
#define ENGINE_LOCKS_LOCK_TABLE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/shared_bytes.h"
#include "engine/locks/closed_sessions.h"
#include "engine/locks/lock.h"
#include "engine/locks/lock_history.h"
#include "engine/locks/memos.h"
#include "engine/locks/restore_progress.h"
#include "engine/locks/sessions.h"
#include "engine/locks/slots.h"
#include "engine/locks/succession.h"
#include "engine/locks/token_counter.h"
#include "engine/types/cluster_time.h"
#include "engine/types/command.h"
#include "engine/types/ids.h"
#include "engine/types/limits.h"
#include "engine/types/lock_event.h"
#include "engine/types/request.h"

namespace cachalot {

// Who holds what and who waits: the replicated state machine. A function of
// the log alone, the same on every node. It sees no clock but the entries'
// cluster time, no random number, and not even which node it is on.
//
// The rules:
//  - A lock has one holder, or several whose demands (engine/types/demand.h)
//  can be
//    met together, or none. Each grant belongs to one Acquire
//    and has a token above all before it. Waiters are served in the order of
//    their arrival, in the same entry in which the lock came free for them; of
//    those that can be served together, some a few entries later if they are
//    many (BeginTerm::frees_per_entry). Nobody is served before a waiter that
//    came first, also if the lock would admit him.
//  - A claim may say what its caller holds. In which way the caller has the
//    same lock already is not in its way, and it comes before those who do not
//    have it if it may be in their way, which would be for ever. If to wait for
//    the lock is a deadlock, it is refused (engine/locks/deadlock.h); and it
//    ends with what its caller holds.
//  - A claim for several keys waits in all their queues, and is granted when
//    each of them would grant it: under one token, with one lease and one end.
//  - Two are served out of turn: the heir that a release names, and, while a
//    lock is delayed after a loss, whoever has lost it.
//  - A grant comes with the values of its locks. A lock, and its value, is in
//    the table while it has a holder, a waiter, a delay, or a value that stays.
//  - The holder of a cached lock is told when another wants it.
//  - A lock ends with its release, its deadline or its session. Deadlines take
//    effect by an Expire command alone, and one that is late does no harm.
//  - Each request takes effect once. A retry gets the same answer and changes
//    nothing. The answer is forgotten when the session moves first_outstanding
//    past the request, which can then no longer take effect. A request that
//    waits is remembered for as long as it waits.
//  - No session opens, and so nothing is granted, before the quarantine is over
//    that the first command of the log names, or an administrator has ended it.
//  - A session that is over does not come back. Its places in queues end with
//    it, and so do its locks; if they are many, some of them a few entries
//    later (BeginTerm::frees_per_entry).
//  - A portable grant does not end with its session. An Acquire of its holder
//    moves it to another session, with its token, and renews it.
//  - A portable grant that is attached to a shared lease is renewed and ends
//    with it.
//  - A lock that is revoked stays with its holder until the holder releases it,
//    or its deadline or session ends as usual: the holder may believe in it
//    until it is told. But it can no longer be renewed. The holder's node is
//    told with the Revoke, with each KeepAlive and with each Renew of the lock.
//    So nobody else is granted the lock while its holder believes in it. A
//    holder that can be reached releases it within a round trip; one that
//    cannot be reached keeps it until the end of the lease that it had. The
//    first reason stays.
//  - Once the cluster has ended for another one (EndCluster), no command has an
//    effect or a reply, and nothing expires.
//
// Each Reply carries the index of the entry that caused it, also if it repeats
// an earlier answer; `granted_at` then says which entry made the grant.
//
// A copyable value. Requests beyond the limits of engine/types/limits.h are
// refused.
class LockTable {
 public:
  // How many answers of decided requests a KeepAlive repeats, the oldest first:
  // so the loss of a reply is repaired without a retry. Grants with values are
  // too long for that.
  static constexpr size_t kRepeatedPerKeepAlive = 256;

  LockTable() = default;  // empty
  // Defined in one place: generated in each file that needs them, they take the
  // compiler seconds.
  LockTable(const LockTable& other);
  LockTable& operator=(const LockTable& other);
  LockTable(LockTable&& other) noexcept;
  LockTable& operator=(LockTable&& other) noexcept;
  ~LockTable();

  // Applies the commands of one entry, in order. Returns the replies to the
  // sessions concerned, in order; only the leader sends them. Adds the events
  // to `history`, unless that is null.
  // REQUIRES: index rises, time does not fall, from call to call.
  std::vector<Reply> Apply(LogIndex index, ClusterTime time,
                           absl::Span<const LockCommand> commands,
                           LockHistory* history = nullptr);
  // The same, without making the replies: for nodes that do not lead.
  void ApplyWithoutReplies(LogIndex index, ClusterTime time,
                           absl::Span<const LockCommand> commands,
                           LockHistory* history = nullptr);
  // Applies a configuration entry with these Configuration::features.
  void ApplyFeatures(uint32_t features) {
    if ((features & kFeatureRecovery) != 0) tokens_.MakeDense();
  }

  // The earliest deadline of a session or lock; nothing if there is none, or
  // the cluster has ended.
  std::optional<ClusterTime> NextDeadline() const;
  // The sessions and locks that are due at `time`, earliest first, at most
  // `limit` of each: for the leader to propose.
  Expire Due(ClusterTime time, size_t limit) const;

  // One page of locks, ordered by key; sets `*more`.
  std::vector<LockInfo> List(const ListLocksRequest& request, ClusterTime time,
                             bool* more) const;
  // The same in the request's order, as an answer with `locks`, `waiters` and
  // `more`.
  Answer ListInOrder(const ListLocksRequest& request, ClusterTime time) const;
  // Who has held the lock longest; nothing if nobody holds it.
  std::optional<LockInfo> Find(absl::string_view key, ClusterTime time) const;
  // One page of those who wait for a lock, the first to be served first; sets
  // `*more`.
  std::vector<WaiterInfo> ListWaiters(const ListWaitersRequest& request,
                                      bool* more) const {
    return ListWaiters(request, time_, more);
  }
  // The same with WaiterInfo::waited as of `time`.
  std::vector<WaiterInfo> ListWaiters(const ListWaitersRequest& request,
                                      ClusterTime time, bool* more) const;
  // The `locks`, `waiters`, `more` and `values` of the answer.
  Answer Get(const GetRequest& request, ClusterTime time) const;
  // Of the whole table, and of `session`'s share.
  std::vector<LimitUse> ListLimits(const SessionId& session) const;
  // No grant has had a higher one.
  FencingToken last_token() const { return tokens_.last(); }
  uint64_t token_step() const { return tokens_.step(); }
  // The last entry that was applied, and its time. Whoever decodes a table
  // compares them with those of its snapshot.
  LogIndex applied() const { return applied_; }
  ClusterTime time() const { return time_; }
  // InvalidArgument if it has applied more than what ends there: it could not
  // apply the entries that follow.
  absl::Status CheckEnd(LogIndex index, ClusterTime time) const;
  // How much the last entry had to do: its commands, what they expired, and
  // what was freed and granted because of that.
  size_t last_work() const { return last_work_; }
  const Succession& succession() const { return succession_; }
  // No session opens before: holders of an earlier cluster may believe yet, or
  // its values are being restored.
  ClusterTime opens_at() const {
    return std::max(opens_at_, restore_.closed_until);
  }
  const RestoreProgress& restore() const { return restore_; }
  // Those that stay, ordered by key.
  KeptValues ListValues() const;
  // How many are open.
  size_t session_count() const { return sessions_.open_count(); }
  // When the last session of `node` may be expired, if none is renewed; nothing
  // if it has none, and so no places in queues and only portable grants.
  std::optional<ClusterTime> SessionEndOf(NodeId node) const {
    return sessions_.LastDeadlineOf(node);
  }
  // The name in a session of `node`; empty if it has none.
  std::string NameOf(NodeId node) const;
  // Whether `matches` is true of any open session.
  bool AnyOpenSession(absl::FunctionRef<bool(const SessionId&)> matches) const;
  size_t lock_count() const { return locks_.size(); }
  // Takes time in proportion to the result.
  size_t CountAnchors() const;
  bool has_portable_grants() const { return locks_.has_portable_grants(); }

  // Begins to encode the table as it is now, and does so piece by piece while
  // commands are applied: no step of a node takes long, however many locks
  // there are. One encoding at a time; a new one replaces it.
  void StartEncoding();
  bool is_encoding() const { return encoding_.has_value(); }
  // Encodes up to `locks` more locks. The bytes of the table as it was, once
  // they are complete. REQUIRES: is_encoding(), locks > 0.
  std::optional<absl::Cord> EncodeMore(size_t locks);
  // All of it at once, the same for equal tables. For tests: it copies the
  // table.
  std::string Encode() const;
  // All at once, too: see LockTableDecoder. A decoded table behaves exactly as
  // the encoded one.
  //
  // Errors: InvalidArgument (not an encoded table, or a table that no log can
  // produce).
  static absl::StatusOr<LockTable> Decode(const absl::Cord& bytes);
  static absl::StatusOr<LockTable> Decode(absl::string_view bytes);

  // Takes apart a table that another one has replaced, up to `locks` of its
  // locks at a time: all at once would take long. True: nothing is left. From
  // the first call on the table has no other use.
  bool DestroyMore(size_t locks);

  // Slow; for tests and the simulator.
  void CheckInvariants() const;
  // Of everything that Encode() writes.
  uint64_t Fingerprint() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md
  friend class LockTableDecoder;
  // What EncodeMore() goes on with.
  struct Encoding {
    // Of the sessions at the start: by slot, the place in the encoded table.
    std::vector<uint32_t> places;
    absl::Cord bytes;
  };
  // lock_table_fingerprint.cc.
  class Hasher;

  // The entry that is being applied.
  struct Turn {
    LogIndex index;
    ClusterTime time;
    std::vector<Reply>* replies;  // null: nobody is to be told
    LockHistory* history;         // may be null
    // How much it may still do besides what its commands ask for: free locks of
    // ended sessions, and grant a lock to more than one.
    size_t frees;
    // Other work: what Expire commands name, further keys, values that are
    // told.
    size_t other_work = 0;
    // How far it may still look for deadlocks.
    size_t deadlock_steps = limits::kDeadlockStepsMax;
    // Of the last command. The next is usually of the same session.
    std::optional<SessionSlot> session;

    // A reply, to be filled in before the next one; null if nobody is to be
    // told.
    Reply* Tell(Reply::Kind kind, const SessionId& session);
    // Tells the outcome of the request `sequence`.
    void Answer(const SessionId& session, Sequence sequence,
                const Decided& decided);
  };

  // What a claim wants of one lock, while it is in no queue.
  struct Part {
    LockSlot lock{};
    Waiter waiter;
  };
  using Parts = absl::InlinedVector<Part, 1>;

  void Apply(absl::Span<const LockCommand> commands, Turn& turn);

  void Do(const OpenSession& command, Turn& turn);
  void Do(const KeepAlive& command, Turn& turn);
  void Do(const CloseSession& command, Turn& turn);
  void Do(const Acquire& command, Turn& turn);
  void Do(const Renew& command, Turn& turn);
  void Do(const Release& command, Turn& turn);
  void Do(const Withdraw& command, Turn& turn);
  void Do(const Expire& command, Turn& turn);
  void Do(const BeginTerm& command, Turn& turn);
  void Do(const Revoke& command, Turn& turn);
  void Do(const WelcomeCluster& command, Turn& turn);
  void Do(const EndCluster& command, Turn& turn);
  void Do(const SetValue& command, Turn& turn);
  void Do(const RestoreValues& command, Turn& turn);

  void ExpireSession(const Expire::OfSession& part, Turn& turn);
  void ExpireLock(const Expire::OfLock& part, Turn& turn);

  // Makes requests exactly-once. The session for which the request is to be
  // carried out now; nothing if there is none or a reply was all it needed.
  template <typename Command>
  std::optional<SessionSlot> Admit(const Command& command, Turn& turn);
  // Answers an Acquire whose memo was forgotten.
  void RepeatForgotten(SessionSlot session, const Acquire& command, Turn& turn);
  // No session waits for the answer to another forgotten request.
  template <typename Command>
  void RepeatForgotten(SessionSlot, const Command&, Turn&) {}
  // The lock of `key` if `token` holds it for `session`.
  std::optional<LockSlot> FindHeld(SessionSlot session, absl::string_view key,
                                   FencingToken token) const;
  // The lock whose grant `command` of `session` may end.
  std::optional<LockSlot> FindReleased(SessionSlot session,
                                       const Release& command) const;

  // Takes the session's requests out of the queues they wait in.
  void LeaveQueues(SessionSlot session, Turn& turn);
  // Ends an open session. The caller adds the reply that tells its node.
  void End(SessionSlot session, Turn& turn);
  // Passes on what a session that is over still holds, as far as the entry may.
  void FreeLocksOf(SessionSlot session, Turn& turn,
                   LockEvent::Kind end_of_attached = LockEvent::Kind::kExpired);
  // Remembers the outcome of the request and replies with it.
  void Decide(SessionSlot session, Sequence sequence, Decided&& decided,
              Turn& turn);
  void RepeatDecided(SessionSlot session, Turn& turn) const;
  // Tells the outcome of a request; of a grant, with the values of its locks.
  void TellDecided(SessionSlot session, Sequence sequence,
                   const Decided& decided, Turn& turn) const;
  std::vector<SharedBytes> ValuesOf(SessionSlot session,
                                    const Decided& decided) const;

  void RevokeFrom(LockSlot lock, const Holder& holder, const Revoke& command,
                  Turn& turn);
  // Tells the holder that it must release the lock. REQUIRES: it is revoked.
  void TellRevoked(LockSlot lock, FencingToken token, Turn& turn) const;

  // --- From a claim to the end of its grant: lock_table_claims.cc -----------

  // Grants, queues or refuses a new request that is well-formed.
  void TakeClaim(SessionSlot session, const Acquire& command, Turn& turn);
  // Carries out an Acquire that resumes a portable grant or repeats an attempt.
  // False if it is to be taken as a new claim.
  bool TakeOver(SessionSlot session, const Acquire& command, Turn& turn);
  void MoveGrant(LockSlot lock, FencingToken token, SessionSlot session,
                 const Acquire& command, Turn& turn);
  // Makes the grant that of `acquire` of `session`. Returns its locks.
  Places ChangeCustody(LockSlot lock, FencingToken token, SessionSlot session,
                       Sequence acquire, Turn& turn);
  // Gives the place of the waiter at `first` to its retry. False if they
  // differ.
  bool TakePlace(const Place& first, SessionSlot session,
                 const Acquire& command, Turn& turn);
  void CancelAttempt(SessionSlot session, const Release& command, Turn& turn);
  // REQUIRES: the former session is not open.
  void WithdrawFormer(SessionSlot session, const Withdraw& command, Turn& turn);
  // Tells the node of `session` that it no longer has the grant.
  void TellTaken(SessionSlot session, LockSlot lock, FencingToken token,
                 Turn& turn) const;
  void RemoveIfDeserted(SessionSlot session);
  // Whether the session has been granted all of them, and none is revoked.
  bool HoldsAll(SessionSlot session,
                const std::vector<FencingToken>& tokens) const;
  Limit FindLockLimit(SessionSlot session, const Acquire& command) const;
  // The claim for the first key.
  Claim MakeClaim(SessionSlot session, const Acquire& command,
                  ClusterTime time);
  // Adds the locks that are not in the table.
  Parts MakeParts(SessionSlot session, const Acquire& command,
                  ClusterTime time);
  bool CanGrantAtOnce(const Part& part, bool is_fair) const;
  // Why a claim that `blocked` keeps from its grant does not wait; nothing if
  // it does.
  std::optional<Decided> FindRefusal(const Parts& parts, const Part& blocked,
                                     const Acquire& command,
                                     ClusterTime time) const;
  void Enqueue(Parts& parts, Turn& turn);
  // Takes who waits at `place` out of all queues, and adds them to `left`.
  Parts Dequeue(Place place, Places& left);
  // The same for one who is not granted them. Returns the first part.
  Claim EndWait(Place place, Places& left, Turn& turn);
  // Refuses who waits at `place`, if to wait there is a deadlock.
  bool RefuseDeadlock(const Place& place, Turn& turn);
  std::string DescribeRing(const std::vector<GrantOfLock>& ring,
                           const Place& place) const;
  void Grant(Parts&& parts, Turn& turn);
  // Draws the token for a claim whose first key is `lock`, and adds the grant
  // to its session.
  FencingToken BeginGrant(LockSlot lock, const Claim& claim);
  // The usual acquire and release, which concern one lock and no queue. They
  // return false, and have no effect, in any other case.
  bool GrantUncontended(SessionSlot session, const Acquire& command,
                        Turn& turn);
  bool ReleaseUncontended(SessionSlot session, const Release& command,
                          Turn& turn);
  // Grants the locks to those who wait, in their order, as far as they are
  // admitted and the entry may. Removes those that are not in use then.
  // `are_freed`: a grant of them has ended, which has paid for the next one.
  void Serve(Places&& locks, Turn& turn, bool are_freed = false);
  void RemoveIfUnused(LockSlot lock, Turn& turn);
  // Ends a grant, one of whose locks is `lock`, and serves those who wait.
  void PassOn(LockSlot lock, FencingToken token, LockEvent::Kind how,
              Turn& turn);
  // Its two halves. The first returns the locks of the grant; the second also
  // ends the waits of those who were to hold `token` meanwhile.
  Places EndGrant(LockSlot lock, FencingToken token, LockEvent::Kind how,
                  Turn& turn);
  void ServeAfter(FencingToken token, Places&& freed, Turn& turn);
  void BeginDelay(LockSlot lock, const Holder& loser, ClusterTime time);
  // Where the heir of a release waits.
  std::optional<Place> FindHeir(LockSlot lock, const Release& release) const;
  void TellQueued(const Place& place, Turn& turn) const;
  // Tells the node that caches the lock, if one does.
  void TellWanted(LockSlot lock, Turn& turn) const;
  void Record(LockEvent::Kind kind, LockSlot lock, const Claim& claim,
              FencingToken token, Turn& turn,
              absl::string_view text = {}) const;

  // --- Shared leases: lock_table_shared.cc ----------------------------------

  // Opens it if there is none. Nothing if that would exceed a limit.
  std::optional<SessionSlot> FindSharedLease(const Renew& command,
                                             ClusterTime time);
  // Null if a later renewal has taken effect.
  Boxed<SharedReport> RenewShared(SessionSlot lease, SessionSlot session,
                                  const Renew& command, Turn& turn);
  bool MayAttach(SessionSlot lease, SessionSlot session, const Renew& command,
                 FencingToken token) const;
  // Gives an attached grant a deadline of its own. Does nothing to another.
  void Detach(LockSlot lock, FencingToken token);
  // Its agent has given the anchor back.
  void EndSharedLease(FencingToken anchor, Turn& turn);
  // Makes the holder of a shared lease renew it, and so learn what is missing.
  void TellKeeper(const Session& lease, Turn& turn) const;
  // The reply for a shared lease goes to its keeper.
  Reply* TellSession(Reply::Kind kind, SessionSlot session, Turn& turn) const;
  std::vector<LockInfo> ListAttached(const ListLocksRequest& request,
                                     size_t limit, ClusterTime time,
                                     bool* more) const;

  // --- What is stuck: lock_table_ranked.cc ----------------------------------

  Answer ListLongestWaits(absl::string_view prefix, size_t limit,
                          ClusterTime time) const;
  Answer ListLongestHolds(size_t limit, ClusterTime time) const;

  // --- What is shown: lock_table_views.cc -----------------------------------

  WaiterInfo Describe(const Waiter& waiter, ClusterTime time) const;
  ClusterTime DeadlineOf(const Holder& holder) const {
    return holder.is_attached() ? sessions_[holder.claim.session].deadline
                                : holder.deadline;
  }
  // When the grant ends for want of keep-alives.
  ClusterTime SessionDeadlineOf(const Holder& holder) const;
  HolderSeen See(const Holder& holder, ClusterTime time) const;
  // What is in the way of `waiter`.
  HolderSeen SeeObstacle(const Lock& lock, const Waiter& waiter,
                         ClusterTime time) const;
  // `holder` is null if the lock has none.
  LockInfo Describe(const Lock& lock, const Holder* holder,
                    ClusterTime time) const;
  // The first of the waiter's places whose lock is not ready for it, if there
  // is one besides `except`.
  std::optional<Place> FindObstacle(const Place& place,
                                    std::optional<LockSlot> except = {}) const;

  void CheckSession(SessionSlot slot) const;
  // What a snapshot can get wrong about a lock; says where.
  absl::Status AuditLock(LockSlot slot) const;
  // Whether those parts of a claim that are there say the same.
  absl::Status AuditParts(const Claim& claim, const Place& place) const;
  absl::Status AuditHolder(LockSlot slot, const Holder& holder) const;

  TokenCounter tokens_;
  Succession succession_;
  // The end of the quarantine (BeginTerm): no session opens before. Set by the
  // first command of the log.
  ClusterTime opens_at_;
  RestoreProgress restore_;
  // What the last BeginTerm has said.
  uint32_t frees_per_entry_ = limits::kFreesPerEntryMax;
  uint32_t lock_bytes_max_ = limits::kLockBytesMax;
  // The last entry that was applied, and its cluster time. Neither falls.
  LogIndex applied_;
  ClusterTime time_;
  // Not part of what the table says: a decoded one has none.
  size_t last_work_ = 0;
  SharedBytes last_owner_;
  Sessions sessions_;
  // Which sessions are over: they are not opened again.
  ClosedSessions closed_;
  Locks locks_;
  std::optional<Encoding> encoding_;
};

}  // namespace cachalot

#endif  // ENGINE_LOCKS_LOCK_TABLE_H_
