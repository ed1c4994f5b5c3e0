#include "sim/recovery/moves.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "engine/agent/protocol.h"
#include "engine/node/node.h"
#include "sim/agents/command.h"
#include "sim/world/instant.h"

namespace cachalot::sim {

namespace {

constexpr char kMovedKey[] = "the-baton";

}  // namespace

bool TakesPortableGrants(Simulation& simulation, HostId host) {
  const Node* const node = simulation.world().node(host);
  return !simulation.has_failed() && node != nullptr &&
         !node->identity().cluster.IsNone();
}

void GrantMoves::CheckLiveness(Simulation& simulation) {
  std::vector<HostId> members;
  for (const HostId host : world_.hosts()) {
    if (TakesPortableGrants(simulation, host)) members.push_back(host);
  }
  if (members.empty()) return;
  for (const HostId host : members) MoveTo(host);
  Release(members.back());
  if (!simulation_.has_failed()) progress_.Demand();
}

void GrantMoves::MoveTo(HostId host) {
  const bool has_moved =
      simulation_.WaitUntil({progress_.timeout(), absl::Milliseconds(100)},
                            [&] { return TryAt(host); });
  if (has_moved || simulation_.has_failed()) return;
  simulation_.Complain(
      absl::StrCat("no portable grant has moved here in a healed world: ",
                   progress_.Describe()),
      host);
}

void GrantMoves::Release(HostId host) {
  RunCommand(simulation_, clients_, host,
             {.operation = LocalOperation::kRelease,
              .lock = {.key = kMovedKey},
              .token = std::exchange(token_, FencingToken())});
}

bool GrantMoves::TryAt(HostId host) {
  progress_.StartAll();
  const bool acquires = token_.IsNone();
  const AgentReply reply =
      RunCommand(simulation_, clients_, host,
                 {.operation = acquires ? LocalOperation::kAcquire
                                        : LocalOperation::kRenew,
                  .lock = {.key = kMovedKey, .ttl = absl::Seconds(5)},
                  .token = token_});
  if (reply.answer.outcome == Outcome::kNotHeld) token_ = FencingToken();
  if (reply.answer.outcome != Outcome::kOk) return false;
  if (acquires) token_ = reply.answer.token;
  if (!reply.is_portable) Release(host);
  return reply.is_portable;
}

}  // namespace cachalot::sim
