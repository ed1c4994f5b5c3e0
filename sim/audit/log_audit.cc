#include "sim/audit/log_audit.h"

#include <variant>

namespace cachalot::sim {
namespace {

// An expiry or a revocation, as opposed to an end that the holder has caused.
bool TellsOfLoss(const NotifyHolder& notice) {
  using enum LossReason;
  const LossReason reason = notice.reason;
  return notice.belief == Belief::kLost
             ? reason != kReleased && reason != kMoved && reason != kWithdrawn
             : reason == kRevoked;
}

std::optional<Belief> FindLogged(const Custody& lock,
                                 const NotifyHolder& notice) {
  // The embedder has a log of its own.
  if (lock.is_embedded()) return std::nullopt;
  if (notice.belief == Belief::kLost) {
    const bool outlives_restart = notice.reason == LossReason::kLeft &&
                                  lock.is_portable() && !lock.is_revoked();
    return outlives_restart ? std::nullopt : std::optional(Belief::kLost);
  }
  if (notice.reason != LossReason::kNone) {
    return lock.state == Custody::State::kHeld ? std::optional(Belief::kSuspect)
                                               : std::nullopt;
  }
  const bool is_routine = notice.is_wanted || notice.lease_moved;
  return is_routine ? std::nullopt : std::optional(notice.belief);
}

}  // namespace

void LogAudit::Before(const Custodian& agent, const AgentEvent& event) {
  expected_.reset();
  const auto* const notice = std::get_if<NotifyHolder>(&event);
  if (notice == nullptr || !notice->anchor.IsNone()) return;
  const Custody* const lock = agent.FindGrant(notice->token);
  if (lock == nullptr || lock->request != notice->request ||
      IsAnchor(lock->key)) {
    return;
  }
  const bool is_counted = TellsOfLoss(*notice) && !lock->is_counted_lost;
  expected_ = {lock->token, FindLogged(*lock, *notice),
               agent.locks_lost() + (is_counted ? 1 : 0)};
}

Complaint LogAudit::After(const AuditedStep& step) const {
  std::optional<Belief> logged;
  for (const AgentAction& action : step.actions) {
    const auto* const change = std::get_if<LogChange>(&action);
    if (change == nullptr) continue;
    if (IsAnchor(change->key)) return "logs the anchor of a shared lease";
    logged = change->belief;
  }
  if (!expected_.has_value()) return std::nullopt;
  if (logged != expected_->logged)
    return Say("logs another change of token ", expected_->token,
               " than it had");
  if (step.agent.locks_lost() == expected_->locks_lost) return std::nullopt;
  return Say("counts ", step.agent.locks_lost(), " lost locks instead of ",
             expected_->locks_lost);
}

}  // namespace cachalot::sim
