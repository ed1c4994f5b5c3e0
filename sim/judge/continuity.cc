#include "sim/judge/continuity.h"

#include <algorithm>
#include <variant>

#include "engine/node/node.h"
#include "sim/checkers/complaint.h"

namespace cachalot::sim {

void Continuity::NoteDeclaredLost(ClusterId cluster) {
  protected_.erase(cluster);
  lost_.insert(cluster);
}

void Continuity::Observed(const World& world, HostId host,
                          const Observation& observation) {
  const auto* const dissolved = std::get_if<ClusterDissolved>(&observation);
  if (dissolved == nullptr || clones_.contains(host)) return;
  const SavedState& disk = world.disk(host).contents();
  const bool has_log = disk.snapshot.has_value() || !disk.entries.empty();
  if (lost_.contains(dissolved->other) && !lost_.contains(dissolved->cluster)) {
    judge_.Complain(world, host,
                    "goes over to a cluster that was declared lost");
  } else if (has_log && protected_.contains(dissolved->cluster)) {
    judge_.Complain(world, host,
                    "gives up a log with stored values without an order");
  }
}

void Continuity::Stepped(const World& world, HostId host, const Event& event,
                         const Actions& actions) {
  const auto* const submitted = std::get_if<RequestSubmitted>(&event);
  if (submitted != nullptr &&
      std::holds_alternative<AcquireRequest>(submitted->body))
    acquires_.insert(submitted->request);
  for (const Action& action : actions) {
    const auto* const reply = std::get_if<AnswerRequest>(&action);
    if (reply == nullptr || acquires_.erase(reply->request) == 0 ||
        reply->answer.outcome != Outcome::kOk)
      continue;
    const FencingToken token = reply->answer.token;
    if (is_one_cluster_ && lost_.contains(world.node(host)->identity().cluster))
      judge_.Complain(world, host, "grants a lock beside its successor");
    if (is_one_cluster_ && token <= highest_)
      judge_.Complain(world, host,
                      Say("grants token ", token, " after ", highest_));
    highest_ = std::max(highest_, token);
  }
}

}  // namespace cachalot::sim
