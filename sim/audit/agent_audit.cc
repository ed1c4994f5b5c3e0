#include "sim/audit/agent_audit.h"

#include "sim/audit/audited_step.h"

namespace cachalot::sim {

void AgentAudit::Before(const Custodian& agent, const Now& now,
                        const AgentEvent& event) {
  Note(requests_.Before(event));
  renewals_.Before(agent, now, event);
  grants_.Before(agent, event);
  log_.Before(agent, event);
}

void AgentAudit::After(const Custodian& agent, const Now& now,
                       const AgentActions& actions) {
  AuditedStep step = {agent, now, actions};
  // Calls are numbered in order, and none ends in the step that begins it.
  while (const NodeCall* const call =
             agent.FindCall(RequestId(last_call_ + 1))) {
    step.begun.push_back(call);
    calls_.emplace_back(++last_call_);
  }
  Note(requests_.After(step));
  Note(renewals_.After(step));
  Note(grants_.After(step));
  Note(log_.After(step));
}

void AgentAudit::Recount(const Custodian& agent) {
  std::erase_if(calls_,
                [&](RequestId id) { return agent.FindCall(id) == nullptr; });
  std::vector<const NodeCall*> open;
  open.reserve(calls_.size());
  for (const RequestId id : calls_) open.push_back(agent.FindCall(id));
  Note(requests_.Recount(open));
  Note(GrantAudit::Recount(agent, open));
}

void AgentAudit::Note(Complaint complaint) {
  if (complaint.has_value() && !complaint_.has_value())
    complaint_ = "the agent " + *complaint;
}

}  // namespace cachalot::sim
