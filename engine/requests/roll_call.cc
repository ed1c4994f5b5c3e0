#include "engine/requests/roll_call.h"

#include <algorithm>
#include <utility>

#include "engine/consensus/quorum.h"

namespace cachalot {

void RollCall::Begin(NodeCore& core, RequestId request) {
  requests_.push_back(request);
  heard_.clear();
  ends_ =
      std::min(ends_, core.now.fast + core.options.lease.request_timeout / 2);
  for (const auto& [id, fact] : core.membership.others()) {
    if (core.consensus.IsVoter(id))
      core.membership.Ask(id, fact.address, core.out);
  }
}

void RollCall::Fire(const NodeCore& core, Actions& actions) {
  if (requests_.empty()) return;
  const bool is_spare =
      !core.consensus.IsVoter(core.id()) ||
      HasQuorum(core.consensus.configuration(),
                [this](NodeId id) { return heard_.contains(id); });
  if (!is_spare && core.now.fast < ends_ && core.phase != Phase::kLeft) return;
  for (const RequestId request : std::exchange(requests_, {})) {
    actions.emplace_back(AnswerRequest{
        request, {.outcome = is_spare ? Outcome::kOk : Outcome::kRefused}});
  }
  ends_ = FastInstant::Never();
}

}  // namespace cachalot
