#ifndef TESTS_ENGINE_AGENT_DRIVEN_CUSTODIAN_H_
#define TESTS_ENGINE_AGENT_DRIVEN_CUSTODIAN_H_

#include <utility>
#include <variant>
#include <vector>

#include "engine/agent/custodian.h"
#include "engine/base/overloaded.h"

namespace cachalot {

// A Custodian, and its actions so far by their kind. Clients have the name
// "anybody" unless a test names them, and that name may do everything.
struct DrivenCustodian : Custodian {
  explicit DrivenCustodian(const CustodianOptions& options = {})
      : Custodian(options),
        has_digest(options.functions.value.digest != nullptr) {
    using enum Right;
    Step(Now(),
         AccessChanged{
             {{{"anybody"}, {kAcquire, kForce, kAdminister}, {"", true}}},
             /*trusts_local_users=*/true});
  }

  // Without a digest function, requests are taken as sealed.
  void Step(const Now& now, AgentEvent&& event) {
    auto* const connected = std::get_if<ClientConnected>(&event);
    if (connected != nullptr && connected->names.empty())
      connected->names = {"anybody"};
    if (auto* const received = std::get_if<RequestReceived>(&event))
      received->is_sealed |= !has_digest;
    for (AgentAction& action : Custodian::Step(now, std::move(event))) {
      std::visit(
          Overloaded{
              [&](RequestSubmitted& a) { submissions.push_back(std::move(a)); },
              [&](RequestWithdrawn a) { withdrawals.push_back(a.request); },
              [&](LeaveRequested a) { leaves.push_back(a); },
              [&](SendReply& a) { replies.push_back(std::move(a)); },
              [&](SendGreeting& a) { greetings.push_back(std::move(a)); },
              [&](PassToDriver& a) { for_driver.push_back(std::move(a)); },
              [&](LogDenial& a) { denials.push_back(std::move(a)); },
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

  bool has_digest;
  std::vector<RequestSubmitted> submissions;
  std::vector<RequestId> withdrawals;
  std::vector<LeaveRequested> leaves;
  std::vector<SendReply> replies;
  std::vector<SendGreeting> greetings;
  std::vector<PassToDriver> for_driver;
  std::vector<LogDenial> denials;
  std::vector<ConnectionId> forgotten;
  std::vector<EmbedderEvent> for_embedder;
  std::vector<LogChange> changes;
};

}  // namespace cachalot

#endif  // TESTS_ENGINE_AGENT_DRIVEN_CUSTODIAN_H_
