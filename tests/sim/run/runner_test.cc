#include "sim/run/runner.h"

#include <algorithm>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "sim/faults/nemesis.h"
#include "sim/judge/judge.h"
#include "sim/run/plan.h"
#include "sim/world/choices.h"
#include "sim/world/clock.h"
#include "sim/world/fault.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace cachalot::sim {
namespace {

// Shorter than a campaign's runs, so that many fit into a test that was built
// without optimisation.
absl::Duration HarmMax() { return absl::Seconds(5); }

// The plan of a seed, which a test may change before it runs it.
struct SeededRun {
  explicit SeededRun(uint64_t seed, absl::Duration harm_max = HarmMax())
      : choices(seed) {
    choices.Suppress({"plan-calm-trial"});  // which tolerates no change
    plan = Plan::Draw(&choices);
    plan.harm = std::min(plan.harm, harm_max);
  }

  ChoiceSource choices;
  Plan plan;
};

// Prints the command to replay it first, because the run may fail a CHECK.
RunResult RunAndExpectPass(uint64_t seed, absl::Duration harm_max) {
  std::cerr << "replay: tools/bazel run -c opt //tools:simulate -- --seed="
            << seed << " --harm=" << harm_max << " --trace\n";
  RunResult result = RunSeed(seed, {.harm_max = harm_max});
  EXPECT_FALSE(result.failed())
      << "seed " << seed << ": " << result.violation->sentence << " (step "
      << result.violation->step << ")";
  return result;
}

TEST(SeedsTest, OneSeedIsOneRun) {
  const RunResult once = RunSeed(7, {.harm_max = HarmMax()});
  const RunResult again = RunSeed(7, {.harm_max = HarmMax()});
  EXPECT_EQ(once.hash, again.hash);
  EXPECT_EQ(once.steps, again.steps);
  EXPECT_NE(once.hash, RunSeed(8, {.harm_max = HarmMax()}).hash);
}

// The judges see the world: clocks that break the assumptions of the leases
// lead to a violation.
TEST(SeedsTest, HoldersWithClocksTooSlowAreCaught) {
  bool is_caught = false;
  for (uint64_t seed = 1; seed <= 60 && !is_caught; ++seed) {
    SeededRun run(seed);
    Plan& plan = run.plan;
    plan.nemesis.weights[static_cast<size_t>(Fault::kClockRates)] = 0;
    plan.nemesis.weights[static_cast<size_t>(Fault::kPartition)] = 10;
    for (HostOptions& host : plan.hosts) {
      host.clock.fast = Clock(0, -600000);  // the bound is a tenth at most
    }
    const RunResult result = RunPlan(plan, &run.choices);
    is_caught = result.failed() && absl::StrContains(result.violation->sentence,
                                                     "is believed in until");
  }
  EXPECT_TRUE(is_caught);
}

TEST(SeedsTest, LeadersWithClocksTooFastAreCaught) {
  SeededRun run(1);
  Plan& plan = run.plan;
  plan.judge.rate_bound_ppm = 0;
  for (HostOptions& host : plan.hosts) host.clock.slow = Clock(0, 100000);
  const RunResult result = RunPlan(plan, &run.choices);
  ASSERT_TRUE(result.failed());
  EXPECT_TRUE(absl::StrContains(result.violation->sentence, "cluster time"))
      << result.violation->sentence;
}

// A founder without a memory forgets that it has founded a cluster, and founds
// another.
TEST(SeedsTest, ASecondFoundingIsCaught) {
  bool is_caught = false;
  for (uint64_t seed = 1; seed <= 4000 && !is_caught; ++seed) {
    SeededRun run(seed, absl::Seconds(20));
    if (!run.plan.founds_again() || run.plan.hosts[0].keeps_disk) continue;
    for (HostOptions& host : run.plan.hosts) host.keeps_memory = false;
    run.plan.nemesis.weights[static_cast<size_t>(Fault::kCrash)] = 10;
    run.plan.judge.one_birth = true;
    const RunResult result = RunPlan(run.plan, &run.choices);
    is_caught = result.failed() && absl::StrContains(result.violation->sentence,
                                                     "was born beside");
  }
  EXPECT_TRUE(is_caught);
}

// False only if the plan rules the fault out, or makes it unlikely.
bool MayInject(const Plan& plan, Fault fault) {
  using enum Fault;
  if (fault == kRestore || fault == kEmptyStart || fault == kRaisedTokens ||
      fault == kEndedQuarantine)
    return plan.operations.rebuilds;
  if (fault == kRollback || fault == kClone)
    return plan.nemesis.backups != Rate::Never();
  if (fault == kPowerFailure || fault == kMove)
    return plan.nemesis.power_failure.value_or(plan.harm) < plan.harm;
  if (fault == kDisaster) return plan.nemesis.disaster.has_value();
  if (fault == kRot) return plan.hosts[0].rot != Rate::Never();
  if (fault == kKick) return plan.nemesis.kicks != Rate::Never();
  if (fault == kDowngrade) return plan.hosts[0].is_old;
  return true;
}

// A fault that no node notices tests nothing. If most runs are excused, or
// hardly any lock is granted, the seeds prove little.
TEST(SeedsTest, EverySeedPassesAndEveryFaultReachesTheNodes) {
  // Always the same seeds; commit_seeds_test runs others for each commit.
  constexpr uint64_t kSeeds = 80;
  constexpr uint64_t kSeedsMax = 3000;  // for what few plans have
  FaultCounts faults;
  uint64_t grants = 0;
  uint64_t excused = 0;
  std::string missing = "all";
  Fault wanted = Fault::kPartition;
  for (uint64_t seed = 1;
       seed <= kSeeds || (!missing.empty() && seed <= kSeedsMax); ++seed) {
    SeededRun run(seed);
    if (seed > kSeeds && !MayInject(run.plan, wanted)) continue;
    const RunResult result = seed <= kSeeds ? RunAndExpectPass(seed, HarmMax())
                                            : RunPlan(run.plan, &run.choices);
    faults.Add(result.faults);
    if (seed <= kSeeds) {
      grants += result.grants;
      if (!result.excuse.empty()) ++excused;
    }
    missing.clear();
    for (size_t i = 0; i < kFaultCount; ++i) {
      const auto fault = static_cast<Fault>(i);
      // Too rare in short runs: the next test provokes them.
      if (fault == Fault::kRefusedLeave || fault == Fault::kEndedCluster)
        continue;
      if (faults.At(fault).observed > 0) continue;
      absl::StrAppend(&missing, FaultName(fault), " ");
      wanted = fault;
    }
  }
  EXPECT_EQ(missing, "");
  EXPECT_GT(grants, 1000u);
  EXPECT_LT(excused, 16u);
}

// A partitioned voter stays, unless it is forced to leave and takes the quorum
// with it. Such a run is counted, and the next cluster must make progress.
TEST(SeedsTest, PartitionedVotersStayOrEndTheCluster) {
  uint64_t refused = 0;
  uint64_t ended = 0;
  for (uint64_t seed = 1; seed <= 800 && (refused == 0 || ended == 0); ++seed) {
    SeededRun run(seed, absl::Seconds(15));
    if (!run.plan.only_leaves()) continue;
    for (HostOptions& host : run.plan.hosts)
      host.node.lease.leave_timeout = absl::Milliseconds(100);
    run.plan.liveness.ends_by_leaving = false;
    run.plan.nemesis.weights[static_cast<size_t>(Fault::kPartition)] = 30;
    run.plan.nemesis.fault_interval = absl::Milliseconds(200);
    const RunResult result = RunPlan(run.plan, &run.choices);
    EXPECT_FALSE(result.failed()) << seed << ": " << result.violation->sentence;
    EXPECT_EQ(result.excuse, "") << seed;
    refused += result.faults.At(Fault::kRefusedLeave).observed;
    ended += result.faults.At(Fault::kEndedCluster).observed;
  }
  EXPECT_GT(refused, 0u);
  EXPECT_GT(ended, 0u);
}

// Founders that all have empty directories cannot tell that they have a
// predecessor, so only the operator starts them, after the wait of the manual.
TEST(SeedsTest, ADisasterSparesAFounderThoughAnotherMemberSurvives) {
  uint64_t attempted = 0;
  for (uint64_t seed = 1; seed <= 2000 && attempted < 3; ++seed) {
    SeededRun run(seed);
    Plan& plan = run.plan;
    if (plan.hosts[0].node.founders.size() != 2 || plan.latecomers.empty())
      continue;
    for (HostOptions& host : plan.hosts) host.node.consensus.voters_max = 1;
    plan.latecomers.clear();
    plan.nemesis.weights.fill(0);
    plan.nemesis.disaster = absl::Seconds(4);
    const RunResult result = RunPlan(plan, &run.choices);
    EXPECT_FALSE(result.failed()) << seed << ": " << result.violation->sentence;
    EXPECT_EQ(result.faults.At(Fault::kDisaster).applied, 0u) << seed;
    attempted += result.faults.At(Fault::kDisaster).attempted;
  }
  EXPECT_EQ(attempted, 3u);
}

TEST(SeedsTest, ClientsOfAgentsMoveTheirGrants) {
  PortableCounters all;
  uint64_t runs = 0;
  for (uint64_t seed = 1; seed <= 80; ++seed) {
    SeededRun run(seed, absl::Seconds(15));
    if (!run.plan.agents.has_agents) continue;
    ++runs;
    const RunResult result = RunPlan(run.plan, &run.choices);
    EXPECT_FALSE(result.failed()) << seed;
    all.beliefs += result.portable.beliefs;
    all.moves += result.portable.moves;
    all.adoptions += result.portable.adoptions;
    all.shared += result.portable.shared;
    all.replaced += result.portable.replaced;
    all.refusals += result.portable.refusals;
  }
  std::cerr << runs << " runs: " << all.beliefs << " grants, " << all.moves
            << " moves, " << all.adoptions << " from ended sessions\n";
  EXPECT_GE(runs, 16u);
  EXPECT_GT(all.beliefs, 5 * runs);
  EXPECT_GT(all.moves, 8 * runs);
  EXPECT_GT(all.adoptions, 2u);
  EXPECT_GT(all.shared, 20u);
  EXPECT_GT(all.replaced, runs / 2);
  EXPECT_GT(all.refusals, 5u);
}

// The judge sees what clients outside the nodes believe.
TEST(SeedsTest, ClientsOfAgentsWithClocksTooSlowAreCaught) {
  bool is_caught = false;
  for (uint64_t seed = 1; seed <= 80 && !is_caught; ++seed) {
    SeededRun run(seed, absl::Seconds(15));
    if (!run.plan.agents.has_agents) continue;
    for (ApplicationOptions& application : run.plan.users.applications) {
      application.clock = Clock(0, -600000);
    }
    const RunResult result = RunPlan(run.plan, &run.choices);
    is_caught = result.failed() &&
                absl::StartsWith(result.violation->sentence, "holder ");
  }
  EXPECT_TRUE(is_caught);
}

// A rate that is wrong by a factor would hide bugs for years.
TEST(SeedsTest, InjectedRatesMatchTheConfiguredOnes) {
  FaultCounts faults;
  uint64_t runs = 0;
  uint64_t sent = 0;
  while (sent < 40000) {
    SeededRun run(++runs, absl::Seconds(15));
    NetworkOptions& network = run.plan.world.network;
    network.loss = Rate::Percent(10);
    network.duplication = Rate::Percent(5);
    network.corruption = Rate::Percent(2);
    run.plan.nemesis.weights.fill(0);
    run.plan.nemesis.weights[static_cast<size_t>(Fault::kPause)] = 1;
    run.plan.nemesis.fault_interval = absl::Milliseconds(500);
    // These would prolong the healed world.
    run.plan.liveness.stays_calm = run.plan.operations.rebuilds = false;
    run.plan.agents.has_agents = false;
    run.plan.users = {};
    run.plan.nemesis.disaster.reset();
    run.plan.harm = absl::Seconds(15);
    const RunResult result = RunPlan(run.plan, &run.choices);
    EXPECT_FALSE(result.failed());
    faults.Add(result.faults);
    sent += result.network.datagrams_sent;
  }
  // About one in ten was sent to the sender itself, or in the healed world.
  const auto share = [&](Fault fault) {
    return static_cast<double>(faults.At(fault).applied) /
           static_cast<double>(sent);
  };
  EXPECT_NEAR(share(Fault::kLoss), 0.09, 0.012);
  EXPECT_NEAR(share(Fault::kDuplication), 0.04, 0.007);
  EXPECT_NEAR(share(Fault::kCorruption), 0.018, 0.004);
  EXPECT_NEAR(static_cast<double>(faults.At(Fault::kPause).attempted) /
                  static_cast<double>(runs),
              30, 5);
}

// Of three or more machines, chance rarely puts all on one side.
TEST(SeedsTest, PartitionsHaveSides) {
  FaultCount partitions;
  for (uint64_t seed = 1; partitions.attempted < 200; ++seed) {
    SeededRun run(seed, absl::Seconds(10));
    if (run.plan.hosts.size() < 3) continue;
    run.plan.nemesis.weights.fill(0);
    run.plan.nemesis.weights[static_cast<size_t>(Fault::kPartition)] = 1;
    run.plan.nemesis.fault_interval = absl::Milliseconds(500);
    // These would prolong the healed world.
    run.plan.liveness.stays_calm = run.plan.operations.rebuilds = false;
    run.plan.agents.has_agents = false;
    run.plan.users = {};
    run.plan.nemesis.disaster.reset();
    // Shorter than the interval: there is only one partition at a time.
    run.plan.nemesis.partition = {absl::Milliseconds(1), absl::Milliseconds(9)};
    const RunResult result = RunPlan(run.plan, &run.choices);
    EXPECT_FALSE(result.failed());
    const FaultCount& count = result.faults.At(Fault::kPartition);
    partitions.attempted += count.attempted;
    partitions.applied += count.applied;
  }
  EXPECT_GT(partitions.applied * 10, partitions.attempted * 7);
}

}  // namespace
}  // namespace cachalot::sim
