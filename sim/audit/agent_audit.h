#ifndef SIM_AUDIT_AGENT_AUDIT_H_
#define SIM_AUDIT_AGENT_AUDIT_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "engine/agent/custodian.h"
#include "sim/audit/grant_audit.h"
#include "sim/audit/log_audit.h"
#include "sim/audit/renewal_audit.h"
#include "sim/audit/request_audit.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// Runs the judges of this folder on all steps of one Custodian.
class AgentAudit {
 public:
  explicit AgentAudit(RequestAudit::Restriction restriction)
      : requests_(std::move(restriction)) {}

  void Before(const Custodian& agent, const Now& now, const AgentEvent& event);
  void After(const Custodian& agent, const Now& now,
             const AgentActions& actions);
  // Checks what holds between any two steps. Slow.
  void Recount(const Custodian& agent);
  // The first complaint since the last call.
  Complaint TakeComplaint() { return std::exchange(complaint_, {}); }

 private:
  void Note(Complaint complaint);

  RequestAudit requests_;
  RenewalAudit renewals_;
  GrantAudit grants_;
  LogAudit log_;
  uint64_t last_call_ = 0;
  std::vector<RequestId> calls_;  // the open ones, and some that have ended
  Complaint complaint_;
};

}  // namespace cachalot::sim

#endif  // SIM_AUDIT_AGENT_AUDIT_H_
