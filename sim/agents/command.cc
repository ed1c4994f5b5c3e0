#include "sim/agents/command.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "engine/types/request.h"
#include "sim/agents/connections.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

// No application has it.
constexpr uint64_t kCommandSecret = uint64_t{1} << 62;

}  // namespace

AgentReply RunCommand(Simulation& simulation, ClientWorld& clients, HostId host,
                      LocalRequest request) {
  const World& world = simulation.world();
  Connections& connections = clients.connections();
  std::optional<AgentReply> reply;
  const ConnectionId id = clients.Connect(
      world, {.host = host, .is_direct = true}, {.principal = 1},
      [&reply](Replied&& replied) { reply = std::move(replied.reply); });
  request.id = 1;
  request.secret = kCommandSecret;
  request.is_portable = true;
  connections.Send(world.now(), id, Side::kAgent, std::move(request));
  simulation.Await(
      "an agent answers a command", {absl::Minutes(1), absl::Milliseconds(10)},
      [&] { return reply.has_value() || !connections.IsIntact(id); });
  // Nothing is delivered to `reply` after this.
  connections.Close(world.now(), id, Side::kClient);
  return reply.value_or(AgentReply{.answer = {.outcome = Outcome::kUnknown}});
}

}  // namespace cachalot::sim
