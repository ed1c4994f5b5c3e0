// Scripted faults, and what a crash does to tasks.

#include <functional>
#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "cachalot/election.h"
#include "tests/tools/simulation/helpers.h"

namespace cachalot {
namespace {

// Each process leads when it can. `script` gets the machine that leads.
void RunElection(const std::function<void(Simulation&, const int&)>& script) {
  ExpectPasses(WithoutFaults(), [&](Simulation& sim) {
    int leader = 0;
    sim.Run(
        [&](Coordinator& cluster, const std::stop_token& shutdown) {
          const auto work = [&](const HeldLock&, const std::stop_token& stop) {
            leader = sim.machine();
            const absl::Cleanup resign = [&] {
              if (leader == sim.machine()) leader = 0;
            };
            sim.Sleep(absl::InfiniteDuration(), stop);
          };
          Election(&cluster, "it").Lead(work, shutdown).IgnoreError();
          cluster.Drain(10s).IgnoreError();
        },
        [&] {
          sim.Sleep(1s);
          ASSERT_NE(leader, 0);
          script(sim, leader);
        });
  });
}

TEST(SimulatedFaultTest, EachFaultOfTheLeaderBringsASuccessor) {
  const std::vector<void (*)(Simulation&, int)> faults = {
      [](Simulation& sim, int it) { sim.Pause(it, 60s); },
      [](Simulation& sim, int it) { sim.Partition({it}); },
      [](Simulation& sim, int it) { sim.Crash(it); },
      [](Simulation& sim, int it) { sim.Restart(it); },
      [](Simulation& sim, int it) { sim.RestartWithoutDirectory(it); },
      [](Simulation& sim, int it) { sim.Deploy(it); },
      [](Simulation& sim, int) { sim.Revoke("election/it"); }};
  for (const auto& fault : faults) {
    RunElection([&](Simulation& sim, const int& leader) {
      const int first = leader;
      fault(sim, first);
      sim.Sleep(20s);
      EXPECT_NE(leader, 0) << &fault - faults.data();
      EXPECT_NE(leader, first) << &fault - faults.data();
    });
  }
}

TEST(SimulatedFaultTest, NobodyLeadsWithoutAQuorumUntilItHeals) {
  RunElection([](Simulation& sim, const int& leader) {
    sim.Partition({1});
    sim.Partition({2});
    sim.Sleep(20s);
    EXPECT_EQ(leader, 0);
    sim.Heal();
    sim.Sleep(30s);
    EXPECT_NE(leader, 0);
  });
}

TEST(SimulatedFaultTest, AValueOutlastsARestartOnlyInTheDirectory) {
  for (const bool keeps : {true, false}) {
    SimulationOptions options = WithoutFaults();
    options.machines = 1;
    std::vector<std::string> read;
    ExpectPasses(options, [&](Simulation& sim) {
      sim.Run(
          [&](Coordinator& cluster, const std::stop_token&) {
            HeldLock lock = cluster.Lock("key", 5s).value();
            read.emplace_back(lock.value());
            EXPECT_TRUE(lock.SetValue("kept", {.stays = true}).ok());
          },
          [&] {
            sim.Sleep(1s);
            keeps ? sim.Restart(1) : sim.RestartWithoutDirectory(1);
            sim.Sleep(120s);
          });
    });
    EXPECT_THAT(read, testing::ElementsAre("", keeps ? "kept" : ""));
  }
}

TEST(SimulatedFaultTest, ATaskPausesItsWholeProcess) {
  ExpectPasses(WithoutFaults(), [](Simulation& sim) {
    sim.Run([&](Coordinator& cluster, const std::stop_token&) {
      if (sim.machine() != 2) return;
      const HeldLock lock = cluster.Lock("key", 5s, {.renew = true}).value();
      const absl::Time start = sim.Now();
      const Simulation::Task other = sim.Start([&] {
        sim.Sleep(1s);
        EXPECT_EQ(sim.Now() - start, absl::Seconds(30));
      });
      sim.Sleep(500ms);
      sim.Pause(2, 29500ms);
      EXPECT_EQ(sim.Now() - start, absl::Seconds(30));
      EXPECT_EQ(lock.remaining(), absl::ZeroDuration());
    });
  });
}

TEST(SimulatedFaultTest, ACrashUnwindsTasksWithoutReleasingTheirLocks) {
  ExpectPasses(WithoutFaults(), [](Simulation& sim) {
    bool is_unwound = false;
    absl::Time granted_at;
    sim.Run(
        [&](Coordinator& cluster, const std::stop_token&) {
          if (sim.machine() != 1) sim.Sleep(100ms);
          if (sim.machine() == 3) return;
          const HeldLock lock = cluster.Lock("key", 5s).value();
          granted_at = sim.Now();
          if (sim.machine() != 1) return;
          const absl::Cleanup note = [&] { is_unwound = true; };
          sim.Sleep(2s);
          ADD_FAILURE() << "it went on after its crash";
        },
        [&] {
          sim.Sleep(1s);
          const absl::Time crashed_at = sim.Now();
          sim.Crash(1);
          EXPECT_TRUE(is_unwound);
          sim.Sleep(20s);
          EXPECT_GT(granted_at - crashed_at, absl::Seconds(3));
        });
  });
}

TEST(SimulatedFaultTest, ATaskThatCannotBeUnwoundDoesNotStopTheRun) {
  int starts = 0;
  ExpectPasses(WithoutFaults(), [&](Simulation& sim) {
    sim.Run(
        [&](Coordinator& cluster, const std::stop_token& shutdown) {
          ++starts;
          if (sim.machine() == 1) {
            const absl::Cleanup wait = [&] { sim.Sleep(5s); };
            return;
          }
          while (!shutdown.stop_requested()) {
            try {
              absl::StatusOr<HeldLock>(cluster.Lock("key", 5s)).IgnoreError();
              sim.Sleep(1s);
            } catch (...) {
              sim.Note("swallowed");
            }
          }
        },
        [&] {
          sim.Sleep(1s);
          sim.Restart(1);
          sim.Restart(2);
          sim.Sleep(10s);
        });
  });
  EXPECT_EQ(starts, 5);
}

TEST(SimulatedFaultTest, ADeployKillsAProgramThatIgnoresIt) {
  std::vector<absl::Time> starts;
  ExpectPasses(WithoutFaults(), [&](Simulation& sim) {
    sim.Run(
        [&](Coordinator&, const std::stop_token& shutdown) {
          if (sim.machine() != 1) return;
          starts.push_back(sim.Now());
          sim.Sleep(absl::InfiniteDuration(),
                    starts.size() == 1 ? std::stop_token() : shutdown);
        },
        [&] {
          sim.Sleep(1s);
          sim.Deploy(1);
          sim.Sleep(40s);
        });
  });
  ASSERT_EQ(starts.size(), 2);
  EXPECT_EQ(starts[1] - starts[0], absl::Seconds(1 + 30 + 1));
}

// The watchdog's last sleeps are fractions of a nanosecond.
TEST(SimulatedFaultTest, AnOverrunAfterARevocationReachesItsHandler) {
  SimulationOptions options = WithoutFaults();
  options.seeds = 8;
  ExpectPasses(options, [](Simulation& sim) {
    int overruns = 0;
    sim.Run(
        [&](Coordinator& cluster, const std::stop_token& shutdown) {
          const auto work = [&](const HeldLock&, const std::stop_token& stop) {
            sim.Sleep(absl::InfiniteDuration(), stop);
            sim.Sleep(12s, shutdown);
          };
          Election(&cluster, "it", {.on_overrun = [&] { ++overruns; }})
              .Lead(work, shutdown)
              .IgnoreError();
        },
        [&] {
          sim.Sleep(5s);
          sim.Revoke("election/it");
          sim.Sleep(15s);
        });
    EXPECT_EQ(overruns, 1);
  });
}

TEST(SimulatedFaultTest, TheClusterServesEachProgramUntilItHasReturned) {
  ExpectPasses(WithoutFaults(), [](Simulation& sim) {
    bool is_granted = false;
    sim.Run(
        [&](Coordinator& cluster, const std::stop_token& shutdown) {
          sim.Sleep(absl::InfiniteDuration(), shutdown);
          if (sim.machine() == 1) {
            sim.Sleep(5s);
            sim.Partition({1});  // too late to have an effect
            is_granted = absl::StatusOr<HeldLock>(cluster.Lock("key", 5s)).ok();
          }
          cluster.Drain(10s).IgnoreError();
        },
        [&] { sim.Crash(2); });
    EXPECT_TRUE(is_granted);
  });
}

TEST(SimulatedFaultTest, SeedsInjectEachKindThatIsEnabledAndNoOther) {
  const std::map<std::string, bool SimulatedFaults::*> kinds = {
      {"is paused", &SimulatedFaults::pauses},
      {"a partition", &SimulatedFaults::partitions},
      {"crashes", &SimulatedFaults::crashes},
      {"without its directory", &SimulatedFaults::lost_directories},
      {"a deploy", &SimulatedFaults::deploys},
      {"revokes key", &SimulatedFaults::revocations}};
  for (const auto& [words, kind] : kinds) {
    SimulationOptions options = WithoutFaults();
    options.faults.*kind = true;
    options.page = testing::TempDir() + "/faults.html";
    ExpectPasses(options, [](Simulation& sim) {
      sim.Run([&](Coordinator& cluster, const std::stop_token& shutdown) {
        while (!shutdown.stop_requested()) {
          cluster
              .RunUnderLock("key", {.stop = shutdown}, [&] { sim.Sleep(1s); })
              .IgnoreError();
        }
      });
    });
    const std::string page = ReadWholeFile(options.page);
    const auto has = [&](const char* text) {
      return page.find(text) != std::string::npos;
    };
    EXPECT_EQ(has("a partition cuts off"), words == "a partition") << words;
    EXPECT_EQ(has("a deploy shuts down"), words == "a deploy") << words;
    EXPECT_EQ(has("an administrator revokes"), words == "revokes key") << words;
    EXPECT_EQ(has("\"is paused\""), words == "is paused") << words;
    EXPECT_EQ(has("\"crashes\""),
              words == "crashes" || words == "without its directory")
        << words;
  }
}

}  // namespace
}  // namespace cachalot
