#include "tools/dev/benchmark/pair_workload.h"

#include <signal.h>

#include <algorithm>
#include <future>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "tools/dev/benchmark/cost_workload.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

class PairWorkloadTest : public testing::Test {
 protected:
  void SetUp() override {
    absl::StatusOr<AgentCluster> cluster = AgentCluster::Create({.size = 1});
    ASSERT_TRUE(cluster.ok()) << cluster.status();
    cluster_.emplace(*std::move(cluster));
    ASSERT_TRUE(cluster_->StartAll().ok());
    const absl::Status voters = cluster_->AwaitVoters(0, absl::Seconds(30));
    ASSERT_TRUE(voters.ok()) << voters;
  }

  std::optional<AgentCluster> cluster_;
};

TEST_F(PairWorkloadTest, EveryClientGetsEachKindOfLock) {
  for (const Wanted wanted :
       {Wanted::kOwn, Wanted::kOne, Wanted::kShared, Wanted::kMixed}) {
    // A busy machine needs a longer run.
    absl::StatusOr<PairFigures> figures;
    for (const int ms : {200, 2'000, 20'000}) {
      figures = MeasurePairs(*cluster_, {.wanted = wanted,
                                         .clients = 11,
                                         .duration = absl::Milliseconds(ms)});
      ASSERT_TRUE(figures.ok()) << figures.status();
      if (std::ranges::count(figures->pairs, 0u) == 0 && figures->cores > 0) {
        break;
      }
    }
    ASSERT_EQ(figures->pairs.size(), 11u);
    EXPECT_GT(*std::min_element(figures->pairs.begin(), figures->pairs.end()),
              0u);
    EXPECT_GE(figures->waits.count(), figures->latencies.count());
    EXPECT_GT(figures->cores, 0);
    EXPECT_GT(figures->largest_mib, 1);
  }
}

TEST_F(PairWorkloadTest, CostsAreAgainstTheFirstCluster) {
  std::vector<AgentCluster> clusters;
  clusters.push_back(*std::move(cluster_));
  clusters.push_back(
      AgentCluster::Create({.size = 1, .keeps_log = true}).value());
  ASSERT_TRUE(clusters[1].StartAll().ok());
  ASSERT_TRUE(clusters[1].AwaitVoters(0, absl::Seconds(30)).ok());
  const std::vector<CostFigures> one_round = MeasureCosts(clusters, {}).value();
  EXPECT_EQ(one_round[0].lost_percent.median, 0);
  EXPECT_EQ(one_round[1].added_p50_us.median,
            one_round[1].p50_us.median - one_round[0].p50_us.median);
  EXPECT_EQ(one_round[1].lost_percent.median > 0,
            one_round[1].pairs_per_s.median < one_round[0].pairs_per_s.median);
}

TEST(EstimateTest, OfAHundredValuesTheMiddleFifthCounts) {
  std::vector<double> values = {1e9};
  for (int i = 98; i >= 0; --i) values.push_back(i);
  const auto [median, low, high] = Estimate::Of(values);
  EXPECT_EQ(std::vector({low, median, high}), std::vector({40.0, 50.0, 59.0}));
}

// An agent that stops for 0.4 s delays a fifth of all pairs that are due in 2
// s, and not only the one that was under way.
TEST_F(PairWorkloadTest, APauseIsSeenInAllPairsThatItDelays) {
  std::future<absl::StatusOr<PairFigures>> measuring =
      std::async(std::launch::async, [this] {
        return MeasurePairs(
            *cluster_,
            {.clients = 1, .duration = absl::Seconds(2), .rate = 100});
      });
  absl::SleepFor(absl::Seconds(1));
  auto& agent = cluster_->ProcessOf(0);
  agent.Signal(SIGSTOP);
  absl::SleepFor(absl::Milliseconds(400));
  agent.Signal(SIGCONT);
  const absl::StatusOr<PairFigures> figures = measuring.get();
  ASSERT_TRUE(figures.ok()) << figures.status();
  EXPECT_LE(figures->latencies.count(), 201u);
  EXPECT_GT(figures->latencies.Quantile(0.9), absl::Milliseconds(150));
}

}  // namespace
}  // namespace cachalot::tools
