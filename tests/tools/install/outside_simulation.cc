// Another project's test. Its own code is built against the shared library.

#include <iostream>
#include <stop_token>

#include "cachalot/election.h"
#include "cachalot/simulation.h"

int main() {
  int ticks = 0;
  const cachalot::SimulationResult result =
      cachalot::Simulate({.seeds = 2}, [&](cachalot::Simulation& sim) {
        sim.Run([&](cachalot::Coordinator& cluster,
                    const std::stop_token& shutdown) {
          const auto work = [&](const cachalot::HeldLock& /*held*/,
                                const std::stop_token& stop) {
            while (sim.Sleep(absl::Seconds(1), stop)) ++ticks;
          };
          cachalot::Election election(&cluster, "outside");
          election.Lead(work, shutdown).IgnoreError();
        });
      });
  std::cout << result << " with " << ticks << " ticks\n";
  return result.ok() && ticks > 0 ? 0 : 1;
}
