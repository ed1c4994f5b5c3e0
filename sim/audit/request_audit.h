#ifndef SIM_AUDIT_REQUEST_AUDIT_H_
#define SIM_AUDIT_REQUEST_AUDIT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/agent/agent_event.h"
#include "sim/audit/audited_step.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

// Judges the requests on connections: their encoding, access and answers.
class RequestAudit {
 public:
  // This name may use only keys with this prefix, and any other name all keys.
  struct Restriction {
    std::string name;
    std::string prefix;
  };

  explicit RequestAudit(Restriction restriction)
      : restriction_(std::move(restriction)) {}

  Complaint Before(const AgentEvent& event);
  Complaint After(const AuditedStep& step);
  Complaint Recount(const std::vector<const NodeCall*>& calls) const;

 private:
  struct Connection {
    bool is_restricted = false;
    // The unanswered requests by id. True: it awaits a notice, not a call.
    std::multimap<uint64_t, bool> open;
  };

  // Nothing for kinds and keys that this model does not know.
  std::optional<bool> MustDeny(const ClientRequest& request) const;
  Complaint TakeAnswer(ConnectionId connection, uint64_t id);
  Complaint CheckScopes(const SendGreeting& greeting) const;

  Restriction restriction_;
  std::map<ConnectionId, Connection> connections_;  // the open ones
  std::optional<bool> must_deny_;                   // in this step
  bool is_batch_ = false;
};

}  // namespace cachalot::sim

#endif  // SIM_AUDIT_REQUEST_AUDIT_H_
