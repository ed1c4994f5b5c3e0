// What Simulate() says about a failure, and about a test that misuses it.

#include <rapidcheck.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "tests/tools/simulation/helpers.h"
#include "tests/tools/simulation/mistakes.h"

namespace cachalot {
namespace {

std::string FailureOf(
    const std::function<void(Simulation&, Coordinator&)>& program,
    const SimulationOptions& options = WithoutFaults()) {
  return Simulate(options,
                  [&](Simulation& sim) {
                    sim.Run([&](Coordinator& cluster, const std::stop_token&) {
                      program(sim, cluster);
                    });
                  })
      .failure;
}

void DoNothing(Simulation& /*sim*/, Coordinator& /*cluster*/) {}

TEST(SimulationReportTest, TheNamedSeedRepeatsTheFailure) {
  const auto scenario = [](Simulation& sim) {
    RunDeposits(sim, DepositMistake::kNoToken);
  };
  const SimulationResult found = Simulate({.first_seed = 500}, scenario);
  EXPECT_THAT(found.report,
              HasSubstr(absl::StrCat("CACHALOT_SEED=", found.seed)));
  EXPECT_THAT(found.report, HasSubstr(found.page));
  const std::string page = ReadWholeFile(found.page);
  EXPECT_NE(page.find("an update was lost"), std::string::npos);
  EXPECT_NE(page.find("read 0"), std::string::npos);

  setenv("CACHALOT_SEED", std::to_string(found.seed).c_str(), 1);
  const SimulationResult repeated = Simulate({}, scenario);
  setenv("CACHALOT_SEED", "seven", 1);
  const SimulationResult refused = Simulate({}, scenario);
  unsetenv("CACHALOT_SEED");
  EXPECT_EQ(repeated.seed, found.seed);
  EXPECT_EQ(repeated.faults, found.faults);
  EXPECT_THAT(refused.failure, HasSubstr("CACHALOT_SEED must be a number"));
}

TEST(SimulationReportTest, DeterministicProgramsAreVerified) {
  ExpectPasses({.seeds = 5, .verify = true}, [](Simulation& sim) {
    RunDeposits(sim, DepositMistake::kNone);
  });
  ExpectPasses({.seeds = 5, .faults = {.pauses = false}, .verify = true},
               [](Simulation& sim) { RunLeaders(sim, LeaderMistake::kNone); });
}

TEST(SimulationReportTest, StateFromAnEarlierRunIsReported) {
  SimulationOptions options = WithoutFaults();
  options.machines = 1;
  options.verify = true;
  int runs = 0;
  EXPECT_THAT(
      FailureOf([&](Simulation& sim,
                    Coordinator&) { sim.Note(absl::StrCat("run ", ++runs)); },
                options),
      testing::AllOf(HasSubstr("not deterministic"), HasSubstr("on n1: run 1"),
                     HasSubstr("run 2")));
  EXPECT_THAT(FailureOf([&](Simulation& sim,
                            Coordinator&) { sim.Sleep(absl::Seconds(++runs)); },
                        options),
              HasSubstr("no note differs"));
}

TEST(SimulationReportTest, AFailureThatDoesNotRepeatIsNotShrunk) {
  bool is_first = true;
  EXPECT_THAT(FailureOf([&](Simulation& sim, Coordinator&) {
                if (std::exchange(is_first, false)) sim.Fail("once");
              }),
              HasSubstr("not deterministic"));
}

TEST(SimulationReportTest, AnExceptionIsAFailure) {
  EXPECT_THAT(FailureOf([](Simulation&, Coordinator&) {
                throw std::runtime_error("no such account");
              }),
              HasSubstr("no such account"));
}

TEST(SimulationReportTest, ALoopWithoutTimeIsAFailure) {
  EXPECT_THAT(FailureOf([](Simulation& sim, Coordinator& cluster) {
                if (sim.machine() != 1) return;
                while (true) cluster.Connect(1s).IgnoreError();
              }),
              HasSubstr("no simulated time passes"));
}

TEST(SimulationReportTest, AProgramThatDoesNotReturnIsReportedButPasses) {
  SimulationOptions options = WithoutFaults();
  options.seeds = 3;
  options.duration = 1s;
  testing::internal::CaptureStderr();
  const SimulationResult result = Simulate(options, [](Simulation& sim) {
    sim.Run([&](Coordinator&, const std::stop_token&) {
      sim.Sleep(sim.seed() == 2 ? 40s : 20s);
    });
  });
  EXPECT_THAT(testing::internal::GetCapturedStderr(),
              HasSubstr("first in seed 2, a program had not returned 30s"));
  EXPECT_TRUE(result.ok());
  EXPECT_THAT(result.unfinished_seeds, testing::ElementsAre(2));
}

TEST(SimulationReportTest, ThePageEndsAtTheFailure) {
  const SimulationResult result =
      Simulate(WithoutFaults(), [](Simulation& sim) {
        sim.Run([&](Coordinator& cluster, const std::stop_token&) {
          const HeldLock lock = cluster.Lock("key", 5s).value();
          sim.Fail("planted");
        });
      });
  const std::string page = ReadWholeFile(result.page);
  EXPECT_NE(page.find("planted"), std::string::npos);
  EXPECT_EQ(page.find("\"crashes\""), std::string::npos);
  EXPECT_EQ(page.find("its process is gone"), std::string::npos);
}

TEST(SimulationReportTest, ATaskThatWasNotUnwoundIsNamed) {
  const SimulationResult result =
      Simulate(WithoutFaults(), [](Simulation& sim) {
        sim.Run(
            [&](Coordinator&, const std::stop_token& shutdown) {
              const absl::Cleanup flush = [&] { sim.Sleep(5s, shutdown); };
            },
            [&] {
              sim.Sleep(1s);
              sim.Crash(2);
              sim.Fail("planted");
            });
      });
  EXPECT_THAT(result.report, HasSubstr("a task on n2 cannot be unwound"));
}

TEST(SimulationReportTest, MisuseIsExplained) {
  EXPECT_THAT(Simulate({}, [](Simulation&) {}).failure,
              HasSubstr("call Simulation::Run()"));
  EXPECT_THAT(Simulate({}, [](Simulation& sim) { sim.Crash(1); }).failure,
              HasSubstr("needs a running cluster"));
  EXPECT_THAT(FailureOf([](Simulation& sim, Coordinator&) { sim.Crash(0); }),
              HasSubstr("numbered from 1 to 3"));
  EXPECT_THAT(FailureOf([](Simulation& sim, Coordinator& cluster) {
                cluster.LockAsync("key", 5s, {},
                                  [&sim](auto) { sim.Sleep(1s); });
                sim.Sleep(1s);
              }),
              HasSubstr("not a callback"));
  EXPECT_THAT(FailureOf(DoNothing, {.machines = 0}), HasSubstr("`machines`"));
  EXPECT_THAT(FailureOf(DoNothing, {.seeds = 0}), HasSubstr("`seeds`"));
  EXPECT_THAT(FailureOf(DoNothing, {.seeds = 1, .page = "/no/such/folder/x"}),
              HasSubstr("cannot write the page"));
  SimulationOptions options;
  options.member.lease.session_ttl = absl::ZeroDuration();
  EXPECT_THAT(FailureOf(DoNothing, options), HasSubstr("session_ttl"));
}

TEST(SimulationReportDeathTest, CodeThatBlocksOutsideGetsAMessage) {
  EXPECT_DEATH(FailureOf(
                   [](Simulation& sim, Coordinator&) {
                     while (sim.machine() == 2) pause();
                   },
                   {.first_seed = 7, .patience = 2s}),
               "seed 7 failed: a task on n2 has blocked outside");
}

TEST(SimulationReportDeathTest, ShortRealSleepsAddUp) {
  EXPECT_DEATH(
      FailureOf(
          [](Simulation& sim, Coordinator& cluster) {
            while (sim.machine() == 2) {
              absl::StatusOr<HeldLock>(cluster.Lock("key", 5s)).IgnoreError();
              std::this_thread::sleep_for(20ms);
            }
          },
          {.patience = 2s}),
      "a task on n2 has blocked outside");
}

TEST(SimulationReportDeathTest, AThreadOfTheProgramGetsAMessage) {
  EXPECT_DEATH(
      FailureOf([](Simulation&, Coordinator& cluster) {
        std::thread([&] {
          absl::StatusOr<HeldLock>(cluster.Lock("key", 5s)).IgnoreError();
        }).join();
      }),
      "instead of std::thread");
}

TEST(SimulationReportTest, RapidCheckShrinksItsOwnInputs) {
  int smallest = 100;
  const bool holds = rc::check([&] {
    SimulationOptions options = WithoutFaults();
    options.first_seed = *rc::gen::arbitrary<uint32_t>();
    options.machines = 1;
    const int seconds = *rc::gen::resize(100, rc::gen::inRange(0, 100));
    const std::string failure = FailureOf(
        [&](Simulation& sim, Coordinator& cluster) {
          const HeldLock lock = cluster.Lock("key", 5s).value();
          sim.Sleep(absl::Seconds(seconds));
          RC_ASSERT(lock.state() != Belief::kLost);
        },
        options);
    if (!failure.empty()) smallest = std::min(smallest, seconds);
    RC_ASSERT(failure.empty());
  });
  EXPECT_FALSE(holds);
  EXPECT_EQ(smallest, 5);
}

}  // namespace
}  // namespace cachalot
