#include "engine/requests/roll_call.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "engine/consensus/quorum.h"

namespace cachalot {

void RollCall::Begin(NodeCore& core, RequestId request) {
  requests_.push_back(request);
  heard_.clear();
  ends_ =
      std::min(ends_, core.now.fast + core.options.lease.request_timeout / 2);
  // An odd number is answered on a stream.
  probe_ =
      std::max(probe_ + 1, static_cast<uint64_t>(core.now.slow.nanoseconds())) |
      1;
  for (const auto& [id, fact] : core.membership.others()) {
    if (!core.consensus.IsVoter(id)) continue;
    core.out.Send(
        {.to = id, .message = Ping{.probe = probe_, .is_roll_call = true}});
  }
}

bool RollCall::Hear(const Envelope& envelope) {
  const auto* const ack = std::get_if<Ack>(&envelope.message);
  if (ack != nullptr && ack->probe == probe_) heard_.insert(envelope.from);
  const auto* const ping = std::get_if<Ping>(&envelope.message);
  return ping == nullptr || !ping->is_roll_call;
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
  if (is_spare) stops_by_ = core.now.fast + core.options.lease.request_timeout;
}

}  // namespace cachalot
