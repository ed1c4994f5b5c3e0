#ifndef SIM_AUDIT_RENEWAL_AUDIT_H_
#define SIM_AUDIT_RENEWAL_AUDIT_H_

#include <map>
#include <vector>

#include "engine/agent/agent_event.h"
#include "sim/audit/audited_step.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// Judges the renewals that a member makes for its embedder (A6).
class RenewalAudit {
 public:
  void Before(const Custodian& agent, const Now& now, const AgentEvent& event);
  Complaint After(const AuditedStep& step);

 private:
  struct Grant {
    FastInstant hold_end;
    bool has_progress = false;  // since its last renewal
  };
  // What the event of this step is about.
  struct Occasion {
    std::vector<FencingToken> due;
    FencingToken reported;  // its holder has said whether it makes progress
    FencingToken answered;  // its renewal has been answered
    bool is_renewed = false;
    FencingToken granted;
  };

  // Null unless the member is still to renew it.
  const Custody* FindHeld(const Custodian& agent, FencingToken token) const;
  Complaint CheckGrant(const AuditedStep& step);
  Complaint CheckDue(const AuditedStep& step) const;
  Complaint CheckReport(const AuditedStep& step) const;
  Complaint CheckAnswer(const AuditedStep& step);

  std::map<FencingToken, Grant> grants_;
  Occasion occasion_;
};

}  // namespace cachalot::sim

#endif  // SIM_AUDIT_RENEWAL_AUDIT_H_
