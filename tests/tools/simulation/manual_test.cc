// The example of simulation.md, and the service of guide-cpp.md.

#include <algorithm>
#include <chrono>
#include <iostream>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "cachalot/election.h"
#include "tests/tools/simulation/deposit.inc"
#include "tests/tools/simulation/helpers.h"

namespace cachalot {
namespace {

TEST(ManualTest, ThePageShowsTheRealReport) {
  const std::string page = ReadWholeFile("tools/docs/simulation.md");
  const SimulationResult result = SimulateDeposits(/*is_fenced=*/false);
  for (const absl::string_view line : absl::StrSplit(result.report, '\n')) {
    const std::string text(line.substr(0, line.find('/')));
    EXPECT_TRUE(page.find(text) != std::string::npos) << text;
  }
}

// The service's store, as tools/examples/service has it.
struct SimulatedStore {
  struct Entry {
    FencingToken highest;
    std::string value;
    int writes = 0;
  };

  Simulation& sim;
  std::map<std::string, Entry> entries;
};

SimulatedStore* simulated_store = nullptr;

void Sleep(std::chrono::milliseconds time) { simulated_store->sim.Sleep(time); }

std::optional<std::string> Store(const std::string& name, const HeldLock& held,
                                 const std::string& value = "") {
  Sleep(2ms);
  SimulatedStore::Entry& entry = simulated_store->entries[name];
  if (held.token() < entry.highest) return std::nullopt;
  entry.highest = held.token();
  if (!value.empty()) {
    entry.value = value;
    ++entry.writes;
    if (name != "tick" && value != std::to_string(entry.writes))
      simulated_store->sim.Fail("a deposit was lost");
  }
  std::string body = entry.value;
  Sleep(2ms);
  return body;
}

#include "tests/tools/simulation/service.inc"

// Its main(), with two clients in place of the HTTP server.
void RunService(Simulation& sim, Coordinator& cluster,
                const std::stop_token& shutdown) {
  const auto serve = [&] {
    while (sim.Sleep(700ms, shutdown)) Deposit(cluster, 15s, "ann");
  };
  const Simulation::Task first = sim.Start(serve);
  const Simulation::Task second = sim.Start(serve);
  const Simulation::Task candidate = sim.Start([&] {
    Election election(&cluster, "scheduler", {.ttl = 15s});
    const absl::Status led = election.Lead(Schedule);
    if (!led.ok()) sim.Fail("Lead() has failed: " + led.ToString());
  });
  sim.Sleep(absl::InfiniteDuration(), shutdown);
  const absl::Status drained = cluster.Drain(25s);
  if (!drained.ok()) sim.Note("Drain() has failed: " + drained.ToString());
}

TEST(ManualTest, TheServiceLosesNoDeposit) {
  SimulationOptions options = {.seeds = SeedsOfCorrectProgram()};
  options.member.lease.session_ttl = absl::Seconds(15);
  int64_t deposits = 0;
  int64_t ticks = 0;
  ExpectPasses(options, [&](Simulation& sim) {
    SimulatedStore store = {sim};
    simulated_store = &store;
    sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
      RunService(sim, cluster, shutdown);
    });
    simulated_store = nullptr;
    deposits += store.entries["account-ann"].writes;
    ticks += store.entries["tick"].writes;
  });
  EXPECT_GT(deposits, 50 * options.seeds);
  EXPECT_GT(ticks, 50 * options.seeds);
}

}  // namespace
}  // namespace cachalot
