#ifndef SIM_AGENTS_EMBEDDED_CALLER_H_
#define SIM_AGENTS_EMBEDDED_CALLER_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/agent/agent_action.h"
#include "sim/agents/step_agent.h"
#include "sim/world/world.h"

namespace cachalot::sim {

// The program that embeds a member, for the workloads and scripts that choose
// its requests.
class EmbeddedCaller {
 public:
  // Lower ids belong to the EmbeddedProgram of the same process.
  static constexpr RequestId kIdsAbove{uint64_t{1} << 40};

  EmbeddedCaller(HostId host, StepAgent step)
      : host_(host), step_(std::move(step)) {}

  void Submit(const Now& now, RequestId request, Request&& body);
  void Withdraw(const Now& now, RequestId request);
  // Whether the event is about a request or a grant of this caller.
  bool Owns(const EmbedderEvent& event) const;
  // Adds it to `notices`. REQUIRES: Owns(event).
  void Hear(EmbedderEvent&& event, std::vector<Notice>& notices);

 private:
  HostId host_;
  StepAgent step_;
  std::map<RequestId, std::string> acquires_;  // their keys
  std::map<FencingToken, std::pair<RequestId, std::string>> grants_;
};

}  // namespace cachalot::sim

#endif  // SIM_AGENTS_EMBEDDED_CALLER_H_
