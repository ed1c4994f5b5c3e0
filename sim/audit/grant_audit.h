#ifndef SIM_AUDIT_GRANT_AUDIT_H_
#define SIM_AUDIT_GRANT_AUDIT_H_

#include <vector>

#include "engine/agent/agent_event.h"
#include "sim/audit/audited_step.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// Judges what an agent asks for and keeps of a grant (A1, A3).
class GrantAudit {
 public:
  void Before(const Custodian& agent, const AgentEvent& event);
  Complaint After(const AuditedStep& step) const;
  static Complaint Recount(const Custodian& agent,
                           const std::vector<const NodeCall*>& calls);

 private:
  Complaint CheckArrival(const AuditedStep& step) const;

  bool hands_over_ = false;  // of the present leave
  // In this step, the node has answered that it has this grant now.
  FencingToken arrived_;
  bool is_new_ = false;     // the agent did not have it before
  bool has_moved_ = false;  // another agent may have had it
};

}  // namespace cachalot::sim

#endif  // SIM_AUDIT_GRANT_AUDIT_H_
