#ifndef ENGINE_AGENT_RENEWALS_H_
#define ENGINE_AGENT_RENEWALS_H_

#include <optional>

#include "absl/time/time.h"
#include "engine/agent/agent_core.h"
#include "engine/agent/grant_keeper.h"

namespace cachalot {

// The calls that lengthen a lease or a promise (README.md, A2 and A3), and the
// moves that bring a grant to the node first (A8). All state is in the grants
// and the calls, so this is a view that lasts for one step. Between steps:
//
// - Only a grant that the member is to renew has a Custody::renew_at.
// - A grant that is not at the node has at most one call that takes it back.
//   Other calls that need the grant are deferred until that call's answer.
class Renewals {
 public:
  Renewals(AgentCore& core, GrantKeeper& keeper)
      : core_(core), keeper_(keeper) {}

  // --- For a client ----------------------------------------------------------

  void Renew(const CallOrigin& origin, ClientRenewal&& renewal,
             Custody& custody);
  // Brings a portable grant here from another agent, or from an earlier
  // session.
  void Move(const CallOrigin& origin, ClientRenewal&& renewal);
  // Confirms the grant without lengthening its lease.
  void Refresh(const CallOrigin& origin, Custody& custody);

  void OnAnswer(const NodeCall& call, FindTtlCall& find, const Answer& answer);
  void OnAnswer(RequestId request, const NodeCall& call, MoveCall& move,
                Answer&& answer);
  void OnAnswer(const NodeCall& call, RenewCall& renew, Answer&& answer);
  void OnAnswer(const NodeCall& call, const RefreshCall& refresh,
                const Answer& answer);

  // --- By the member ---------------------------------------------------------

  // After a sign of life of the grant's holder.
  void KeepRenewed(Custody& custody);
  void OnTime();
  void OnProgress(FencingToken token, bool has_progress);
  void OnAnswer(const NodeCall& call, const KeepRenewedCall& kept,
                const Answer& answer);

  // --- Taking a grant back from a shared lease -------------------------------

  // Returns the call that takes it back.
  RequestId TakeBack(Custody& lock);
  // Returns the call that `body` must wait for, or none if the node has all
  // grants that it needs.
  RequestId TakeBackFor(const Request& body);
  // Turns `answer` into that of a renewal.
  void OnTakenBack(RequestId request, const NodeCall& call, Answer& answer);
  // Sends a call that has waited for `taken_back`, or else returns its answer.
  std::optional<Answer> Resume(RequestSubmitted&& deferred,
                               const Answer& taken_back);

 private:
  // Sends `call` as a renewal for `ttl`, or as a move if the node does not have
  // the grant.
  void RenewAlone(NodeCall&& call, absl::Duration ttl, Custody& custody);
  void RenewNow(const Custody& custody);
  // Returns the grant, or null if it has gone.
  Custody* NoteRenewed(const NodeCall& call, FencingToken token,
                       const Answer& answer);
  void SkipOwnRenewal(const NodeCall& call, absl::Duration ttl,
                      Custody& custody);
  void KeepIfInDoubt(const NodeCall& call, const ClientRenewal& renewal,
                     Outcome outcome);

  AgentCore& core_;
  GrantKeeper& keeper_;
};

}  // namespace cachalot

#endif  // ENGINE_AGENT_RENEWALS_H_
