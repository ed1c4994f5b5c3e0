#ifndef SIM_MODEL_LOCK_MODEL_H_
#define SIM_MODEL_LOCK_MODEL_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/locks/lock_table.h"
#include "engine/types/cluster_time.h"
#include "engine/types/command.h"
#include "engine/types/demand.h"
#include "engine/types/ids.h"
#include "engine/types/lock_event.h"
#include "engine/types/portable.h"
#include "engine/types/request.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// The rules of the lock table (engine/locks/lock_table.h) written a second
// time, to be read: plain maps, no slots, no indexes, no bytes, nothing shared
// with the engine but the commands and their limits. A mistake in LockTable is
// the same on every node, so that all tables agree and all are wrong; beside
// this model it shows in the first reply that differs.
//
// The judge applies each committed entry to it; the property tests of the lock
// table apply random entries to both.
class LockModel {
 public:
  // A lease that an entry gave or prolonged, for `ttl` from that entry.
  struct Lease {
    SessionId session;
    FencingToken token;  // none: the lease of the session itself
    absl::Duration ttl;
  };

  enum class End : uint8_t {
    kReleased,
    kExpired,
    kWithdrawn,
    kSessionOver,
    kLost
  };

  // A grant that an entry ended.
  struct Ended {
    SessionId session;
    std::string key;
    FencingToken token;
    End how = End::kReleased;
    bool is_by_holder = false;  // a release that named Portable::holder
  };

  // The grants that the renewal of a shared lease has extended.
  struct Extension {
    FencingToken anchor;
    uint64_t number = 0;
    std::vector<FencingToken> tokens;
  };

  // The effects of one entry, in order.
  struct Effects {
    std::vector<Reply> replies;
    std::vector<Lease> leases;
    std::vector<Extension> extensions;
    std::vector<Ended> ended;
    std::vector<LockEvent> events;  // without ages
    uint64_t sessions_opened = 0;
    uint64_t sessions_closed = 0;
    uint64_t sessions_expired = 0;
    uint64_t queued = 0;
    uint64_t granted = 0;
    uint64_t granted_after_wait = 0;
    uint64_t moved = 0;     // grants, to another session
    uint64_t adopted = 0;   // of these, from a session that was over
    uint64_t replaced = 0;  // waiters, by a retry
  };

  // What a session owns.
  struct Holdings {
    SessionId session;
    // Without portable grants, which belong to their holders.
    std::vector<FencingToken> held;
    size_t waiting = 0;  // places in queues
  };

  // REQUIRES: index rises, time does not fall, from call to call.
  const Effects& Apply(LogIndex index, ClusterTime time,
                       absl::Span<const LockCommand> commands);
  // Applies a configuration entry.
  void ApplyFeatures(uint32_t features);

  // Whether the grant holds `key`, and is portable or has an open session.
  bool IsHeld(absl::string_view key, FencingToken token) const;
  // Whether an Acquire of `key` would move the grant that it resumes (P2).
  bool CanResume(absl::string_view key, const Portable& portable) const;
  // Why the grant was revoked; empty: it was not, or does not hold the lock.
  std::string RevokeReasonOf(absl::string_view key, FencingToken token) const;
  // The cluster for which this one has ended; none: it has not.
  ClusterId successor() const { return successor_; }
  bool HasSession(const SessionId& session) const {
    const auto found = sessions_.find(session);
    return found != sessions_.end() && !found->second.is_over;
  }

  // As LockTable's functions of the same names.
  std::optional<ClusterTime> NextDeadline() const;
  Expire Due(ClusterTime time, size_t limit) const;
  std::vector<LockInfo> List(const ListLocksRequest& request, ClusterTime time,
                             bool* more) const;
  std::vector<WaiterInfo> ListWaiters(const ListWaitersRequest& request,
                                      bool* more) const;

  // Whether `table` has the same sessions, locks, queues and deadlines.
  Complaint Compare(const LockTable& table) const;
  // What each session owns, also one that is over.
  std::vector<Holdings> sessions() const;

 private:
  // Tokens of one cluster differ by a multiple of it.
  static constexpr uint64_t kTokenStep = 65536;

  // Of a session that holds locks, or waits for them. Each of them has a copy.
  struct Claim {
    SessionId session;
    Sequence acquire;
    absl::Duration ttl;
    std::string owner;
    Demand demand;                      // of the lock that has this copy
    std::vector<FencingToken> holding;  // what its caller has meanwhile
    std::vector<KeyDemand> keys;        // all; the first names the grant
    absl::Duration delay;
    bool is_cached = false;
    bool is_fair = false;
    bool is_resizable = false;
    std::string client;
    ClusterTime since;        // when it was granted, or began to wait
    bool keeps_turn = false;  // in the queue that has this copy
    uint64_t holder = 0;      // zero: it is not portable
    uint64_t attempt = 0;
    bool has_moved = false;

    bool IsRetriedBy(const Acquire& retry) const {
      return attempt != 0 && attempt == retry.portable.attempt &&
             holder == retry.portable.holder && keys.front().key == retry.key;
    }
    // The copy for one of `keys`.
    Claim For(const KeyDemand& wanted) const {
      Claim copy = *this;
      copy.demand = wanted.demand;
      return copy;
    }
  };

  struct Holder {
    Claim claim;
    LogIndex granted_at;
    ClusterTime deadline;
    std::string revoke_reason;  // empty: it was not revoked
  };

  struct Lock {
    std::map<FencingToken, Holder> holders;
    std::deque<Claim> queue;
    std::string value;
    bool stays = false;
    std::pair<FencingToken, Sequence> last_write;
    uint64_t last_number = 0;  // SetValue::number of that write
    // With SetValue::is_per_holder: the last token at its write, and the
    // number.
    std::map<uint64_t, std::pair<FencingToken, uint64_t>> holder_writes;
    std::optional<ClusterTime> delayed_until;
    // The losses since the delay began; no node for a revoked grant.
    std::multiset<std::pair<NodeId, std::string>> losers;
  };

  struct Session {
    std::string name;
    absl::Duration ttl;
    uint64_t renewal = 0;
    ClusterTime deadline;
    bool had_grace = false;
    bool is_over = false;    // it holds what no entry has freed yet
    bool is_parked = false;  // all of that is portable
    std::map<FencingToken, std::string> held;  // the keys, by grant
    // Requests below it are forgotten, except those that wait.
    Sequence first = Sequence(1);
    std::map<Sequence, Reply> decided;
    std::map<Sequence, std::string> waiting;  // the keys

    // Of a shared lease. Its attached grants have a copy of its deadline.
    std::string anchor;  // the key
    SessionId keeper;
    std::set<FencingToken> attached;
    std::set<FencingToken> missing;
    bool is_given_back = false;  // in the name of its holder
  };

  // The highest session of a node that is over, and when it was closed.
  struct Closed {
    uint64_t number = 0;
    ClusterTime time;
  };

  void Do(const OpenSession& command);
  void Do(const KeepAlive& command);
  void Do(const CloseSession& command);
  void Do(const Acquire& command);
  void Do(const Renew& command);
  void Do(const Release& command);
  void Do(const Withdraw& command);
  void Do(const Expire& command);
  void Do(const BeginTerm& command);
  void Do(const Revoke& command);
  void Do(const WelcomeCluster& command);
  void Do(const EndCluster& command);
  void Do(const SetValue& command);
  void Do(const RestoreValues& command);
  ClusterTime OpensAt() const;

  // The session, if the request is new. Otherwise replies to it, if a reply is
  // due, and returns null.
  template <typename Command>
  Session* Admit(const Command& command);
  void AnswerForgotten(const Acquire& command);
  static void Forget(Session& session, Sequence first);
  void EndSession(const SessionId& id);
  void FreeLocksOf(const SessionId& id, End end_of_attached = End::kExpired);

  // Portable grants: lock_model_portable.cc.
  void DropIfDeserted(const SessionId& id);
  // Answers an Acquire that names an earlier grant. False if it names none.
  bool TakeOver(const Acquire& command);
  // True if the retry has taken the place of its earlier copy.
  bool ReplaceWaiter(const Acquire& retry, const Claim& claim);
  bool NamesAnotherOwner(const Acquire& retry) const;
  void CancelAttempt(const Release& command);
  void WithdrawFormer(const Withdraw& command);
  void Move(const Acquire& command, FencingToken token);
  void ChangeCustody(const Claim& before, FencingToken token,
                     const SessionId& id, Sequence acquire);
  void Extend(const Claim& claim, FencingToken token, const SessionId& id,
              absl::Duration ttl);
  // The grant that the release ends; null if there is none.
  const Holder* FindReleased(const Release& release) const;
  ClusterTime SessionDeadlineOf(const Holder& holder) const;
  // For the keeper, if `id` is a shared lease.
  Reply MakeNotice(Reply::Kind kind, const SessionId& id) const;
  void TellTaken(const SessionId& id, const std::string& key,
                 FencingToken token);

  // Shared leases: lock_model_shared.cc.
  // Answers a Renew::shared whose anchor is held.
  void RenewShared(const Renew& command, const Claim& anchor);
  bool MayAttach(const Renew& command, const Claim& anchor,
                 FencingToken token) const;
  void Attach(const SessionId& from, const SessionId& id, FencingToken token);
  void Detach(const SessionId& id, FencingToken token);
  void SetLeaseDeadline(const SessionId& id, ClusterTime deadline);
  void EndSharedLease(const Release& command);
  bool IsAttached(const Holder& holder, FencingToken token) const {
    return sessions_.at(holder.claim.session).attached.contains(token);
  }
  SessionId KeeperOf(const SessionId& id) const {
    return IsSharedLease(id) ? sessions_.at(id).keeper : id;
  }

  // Claims: lock_model_claims.cc.
  Limit FindLockLimit(const Claim& claim) const;
  void TakeClaim(const Claim& claim, bool waits);
  // Answers a claim that cannot be granted now, if it is not to wait.
  bool RefuseWait(const Claim& claim, size_t blocked, bool waits);
  void Enqueue(const Claim& claim);
  void Grant(const Claim& claim);
  // Takes the grant from all its locks, and returns its claim.
  Claim EndGrant(const std::string& key, FencingToken token, End how);
  void ServeAfter(const Claim& ended, FencingToken token);
  std::optional<Claim> FindHeir(const Release& release) const;
  void DropIfUnused(const std::string& key);
  void Record(LockEvent::Kind kind, const KeyDemand& lock, const Claim& claim,
              FencingToken token, const std::string& text = "");
  // Ends the grant and gives the lock to those who wait.
  void PassOn(const std::string& key, FencingToken token, End how);
  static bool Agrees(const Lock& lock, const Claim& claim);
  // Whether the claim can be granted beside a single holder.
  static bool Fits(const Demand& held, const Claim& claim);
  static bool AdmitsAtOnce(const Lock& lock, const Claim& claim);
  // Whether those who hold the lock leave room for the claim.
  static bool Admits(const Lock& lock, const Claim& claim);
  // Whether a new claim need not wait behind those who do.
  static bool PassesQueue(const Lock& lock, const Claim& claim);
  // Whether it must wait behind the others although its caller has the lock.
  static bool KeepsTurn(const Lock& lock, const Claim& claim);
  // Whether it keeps nobody out whom its caller does not keep out already.
  static bool IsCovered(const Lock& lock, const Claim& claim);
  // Whether a waiter stands before those that do not have the lock.
  static bool HasPassed(const Lock& lock, const Claim& claim) {
    return HasAlready(lock, claim) && !claim.keeps_turn;
  }
  // Whether its caller has the lock already, in another way.
  static bool HasAlready(const Lock& lock, const Claim& claim);
  static bool Keeps(const Claim& claim, const FencingToken& token);
  // Who is shown to the claim's caller: a holder that is in its way, or else
  // the first, but not the caller if others have the lock.
  static FencingToken ShownTo(const Lock& lock, const Claim& claim);
  // Those who wait and would do so for ever, if nobody gave up what he keeps
  // while he waits.
  std::set<std::pair<SessionId, Sequence>> FindStuck() const;
  // Whether one of them keeps the grant.
  bool IsKeptBy(const std::set<std::pair<SessionId, Sequence>>& waiters,
                const FencingToken& token) const;
  // Refuses the claim, which has just been queued, if it waits for itself.
  bool RefuseDeadlock(const std::string& key, const Claim& claim);
  // Ends the waits of those who were to keep `token` meanwhile. `freed` is
  // served by the caller.
  void EndWaitsUnder(const SessionId& id, const FencingToken& token,
                     const std::string& freed);
  // Gives the lock to the first who waits, and to the next, as far as they can
  // have it together.
  void Serve(std::vector<KeyDemand> keys, bool are_freed = false);
  // The first of its keys that cannot be given to a claim that waits; the
  // number of its keys if all can.
  size_t FindObstacle(const Claim& claim) const;
  // The first who waits could have had it, but an entry had done enough.
  bool IsUnserved(const Lock& lock) const {
    return !lock.queue.empty() &&
           FindObstacle(lock.queue.front()) == lock.queue.front().keys.size();
  }
  Claim FindWaiter(const SessionId& id, Sequence acquire) const;
  void LeaveQueues(const Claim& claim);
  void GiveUp(const Claim& claim);
  // The token of the grant that `token` belongs to.
  static FencingToken GrantOf(const Lock& lock, FencingToken token);
  bool IsFull() const;  // as many bytes as there may be
  static bool IsOf(const Claim& claim, const SessionId& id, Sequence acquire);

  Session* Find(const SessionId& id);  // null unless it is open
  // The session's grant `token` of `key`; null if it has none.
  Holder* FindHeld(const SessionId& id, const std::string& key,
                   const FencingToken& token);
  // The grant that the Acquire was given of `key`; null if it has none.
  const std::pair<const FencingToken, Holder>* FindGrantOf(
      const std::string& key, const SessionId& id, Sequence acquire) const;
  bool IsClosed(const SessionId& id) const;
  void Close(const SessionId& id);
  void RaiseTokens(FencingToken floor);

  Reply MakeReply(Reply::Kind kind, const SessionId& session) const;
  // Sets the fields of `reply` that say who holds the lock.
  void ShowHolder(FencingToken token, const Holder& holder, Reply& reply) const;
  void Tell(Reply reply) { effects_.replies.push_back(std::move(reply)); }
  // The same for the key number `part` of a claim, which may have no holder.
  void ShowObstacle(const Claim& claim, size_t part, Reply& reply) const;
  // Adds the values, if it tells of a grant that lasts.
  Reply WithValues(Reply answer) const;
  void TellQueued(const Claim& claim);
  void TellWanted(const std::string& key);
  void TellRevoked(const std::string& key, FencingToken token);
  void Answer(const SessionId& session, Sequence sequence, Outcome outcome,
              Limit limit = Limit::kNone);
  // Answers, and remembers the answer for retries.
  void Decide(const SessionId& session, Sequence sequence, Outcome outcome,
              const FencingToken& token = {});
  void Decide(Reply answer);
  void Refuse(const SessionId& session, Sequence sequence, Limit limit);
  void Repeat(Reply answer);

  static absl::Duration AgeOf(const Claim& claim, ClusterTime time);
  static absl::Duration DelayLeft(const Lock& lock, ClusterTime time);
  bool HasQueue(const LockTable& table, const std::string& key) const;
  std::vector<LockInfo> InfoOf(const std::string& key, const Lock& lock,
                               ClusterTime time) const;

  FencingToken last_token_;
  uint64_t token_step_ = kTokenStep;
  // Of the values of an earlier cluster.
  uint64_t source_ = 0;
  uint64_t restored_ = 0;
  ClusterTime awaits_values_until_;
  std::map<SessionId, Session> sessions_;
  std::map<std::string, Lock, std::less<>> locks_;
  std::map<NodeId, Closed> closed_;

  // The entry at hand.
  LogIndex index_;
  ClusterTime time_;
  ClusterTime opens_at_;  // no session opens before
  // How many locks of ended sessions an entry may free, and how many more this
  // one may. A place in a queue counts as one, and so does each grant of a lock
  // that somebody else has, too.
  size_t frees_per_entry_ = limits::kFreesPerEntryMax;
  size_t frees_left_ = 0;
  uint64_t lock_bytes_max_ = limits::kLockBytesMax;
  // The highest number with which other clusters were welcomed.
  uint64_t welcome_ = 0;
  ClusterId successor_;  // once it is set, nothing has an effect
  Effects effects_;
};

// Both must give the sessions the same replies, in the same order. The model
// has no words for a deadlock.
Complaint CheckReplies(LogIndex index, const std::vector<Reply>& model,
                       const std::vector<Reply>& table);

}  // namespace cachalot::sim

#endif  // SIM_MODEL_LOCK_MODEL_H_
