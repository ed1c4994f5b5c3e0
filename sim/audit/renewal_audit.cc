#include "sim/audit/renewal_audit.h"

#include <variant>

#include "engine/types/limits.h"

namespace cachalot::sim {

const Custody* RenewalAudit::FindHeld(const Custodian& agent,
                                      FencingToken token) const {
  if (!grants_.contains(token)) return nullptr;
  const Custody* const custody = agent.FindGrant(token);
  return custody == nullptr || custody->is_revoked() ? nullptr : custody;
}

void RenewalAudit::Before(const Custodian& agent, const Now& now,
                          const AgentEvent& event) {
  occasion_ = {};
  std::erase_if(grants_, [&](const auto& grant) {
    return FindHeld(agent, grant.first) == nullptr;
  });
  if (std::holds_alternative<TurnEnded>(event)) {
    for (const auto& [token, grant] : grants_) {
      if (agent.FindGrant(token)->renew_at <= now.fast)
        occasion_.due.push_back(token);
    }
  } else if (const auto* const report = std::get_if<ProgressReported>(&event)) {
    occasion_.reported = report->token;
    if (const auto found = grants_.find(report->token); found != grants_.end())
      found->second.has_progress |= report->has_progress;
  } else if (const auto* const answer = std::get_if<AnswerRequest>(&event)) {
    const NodeCall& call = *agent.FindCall(answer->request);
    occasion_.is_renewed = answer->answer.outcome == Outcome::kOk;
    if (const auto* const kept = call.as<KeepRenewedCall>())
      occasion_.answered = kept->token;
    if (call.is<AcquireCall>() && answer->answer.outcome == Outcome::kOk)
      occasion_.granted = answer->answer.token;
  }
}

Complaint RenewalAudit::After(const AuditedStep& step) {
  return Either(Either(CheckGrant(step), CheckDue(step)),
                Either(CheckReport(step), CheckAnswer(step)));
}

Complaint RenewalAudit::CheckGrant(const AuditedStep& step) {
  const Custody* const custody = step.agent.FindGrant(occasion_.granted);
  if (custody == nullptr || !custody->is_embedded() ||
      custody->state != Custody::State::kHeld ||
      custody->terms.renewer != GrantTerms::Renewer::kMember) {
    return std::nullopt;
  }
  const GrantTerms& terms = custody->terms;
  grants_[custody->token] = {terms.max_hold == absl::InfiniteDuration()
                                 ? FastInstant::Never()
                                 : step.now.fast + terms.max_hold};
  if (terms.max_hold <= terms.ttl || custody->renew_at != FastInstant::Never())
    return std::nullopt;
  return Say("plans no renewal of its embedder's new lock ", custody->key);
}

Complaint RenewalAudit::CheckDue(const AuditedStep& step) const {
  for (const FencingToken token : occasion_.due) {
    const Custody* const custody = FindHeld(step.agent, token);
    const auto is_for_it = [token](const RenewalDue& due) {
      return due.token == token;
    };
    if (custody != nullptr && custody->renew_at == FastInstant::Never() &&
        !step.HasTold<RenewalDue>(is_for_it)) {
      return Say("does not tell its embedder that ", custody->key, " is due");
    }
  }
  return std::nullopt;
}

Complaint RenewalAudit::CheckReport(const AuditedStep& step) const {
  const Custody* const custody = FindHeld(step.agent, occasion_.reported);
  if (custody == nullptr) return std::nullopt;
  const Grant& grant = grants_.at(custody->token);
  const FastInstant now = step.now.fast;
  const KeepRenewedCall* const renewal =
      step.begun.empty() ? nullptr : step.begun.front()->as<KeepRenewedCall>();
  if (!grant.has_progress) {
    if (renewal == nullptr && custody->renew_at != FastInstant::Never())
      return std::nullopt;
    return Say("does not wait for progress before it renews ", custody->key);
  }
  if (renewal == nullptr) {
    if (grant.hold_end < now + limits::TtlMin()) return std::nullopt;
    return Say("does not renew ", custody->key, " after progress");
  }
  if (renewal->ttl >= limits::TtlMin() && now + renewal->ttl <= grant.hold_end)
    return std::nullopt;
  return Say("renews ", custody->key, " for ", renewal->ttl,
             ", which is no lease within its maximum hold");
}

Complaint RenewalAudit::CheckAnswer(const AuditedStep& step) {
  const Custody* const custody = FindHeld(step.agent, occasion_.answered);
  if (custody == nullptr) return std::nullopt;
  const bool is_told =
      step.HasTold<NotifyHolder>([custody](const NotifyHolder& notice) {
        return notice.token == custody->token && notice.lease_moved;
      });
  if (is_told != occasion_.is_renewed)
    return Say("misreports the renewal of ", custody->key, " to its embedder");
  if (occasion_.is_renewed) {
    grants_.at(custody->token).has_progress = false;
  } else if (custody->renew_at == FastInstant::Never()) {
    return Say("does not retry the failed renewal of ", custody->key);
  }
  return std::nullopt;
}

}  // namespace cachalot::sim
