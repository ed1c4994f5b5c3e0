#ifndef ENGINE_AGENT_CUSTODIAN_H_
#define ENGINE_AGENT_CUSTODIAN_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "engine/agent/agent_action.h"
#include "engine/agent/agent_event.h"
#include "engine/agent/agent_outbox.h"
#include "engine/agent/call_table.h"
#include "engine/agent/client_request.h"
#include "engine/agent/client_table.h"
#include "engine/agent/custody.h"
#include "engine/agent/lapsed_grants.h"
#include "engine/agent/notice_board.h"
#include "engine/agent/ownership.h"
#include "engine/agent/protocol.h"
#include "engine/agent/recent_keys.h"
#include "engine/agent/replies.h"
#include "engine/agent/shared_leases.h"
#include "engine/agent/shares.h"
#include "engine/agent/silence_watch.h"
#include "engine/types/action.h"
#include "engine/types/event.h"

namespace cachalot {

struct CustodianOptions {
  LeaseOptions lease;  // the node's
  AgentLimits limits;
  // Random. Makes the Portable::attempt of an acquire without an idempotency
  // key.
  uint64_t salt = 0;
  SharedBytes embedder;  // its AcquireRequest::client
};

// A member's side of the contract with its clients (tools/docs/contract.md):
// it turns their requests into requests to the node, promises them time, renews
// their locks, and releases those of clients that are gone. The program that
// embeds the member is the client kEmbedder. README.md has the rules.
//
// It does no I/O and reads no clock.
class Custodian {
 public:
  // How long a wait with an idempotency key keeps its place without a client.
  static constexpr absl::Duration kReconnectGrace = absl::Seconds(2);

  explicit Custodian(const CustodianOptions& options);
  // Not inline, since they take the compiler seconds in each file.
  Custodian(Custodian&& other) noexcept;
  Custodian& operator=(Custodian&& other) noexcept;
  ~Custodian();

  // Handles `event`, and returns what the driver is to do. `now` must have been
  // read after the requests so far have arrived. A driver may pass the result
  // of an earlier step as `spare`, whose memory is then used again.
  [[nodiscard]] AgentActions Step(const Now& now, AgentEvent&& event,
                                  AgentActions spare = {});
  // When TurnEnded is due, if no other event comes first.
  Deadline NextDeadline() const;
  bool MayLeave(const Now& now) const;

  // --- Views -----------------------------------------------------------------

  // Null if there is none.
  const NodeCall* FindCall(RequestId request) const {
    return calls_.Find(request);
  }
  const Custody* FindGrant(FencingToken token) const {
    return grants_.Find(token);
  }
  const ClientConnection* FindClient(ConnectionId id) const {
    return clients_.Find(id);
  }
  const CustodyTable& grants() const { return grants_; }
  // What a client risks if its connection is closed, from least to most. A full
  // agent closes the connection with the least at stake, but never a kVital
  // one.
  enum class Stake : uint8_t {
    kNothing,
    kWait,     // its place in a queue
    kRenewal,  // a lock that it renews there, unless it can connect again
    kVital,    // a lock that is bound to the connection, or an answer
  };
  Stake FindStake(ConnectionId id) const;
  // None if all are vital. `is_busy`: the driver owes it an answer.
  ConnectionId ChooseToClose(
      bool is_remote, absl::FunctionRef<bool(ConnectionId)> is_busy) const;
  // Calls `visit` for the locks that a renewal of this grant renews: those that
  // are attached if it is an anchor, and otherwise the grant itself.
  void VisitLocks(const Custody& custody,
                  absl::FunctionRef<void(const Custody&)> visit) const;
  // These three leave out anchors.
  size_t grant_count() const { return grants_.size() - anchors_; }
  std::vector<LimitUse> ListLimits() const { return shares_.List(anchors_); }
  // The locks that have expired or were revoked.
  int64_t locks_lost() const { return locks_lost_; }

  // Requests that exceeded a share.
  struct Refusals {
    uint64_t count = 0;
    FastInstant last_at;
    Resource resource = Resource::kAcquires;  // of the last
    std::string last;                         // who and why, for people
  };
  const Refusals& refusals() const { return refusals_; }

  // Recounts the timers, indexes and shares. Slow.
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  using Binding = GrantTerms::Binding;
  using Call = NodeCall;
  using Kind = NodeCall::Kind;
  using Renewer = GrantTerms::Renewer;

  // One request of a client, while it is being admitted.
  struct Asking {
    const Now& now;
    ClientConnection& client;
    ReplyTo to;
    Claimant claimant;
  };

  struct Leave {
    LeaveTerms terms;
    FastInstant by;
    absl::btree_set<FencingToken> awaited;  // it leaves when these have ended
    bool has_revoked = false;               // `by` has passed
    // Of `awaited` from then on: those whose revocation is yet to be sent.
    absl::btree_set<FencingToken> unrevoked;
  };

  void OnConnected(const Now& now, ConnectionId id,
                   const ClientIdentity& identity, SharedBytes description);
  void OnLifeline(ConnectionId id);
  void OnRequest(const Now& now, ConnectionId id, ClientRequest&& request);
  void OnHeard(const Now& now, ConnectionId id, bool greets);
  void OnDisconnected(const Now& now, ConnectionId id);
  void OnDied(const Now& now, ConnectionId id);
  void OnProgress(const Now& now, FencingToken token, bool has_progress);
  void OnAnswer(const Now& now, RequestId request, Answer&& answer);
  void OnNotice(const Now& now, const NotifyHolder& notice);
  void OnSession(const Now& now, const AnnounceSession& session);
  void BeginLeave(const Now& now, const LeaveTerms& terms);
  void OnTime(const Now& now);

  // Requests: custodian_requests.cc.
  void Serve(const Asking& asking, AcquireLock&& request);
  void Serve(const Asking& asking, CancelAcquire&& request);
  void Serve(const Asking& asking, GrantRequest&& request);
  void Serve(const Asking& asking, PassLock&& request);
  void Serve(const Asking& asking, RenewBatch&& request);
  void Serve(const Asking& asking, const AwaitNotices& request);
  void Serve(const Asking& asking, const WithdrawWait& request);
  void Serve(const Asking& asking, WatchRequest&& request);
  void Serve(const Asking& asking, VerifyToken&& request);
  void Serve(const Asking& asking, ClusterRequest&& request);
  void ServeElsewhere(const Asking& asking, GrantRequest&& request);
  bool AdmitAcquire(const Asking& asking, const AcquireLock& request);
  bool AnswerRetry(const Asking& asking, const AcquireLock& request);
  void Renew(const Asking& asking, GrantRequest::Renew&& how, Custody& custody);
  void Check(const Asking& asking, Custody& custody);
  void Release(const Asking& asking, GrantRequest::Release&& how,
               Custody& custody);
  void Write(const Asking& asking, std::string&& key,
             GrantRequest::Write&& write, const Custody& custody);
  void Unbind(const Asking& asking, Custody& custody);
  void AwaitLoss(const Asking& asking, bool or_revocation, Custody& custody);
  void Adopt(const Asking& asking, Custody& custody);
  void Ask(const Asking& asking, Kind kind, Request&& body);
  // Refuses the request unless its caller's share has room.
  bool Admit(const Asking& asking, Resource resource, size_t units = 1);
  bool AdmitWait(const Asking& asking);
  bool MayTryPastShare(const Asking& asking, const AcquireLock& request);
  Answer NoteRefusal(const Now& now, const ClientConnection& client,
                     Resource resource);
  // Null unless both are the embedder's, or neither is.
  Custody* FindFor(const Asking& asking, FencingToken token);
  // Adds who asks.
  GrantTerms Complete(const Asking& asking, GrantTerms terms) const;
  Call CallOf(const Asking& asking, Kind kind) const;

  // Calls.
  RequestId Begin(Call&& call, Request&& body, RequestId after = {});
  void Move(const Now& now, Call&& call);
  // Invalidates `custody`.
  void BeginRenewal(const Now& now, Call&& call, Custody& custody);
  void Refresh(const Now& now, Custody& custody, Call&& call);
  // For `call.terms.ttl`, wherever the grant is.
  void RenewAlone(FastInstant now, Call&& call, Custody& custody);
  // Tells the client of an acquire that it has failed.
  void Refuse(const Now& now, Call& call, Answer&& answer);
  void KeepUnclaimed(const Now& now, const Call& call, Custody& custody);
  void End(const Call& call);
  void AnswerLate(const Now& now, RequestId request);
  void OnGranted(const Now& now, RequestId request, Call&& call,
                 Answer&& answer);
  void OnRenewed(const Now& now, Call&& call, Answer&& answer);
  void OnRead(const Now& now, Call&& call, Answer&& answer);

  // Shared leases: custodian_shared.cc.
  // Returns the renewal without the grants that may not be attached.
  SharedRenewal HandToLease(const Now& now, Call& call);
  void OnSharedReport(const Now& now, const Call& call, const Answer& answer);
  void ReplyShared(const Now& now, const Call& call, const Answer& answer,
                   Custody& anchor);
  void OnLeftLease(const Now& now, const NotifyHolder& notice);
  void Attach(Custody& lock, const Custody& anchor);
  void Detach(const Now& now, Custody& lock);
  // `fate` is AgentLease::fate.
  void EndLease(Custody& anchor, std::optional<NotifyHolder> fate);
  void SettleEndedLeases(const Now& now);
  void ListAttached(const Now& now, const Custody& anchor);
  void OnListed(const Now& now, RequestId request, const Call& call,
                Answer&& answer);
  // Returns the move that `body` must wait for, or none if the node has all
  // grants that it needs.
  RequestId TakeBackFor(const Now& now, const Request& body);
  RequestId TakeBack(const Now& now, Custody& lock);
  void OnTakenBack(const Now& now, RequestId request, const Call& call,
                   Answer& answer);
  void ResumeDeferred(const Now& now, RequestId request, const Answer& answer);

  // Grants of an earlier session: custodian_lapsed.cc.
  // Null if the agent owes no release. Otherwise the caller schedules it, or
  // awaits a request.
  LapsedGrant* KeepLapsed(const Custody& custody);
  void ForgetLapsed(LapsedGrant& grant);
  void AskAboutLapsed(const Now& now, LapsedGrant& grant, Kind kind,
                      Request&& body);
  void LookUpLapsed(const Now& now);
  void OnLapsedAnswer(const Now& now, RequestId request, const Call& call,
                      const Answer& answer);
  void OnReclaimed(const Now& now, RequestId request, Call&& call,
                   const Answer& answer);

  // Grants.
  Custody& Add(Custody&& custody, ConnectionId named_by);
  // What the node, or the grant's shared lease, says of it. May end it.
  void Learn(const Now& now, Custody& custody, const NotifyHolder& notice);
  void Report(const Custody& custody, Belief belief, LossReason reason,
              const std::string& text);
  void ReplyHeld(const Now& now, const ReplyTo& to, Answer&& answer,
                 Custody& custody);
  void ReplyPromise(const Now& now, const ReplyTo& to, Custody& custody,
                    bool tells_revocation);
  ConnectionId BindingOf(const Custody& custody) const;
  bool IsAttached(const Custody& custody) const;
  void Bind(Custody& custody, ConnectionId id);
  void NameBy(Custody& custody, ConnectionId id);
  // After a sign of life of its holder.
  void KeepRenewed(const Now& now, Custody& custody);
  void RenewNow(const Now& now, const Custody& custody);
  void NotifyEmbedder(const Custody& custody, Belief belief,
                      LossReason reason = LossReason::kNone,
                      const std::string& text = "");
  void Revoke(const Now& now, Custody& custody, LossReason reason,
              const std::string& text);
  void TellOfLeaving(const Now& now, Custody& custody);
  void RevokeUnreleased(const Now& now);
  bool HasLeaveDuties() const;
  // Forgets the grant, and tells its holder unless that is at `except`. Without
  // a reason, the grant may last elsewhere.
  Custody Drop(const Now& now, FencingToken token, LossReason reason,
               const std::string& text, ConnectionId except = ConnectionId());
  // Releases a grant that its holder does not.
  void GiveBack(const Now& now, FencingToken token);
  bool HasRetryUnderWay(const Custody& custody) const;
  void Sweep(const Now& now, ConnectionId id);
  // When a sweep may give the grant back; Never() if it need not.
  SlowInstant PrepareGiveBack(const Now& now, Custody& custody);
  void CountOwner(const std::string& key, const std::string& owner, int change);
  bool LimitsOwners() const;

  CustodianOptions options_;
  bool trusts_local_users_ = true;
  std::optional<uint32_t> features_;  // nothing before the first session
  NodeId node_;                       // of the last session
  std::optional<Leave> leave_;
  Now last_time_;  // of OnTime()

  ClientTable clients_;
  CustodyTable grants_;
  SharedLeases leases_;
  LapsedGrants lapsed_;
  size_t anchors_ = 0;  // among `grants_`
  NoticeBoard board_;
  SilenceWatch silence_;
  Shares shares_;
  Refusals refusals_;
  RecentKeys held_keys_;  // that a try past a share has found held
  absl::flat_hash_map<std::string, size_t> owners_;  // never walked

  CallTable calls_;
  AgentOutbox outbox_;
  int64_t locks_lost_ = 0;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_CUSTODIAN_H_
