// Every wait and clock of the recipes is virtual.

#include <set>
#include <stop_token>
#include <string>

#include "cachalot/barrier.h"
#include "cachalot/cron.h"
#include "cachalot/work_queue.h"
#include "tests/tools/simulation/helpers.h"

namespace cachalot {
namespace {

// Returns the ticks that have run.
std::set<absl::Time> RunEachMinute(Simulation& sim) {
  std::set<absl::Time> ticks;
  sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
    const auto job = [&](absl::Time tick, const HeldLock&) {
      if (!ticks.insert(tick).second) sim.Fail("a tick has run twice");
      if (sim.Now() < tick) sim.Fail("a tick has run early");
      sim.Sleep(3s);
    };
    const absl::Status ended =
        RunCron(cluster, "job", CronSchedule::Parse("* * * * *").value(), job,
                {.stop = shutdown});
    if (!ended.ok()) sim.Fail(ended.ToString());
    cluster.Drain(10s).IgnoreError();
  });
  return ticks;
}

TEST(SimulatedRecipeTest, CronFollowsTheVirtualCalendar) {
  SimulationOptions options = WithoutFaults();
  options.start_time = absl::FromUnixSeconds(1'000'000'050);
  options.duration = 300s;
  ExpectPasses(options, [](Simulation& sim) {
    const std::set<absl::Time> ticks = RunEachMinute(sim);
    ASSERT_EQ(ticks.size(), 5);
    EXPECT_EQ(*ticks.begin(), absl::FromUnixSeconds(1'000'000'080));
  });
}

TEST(SimulatedRecipeTest, NoTickRunsTwiceUnderFaults) {
  size_t ticks = 0;
  ExpectPasses({.seeds = 5, .duration = 200s, .verify = true},
               [&](Simulation& sim) { ticks += RunEachMinute(sim).size(); });
  EXPECT_GT(ticks, 20);
}

TEST(SimulatedRecipeTest, WaitsTimeOutInVirtualTime) {
  ExpectPasses(WithoutFaults(), [](Simulation& sim) {
    sim.Run([&](Coordinator& cluster, const std::stop_token&) {
      if (sim.machine() != 1) return;
      const auto expect_timeout = [&](const auto& wait) {
        const absl::Time start = sim.Now();
        EXPECT_TRUE(absl::IsDeadlineExceeded(wait()));
        EXPECT_LT(absl::AbsDuration(sim.Now() - start - absl::Seconds(12)),
                  absl::Milliseconds(200));
      };
      Barrier gate(&cluster, "gate");
      EXPECT_TRUE(gate.Close().ok());
      expect_timeout([&] { return gate.Wait(12s); });
      expect_timeout(
          [&] { return WorkQueue(&cluster, "q").Claim(12s).status(); });
      sim.Partition({1});
      sim.Sleep(15s);
      expect_timeout([&] { return cluster.Connect(12s); });
    });
  });
}

TEST(SimulatedRecipeTest, PartiesMeetAtADoubleBarrier) {
  ExpectPasses(WithoutFaults(), [](Simulation& sim) {
    int arrived = 0;
    int left = 0;
    sim.Run([&](Coordinator& cluster, const std::stop_token&) {
      DoubleBarrier barrier(&cluster, "round", cluster.name(), 3);
      sim.Sleep(absl::Seconds(5 * sim.machine()));
      ++arrived;
      EXPECT_TRUE(barrier.Enter().ok());
      EXPECT_EQ(arrived, 3);
      if (barrier.Leave().ok()) ++left;
    });
    EXPECT_EQ(left, 3);
  });
}

// It waits for the work, which has called it, in the destructor of a scope.
TEST(SimulatedRecipeTest, WorkCanShutDownItsOwnMember) {
  ExpectPasses(WithoutFaults(), [](Simulation& sim) {
    absl::Status status = absl::UnknownError("it has not returned");
    sim.Run([&](Coordinator& cluster, const std::stop_token&) {
      if (sim.machine() != 1) return;
      status =
          cluster.RunUnderLock("key", {}, [&] { return cluster.Shutdown(); });
    });
    EXPECT_TRUE(status.ok()) << status;
  });
}

TEST(SimulatedRecipeTest, EachKindOfStorageAndSizeRunsUnderFaults) {
  for (const int machines : {1, 2, 3, 5}) {
    for (const std::string storage : {"none", "state", "data"}) {
      SimulationOptions options = {
          .seeds = 1, .machines = machines, .duration = 30s, .member = {}};
      if (storage == "state") options.member.state_dir = "state";
      if (storage == "data") options.member.data_dir = "data";
      int grants = 0;
      ExpectPasses(options, [&](Simulation& sim) {
        sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
          do {
            if (absl::StatusOr<HeldLock>(
                    cluster.Lock("key", 5s, {.stop = shutdown}))
                    .ok())
              ++grants;
          } while (sim.Sleep(500ms, shutdown));
        });
      });
      EXPECT_GT(grants, 0) << machines << " with " << storage;
    }
  }
}

}  // namespace
}  // namespace cachalot
