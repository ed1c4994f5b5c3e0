#include "sim/judge/refusal_causes.h"

#include <utility>
#include <variant>

#include "engine/node/node.h"

namespace cachalot::sim {

void RefusalCauses::Observed(const World& world, HostId host,
                             const Observation& observation) {
  if (is_calm_ && std::holds_alternative<SessionLost>(observation)) {
    judge_.Complain(world, host, "lost its session without a cause");
  }
}

void RefusalCauses::Stepped(const World& world, HostId host, const Event& event,
                            const Actions& actions) {
  const Node& node = *world.node(host);
  const NodeId former = std::exchange(ids_[host], node.id());
  if (const auto* submitted = std::get_if<RequestSubmitted>(&event)) {
    Asked& asked = open_[submitted->request];
    if (is_calm_ && first_calm_ == RequestId())
      first_calm_ = submitted->request;
    const auto* acquire = std::get_if<AcquireRequest>(&submitted->body);
    // The clients of agents may still repeat their requests.
    asked.was_calm =
        is_calm_ && acquire != nullptr && !acquire->portable.is_set();
    asked.step = world.steps();
    if (acquire != nullptr) asked.key = acquire->key;
    if (acquire != nullptr && acquire->wait > absl::ZeroDuration())
      asked.wait_end = node.now().fast + acquire->wait;
  } else if (const auto* withdrawn = std::get_if<RequestWithdrawn>(&event)) {
    open_[withdrawn->request].is_withdrawn = true;
  }
  for (const Action& action : actions) {
    if (const auto* answer = std::get_if<AnswerRequest>(&action)) {
      const auto asked = open_.extract(answer->request);
      if (asked.empty() ||
          HasCause(node, former, asked.mapped(), answer->answer.outcome))
        continue;
      judge_.Complain(world, host,
                      Say("request ", answer->request, " was answered \"",
                          answer->answer.outcome, "\" without a cause"));
    }
    const auto* notice = std::get_if<NotifyHolder>(&action);
    if (notice != nullptr && is_calm_ && first_calm_ != RequestId() &&
        notice->request >= first_calm_ && notice->belief != Belief::kHeld &&
        notice->reason != LossReason::kReleased) {
      judge_.Complain(
          world, host,
          Say(notice->key, " is ", notice->belief, " without a cause"));
    }
  }
}

bool RefusalCauses::HasCause(const Node& node, NodeId former,
                             const Asked& asked, Outcome outcome) const {
  switch (outcome) {
    case Outcome::kOk:
      return true;
    case Outcome::kLeaving:
      // It may have refused to leave later in this step.
      return !node.client().has_session();
    case Outcome::kWithdrawn:
      return asked.is_withdrawn;
    case Outcome::kTimedOut:
      if (node.now().fast < asked.wait_end) return false;
      [[fallthrough]];
    case Outcome::kHeld:
      return !asked.was_calm &&
             (judge_.HadConflict(node.id(), asked.key, asked.step) ||
              judge_.HadConflict(former, asked.key, asked.step));
    default:
      return !asked.was_calm;
  }
}

}  // namespace cachalot::sim
