#ifndef SIM_AUDIT_LOG_AUDIT_H_
#define SIM_AUDIT_LOG_AUDIT_H_

#include <cstdint>
#include <optional>

#include "engine/agent/agent_event.h"
#include "sim/audit/audited_step.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// Judges what an operator learns of the node's notices: the log events of
// clients' locks, and the count of lost locks.
class LogAudit {
 public:
  void Before(const Custodian& agent, const AgentEvent& event);
  Complaint After(const AuditedStep& step) const;

 private:
  struct Expectation {
    FencingToken token;
    std::optional<Belief> logged;
    int64_t locks_lost = 0;
  };

  // Unless this step is no notice for a lock at the node.
  std::optional<Expectation> expected_;
};

}  // namespace cachalot::sim

#endif  // SIM_AUDIT_LOG_AUDIT_H_
