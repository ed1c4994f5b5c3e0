// Simulated seconds for each second of processor time, in all threads:
//
//   tools/bazel run -c opt //tests/tools/simulation:bench

#include "benchmark/benchmark.h"
#include "cachalot/simulation.h"
#include "tests/tools/simulation/mistakes.h"

namespace cachalot {
namespace {

void SimulateSeeds(benchmark::State& state, void (*scenario)(Simulation&)) {
  SimulationOptions options = {.seeds = 10};
  options.faults.pauses = state.range(0) != 0;
  absl::Duration simulated;
  while (state.KeepRunning()) {
    const SimulationResult result = Simulate(options, scenario);
    if (!result.ok()) state.SkipWithError(result.failure.c_str());
    simulated += result.simulated;
    options.first_seed += options.seeds;
  }
  state.counters["simulated_seconds"] = {absl::ToDoubleSeconds(simulated),
                                         benchmark::Counter::kIsRate};
}

void Deposits(Simulation& sim) { RunDeposits(sim, DepositMistake::kNone); }
void Leaders(Simulation& sim) { RunLeaders(sim, LeaderMistake::kNone); }

BENCHMARK_CAPTURE(SimulateSeeds, deposits, Deposits)
    ->ArgName("pauses")
    ->Arg(1)
    ->MeasureProcessCPUTime()
    ->MinTime(3);
BENCHMARK_CAPTURE(SimulateSeeds, leaders, Leaders)
    ->ArgName("pauses")
    ->Arg(0)
    ->MeasureProcessCPUTime()
    ->MinTime(3);

}  // namespace
}  // namespace cachalot
