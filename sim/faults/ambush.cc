#include "sim/faults/ambush.h"

#include <variant>

namespace cachalot::sim {
namespace {

// Each returns null for an ordinary moment.
const char* NameMoment(const Observation& observation) {
  if (const auto* voters = std::get_if<VotersChanged>(&observation))
    return voters->outgoing.empty() ? nullptr : "a joint configuration";
  if (const auto* election = std::get_if<ElectionStarted>(&observation))
    return election->reason == ElectionStarted::Reason::kHandover ? "a handover"
                                                                  : nullptr;
  if (std::holds_alternative<ClusterFounded>(observation)) return "a bootstrap";
  if (std::holds_alternative<ClusterDissolved>(observation))
    return "the end of a cluster";
  return std::holds_alternative<SplitFound>(observation) ? "a merge" : nullptr;
}

const char* NameMoment(const Node& node, const Event& event,
                       const Actions& actions) {
  if (std::holds_alternative<LeaveRequested>(event)) return "a departure";
  if (const auto* request = std::get_if<RequestSubmitted>(&event)) {
    const auto* acquire = std::get_if<AcquireRequest>(&request->body);
    if (acquire != nullptr && !acquire->portable.resumes.IsNone())
      return "a move";
  }
  for (const Action& action : actions) {
    const auto* save = std::get_if<SaveState>(&action);
    if (save == nullptr) continue;
    if (node.is_restoring()) return "a restore";
    if (!save->change.parts.empty()) return "a snapshot";
  }
  return nullptr;
}

}  // namespace

void Ambush::Observed(const World& world, HostId host,
                      const Observation& observation) {
  if (const char* moment = NameMoment(observation))
    nemesis_.Aim(world.now(), host, moment);
}

void Ambush::Stepped(const World& world, HostId host, const Event& event,
                     const Actions& actions) {
  if (const char* moment = NameMoment(*world.node(host), event, actions))
    nemesis_.Aim(world.now(), host, moment);
}

}  // namespace cachalot::sim
