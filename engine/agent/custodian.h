#ifndef ENGINE_AGENT_CUSTODIAN_H_
#define ENGINE_AGENT_CUSTODIAN_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/agent/agent_action.h"
#include "engine/agent/agent_core.h"
#include "engine/agent/agent_event.h"
#include "engine/agent/client_gate.h"
#include "engine/agent/grant_keeper.h"
#include "engine/agent/requesting_client.h"
#include "engine/agent/stake.h"
#include "engine/agent/waits.h"

namespace cachalot {

// A member's side of the contract with its clients
// (tests/conformance/contract.md): it turns their requests into requests to the
// node, tells them their validity, renews their locks, and releases those of
// clients that are gone. The program that embeds the member is the client
// kEmbedder.
//
// Like a Node, it does no I/O and reads no clock. This class only passes each
// event to the part that has its rule; README.md lists the parts and the rules.
class Custodian {
 public:
  explicit Custodian(const CustodianOptions& options);
  // Not inline, since they take the compiler seconds in each file.
  Custodian(Custodian&& other) noexcept;
  Custodian& operator=(Custodian&& other) noexcept;
  ~Custodian();

  // Handles `event`, and returns what the driver is to do. `now` must have been
  // read after the requests so far have arrived. A driver may pass the result
  // of an earlier step as `spare`, whose memory is then used again.
  [[nodiscard]] AgentActions Step(const Now& now, AgentEvent&& event,
                                  AgentActions&& spare = {});
  // Replaces the secrets in `event` by digests, as Step() does first. A
  // recorder calls it before it writes the event, so that no record has a
  // secret.
  void Seal(AgentEvent& event);
  // When TurnEnded is due, if no other event comes first.
  Deadline NextDeadline() const;

  // --- Views, for the log, the status and the limit of connections -----------

  // Null if there is none.
  const NodeCall* FindCall(RequestId request) const {
    return core_.calls.Find(request);
  }
  const Custody* FindGrant(FencingToken token) const {
    return core_.grants.Find(token);
  }
  const ClientConnection* FindClient(ConnectionId id) const {
    return core_.clients.Find(id);
  }
  const MemberLeave& leave() const { return keeper_.leave(); }
  const CustodyTable& grants() const { return core_.grants; }
  ConnectionStake FindStake(ConnectionId id) const {
    return FindConnectionStake(core_, id);
  }
  // See FindLeastStake().
  ConnectionId ChooseToClose(
      bool is_remote, absl::FunctionRef<bool(ConnectionId)> is_busy) const {
    return FindLeastStake(core_, is_remote, is_busy);
  }
  // See SharedLeases::VisitLocks().
  void VisitLocks(const Custody& custody,
                  absl::FunctionRef<void(const Custody&)> visit) const {
    keeper_.leases().VisitLocks(core_, custody, visit);
  }
  // These three leave out anchors.
  size_t grant_count() const {
    return core_.grants.size() - keeper_.anchor_count();
  }
  std::vector<LimitUse> ListLimits() const {
    return core_.shares.List(keeper_.anchor_count());
  }
  int64_t locks_lost() const { return keeper_.locks_lost(); }
  const Shares::Refusals& refusals() const { return core_.shares.refusals(); }

  // Recounts the timers, indexes and shares. Slow.
  void CheckInvariants() const;

 private:
  friend struct FieldAccess;  // engine/record/README.md

  void On(TurnEnded event);
  void On(ClientConnected& event);
  void On(LifelineReceived event);
  void On(ProxyDetected event);
  void On(RequestReceived& event);
  void On(ClientDisconnected event);
  void On(ClientDied event);
  void On(AccessChanged& event);
  void On(ProgressReported event);
  void On(const LeaveBegun& event);
  void On(AnswerRequest& event);
  void On(const NotifyHolder& event);
  void On(const AnnounceSession& event);
  void On(const LeaveRefused& event);

  ClientConnection& FindSender(const RequestReceived& event);
  void Serve(const RequestingClient& requester, RequestBody&& body);
  void TakeAnswer(RequestId request, Answer&& answer);
  // Passes the answer to the part that has begun the call.
  void RouteAnswer(RequestId request, NodeCall& call, Answer&& answer);
  void AnswerLate(RequestId request);

  AgentCore core_;
  ClientGate gate_;
  GrantKeeper keeper_;
  Waits waits_;
  Now last_turn_;  // of the last TurnEnded
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_CUSTODIAN_H_
