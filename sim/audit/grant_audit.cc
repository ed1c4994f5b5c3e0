#include "sim/audit/grant_audit.h"

#include <algorithm>
#include <set>
#include <variant>

#include "engine/types/limits.h"

namespace cachalot::sim {
namespace {

Complaint CheckAcquire(const Custodian& agent, const RequestSubmitted& sent) {
  const auto* const lock = std::get_if<AcquireRequest>(&sent.body);
  const auto* const call = agent.FindCall(sent.request)->as<AcquireCall>();
  if (lock == nullptr || call == nullptr || call->terms.client.is_embedder)
    return std::nullopt;
  if (!lock->is_lent)
    return Say("lets its node release ", lock->key, " under a promise");
  if (call->terms.keys ==
      std::min(1 + lock->also.size(), limits::kKeysPerClaimMax)) {
    return std::nullopt;
  }
  return Say("miscounts the keys of a request for ", lock->key);
}

Complaint CheckRenewal(const Custodian& agent, const NodeCall& call) {
  if (const auto* const refresh = call.as<RefreshCall>()) {
    if (agent.FindGrant(refresh->token)->is_refreshing) return std::nullopt;
    return Say("forgets that it refreshes token ", refresh->token);
  }
  const auto* const renew = call.as<RenewCall>();
  if (renew == nullptr) return std::nullopt;
  // The renewal becomes a move if the node no longer has the grant.
  const ClientRenewal& renewal = renew->renewal;
  const Custody* const custody = agent.FindGrant(renewal.token);
  if (custody == nullptr ||
      (renewal.key == custody->key && renewal.owner == custody->owner &&
       renewal.terms.keys == custody->terms.keys)) {
    return std::nullopt;
  }
  return Say("would move ", custody->key, " as another lock");
}

}  // namespace

void GrantAudit::Before(const Custodian& agent, const AgentEvent& event) {
  arrived_ = FencingToken();
  const auto* const leave = std::get_if<LeaveBegun>(&event);
  if (leave != nullptr && !agent.leave().has_begun())
    hands_over_ = leave->terms.hands_over || leave->terms.lets_clients_move;
  const auto* const answer = std::get_if<AnswerRequest>(&event);
  if (answer == nullptr || answer->answer.outcome != Outcome::kOk) return;
  const NodeCall& call = *agent.FindCall(answer->request);
  const Custody* const taken_back = agent.FindGrant(call.takes_back);
  is_new_ = call.is<AcquireCall, MoveCall, ReclaimCall>();
  has_moved_ = !call.is<AcquireCall>();
  if (is_new_) {
    arrived_ = answer->answer.token;
  } else if (taken_back != nullptr && taken_back->request == answer->request) {
    arrived_ = call.takes_back;
  }
}

Complaint GrantAudit::After(const AuditedStep& step) const {
  Complaint complaint = CheckArrival(step);
  for (const NodeCall* const call : step.begun)
    complaint = Either(complaint, CheckRenewal(step.agent, *call));
  for (const AgentAction& action : step.actions) {
    if (const auto* const sent = std::get_if<RequestSubmitted>(&action))
      complaint = Either(complaint, CheckAcquire(step.agent, *sent));
  }
  return complaint;
}

Complaint GrantAudit::CheckArrival(const AuditedStep& step) const {
  const Custody* const custody = step.agent.FindGrant(arrived_);
  if (custody == nullptr || custody->is_embedded()) return std::nullopt;
  if (has_moved_ && custody->is_portable() &&
      custody->promised_until <
          step.now.slow + step.agent.grants().validity_max()) {
    return Say("could release ", custody->key,
               " while another agent's promise lasts");
  }
  const bool must_end = is_new_ && step.agent.leave().has_begun() &&
                        !(hands_over_ && custody->is_portable());
  if (!must_end || custody->state != Custody::State::kHeld) return std::nullopt;
  return Say("does not tell the holder of ", custody->key, " that it leaves");
}

Complaint GrantAudit::Recount(const Custodian& agent,
                              const std::vector<const NodeCall*>& calls) {
  std::set<FencingToken> refreshed;
  for (const NodeCall* const call : calls) {
    if (const auto* const refresh = call->as<RefreshCall>())
      refreshed.insert(refresh->token);
  }
  for (const FencingToken token : agent.grants().ListTokens()) {
    const Custody& custody = *agent.FindGrant(token);
    const bool is_renewed_here =
        custody.state == Custody::State::kHeld &&
        custody.terms.renewer == GrantTerms::Renewer::kMember;
    if (!is_renewed_here && custody.renew_at != FastInstant::Never())
      return Say("plans a renewal of ", custody.key, " that nobody wants");
    if (custody.is_refreshing && !refreshed.contains(token))
      return Say("awaits a refresh of ", custody.key, " that has ended");
    if (custody.is_at_node() && custody.lease == 0 &&
        custody.expire_at != FastInstant::Never()) {
      return Say("times a shared lease of ", custody.key, " that has ended");
    }
    if (!custody.is_portable() &&
        custody.promised_until > agent.grants().session_promised_until()) {
      return Say("could leave while ", custody.key, " is promised");
    }
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
