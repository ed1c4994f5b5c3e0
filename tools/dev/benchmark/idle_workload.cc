#include "tools/dev/benchmark/idle_workload.h"

#include <fstream>
#include <string>

#include "absl/status/status.h"
#include "nlohmann/json.hpp"
#include "tools/base/interrupt.h"
#include "tools/dev/benchmark/pair_workload.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

// Longer than the gossip about the last member takes.
constexpr absl::Duration kSettleTime = absl::Seconds(10);

// proc(5): the first two numbers after the name of an interface.
IdleFigures ReadTotals(AgentCluster& cluster) {
  std::ifstream file("/proc/net/dev");
  std::string word;
  while (file >> word && word != "lo:") {
  }
  IdleFigures totals = {.cores = absl::ToDoubleSeconds(CpuTimeOfAll(cluster))};
  file >> totals.bytes >> totals.packets;
  return totals;
}

}  // namespace

absl::StatusOr<IdleFigures> MeasureIdle(int agents, absl::Duration duration) {
  absl::StatusOr<AgentCluster> cluster =
      AgentCluster::Create({.size = agents,
                            .security = AgentCluster::Security::kNone,
                            .founders = 3});
  if (!cluster.ok()) return cluster.status();
  absl::Status status = cluster->StartAll();
  for (int i = 0; status.ok() && i < agents; ++i) {
    status = Eventually("an agent to know all members", absl::Minutes(1), [&] {
      const nlohmann::json body = cluster->Ask(i, {"status"}).body;
      return body.is_object() && body.value("members_alive", 0) == agents;
    });
  }
  if (!status.ok()) return status;
  if (!Pause(kSettleTime)) return absl::CancelledError("interrupted");
  const IdleFigures before = ReadTotals(*cluster);
  if (!Pause(duration)) return absl::CancelledError("interrupted");
  const IdleFigures after = ReadTotals(*cluster);
  const double seconds = absl::ToDoubleSeconds(duration);
  return IdleFigures{
      .packets = (after.packets - before.packets) / seconds / agents,
      .bytes = (after.bytes - before.bytes) / seconds / agents,
      .cores = (after.cores - before.cores) / seconds};
}

}  // namespace cachalot::tools
