#ifndef TOOLS_DEV_BENCHMARK_CONTESTANTS_H_
#define TOOLS_DEV_BENCHMARK_CONTESTANTS_H_

#include <sys/types.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/base/child_process.h"
#include "tools/dev/benchmark/contest.h"
#include "tools/dev/benchmark/load_program.h"
#include "tools/dev/benchmark/pair_workload.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

std::vector<pid_t> PidsOf(AgentCluster& cluster);
std::vector<pid_t> PidsOf(const std::vector<ChildProcess>& processes);

// A contestant whose clients run in this process. Its turns have no warm-up of
// their own, so that the processor time belongs to the pairs that are counted.
Contestant InProcess(
    const std::function<absl::StatusOr<PairFigures>(const PairOptions&)>& run,
    const std::vector<pid_t>& servers);

// A contestant whose clients run in `load`. The program starts with the first
// turn, whose options it keeps, and lives as long as the contestant. So it
// stays warm between turns, which a JVM needs.
Contestant AsProgram(const LoadProgram& load, const std::string& system,
                     const std::string& addresses,
                     const std::vector<pid_t>& servers);

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_CONTESTANTS_H_
