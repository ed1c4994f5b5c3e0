#ifndef SIM_AUDIT_AUDITED_STEP_H_
#define SIM_AUDIT_AUDITED_STEP_H_

#include <variant>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/agent/custodian.h"

namespace cachalot::sim {

// What one step of a Custodian has done.
struct AuditedStep {
  const Custodian& agent;  // after the step
  const Now& now;
  const AgentActions& actions;
  std::vector<const NodeCall*> begun;  // the calls that it has begun

  // Whether it has told the embedder an `Event` for which `is_wanted` is true.
  template <typename Event>
  bool HasTold(const auto& is_wanted) const {
    return absl::c_any_of(actions, [&](const AgentAction& action) {
      const auto* const tell = std::get_if<TellEmbedder>(&action);
      const auto* const event =
          tell == nullptr ? nullptr : std::get_if<Event>(&tell->event);
      return event != nullptr && is_wanted(*event);
    });
  }
};

}  // namespace cachalot::sim

#endif  // SIM_AUDIT_AUDITED_STEP_H_
