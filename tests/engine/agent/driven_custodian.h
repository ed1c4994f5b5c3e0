#ifndef TESTS_ENGINE_AGENT_DRIVEN_CUSTODIAN_H_
#define TESTS_ENGINE_AGENT_DRIVEN_CUSTODIAN_H_

#include <utility>
#include <variant>
#include <vector>

#include "engine/agent/custodian.h"
#include "engine/base/overloaded.h"

namespace cachalot {

// A Custodian, and its actions so far by their kind.
struct DrivenCustodian : Custodian {
  explicit DrivenCustodian(const CustodianOptions& options = {})
      : Custodian(options) {}

  void Step(const Now& now, AgentEvent&& event) {
    for (AgentAction& action : Custodian::Step(now, std::move(event))) {
      std::visit(
          Overloaded{
              [&](RequestSubmitted& a) { submissions.push_back(std::move(a)); },
              [&](RequestWithdrawn a) { withdrawals.push_back(a.request); },
              [&](LeaveRequested a) { leaves.push_back(a); },
              [&](SendReply& a) { replies.push_back(std::move(a)); },
              [&](ForgetClient a) { forgotten.push_back(a.connection); },
              [&](TellEmbedder& a) {
                for_embedder.push_back(std::move(a.event));
              },
              [&](LogChange& a) { changes.push_back(std::move(a)); }},
          action);
    }
  }

  // Ends the turn. Whether the node has been told to leave by then.
  bool AsksToLeave(const Now& now) {
    Step(now, TurnEnded());
    return !leaves.empty();
  }

  std::vector<RequestSubmitted> submissions;
  std::vector<RequestId> withdrawals;
  std::vector<LeaveRequested> leaves;
  std::vector<SendReply> replies;
  std::vector<ConnectionId> forgotten;
  std::vector<EmbedderEvent> for_embedder;
  std::vector<LogChange> changes;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_AGENT_DRIVEN_CUSTODIAN_H_
