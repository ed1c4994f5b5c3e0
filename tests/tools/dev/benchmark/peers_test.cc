#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "gtest/gtest.h"
#include "tools/base/child_process.h"
#include "tools/dev/benchmark/client_workload.h"
#include "tools/dev/benchmark/contestants.h"
#include "tools/dev/benchmark/embedded_workload.h"
#include "tools/dev/benchmark/failover_comparison.h"
#include "tools/dev/benchmark/load_program.h"
#include "tools/dev/benchmark/peer_comparison.h"
#include "tools/dev/benchmark/peer_version.h"
#include "tools/dev/benchmark/redlock.h"
#include "tools/dev/benchmark/renewal_workload.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration kBriefly = absl::Milliseconds(300);

template <typename Locks>
void ExpectPairs(Locks& locks) {
  for (const Wanted wanted : {Wanted::kOwn, Wanted::kOne}) {
    const absl::StatusOr<PairFigures> figures =
        locks.MeasurePairs({.wanted = wanted,
                            .clients = 5,
                            .duration = kBriefly,
                            .warm_up = absl::ZeroDuration()});
    ASSERT_TRUE(figures.ok()) << figures.status();
    ASSERT_EQ(figures->pairs.size(), 5u);
    EXPECT_GT(figures->latencies.count(), 0u);
    if (wanted == Wanted::kOwn) {
      EXPECT_GT(*std::min_element(figures->pairs.begin(), figures->pairs.end()),
                0u);
    }
  }
}

void ExpectTurns(const LoadProgram& load, AgentCluster& cluster,
                 const std::string& address) {
  const Contestant program =
      AsProgram(load, "cachalot", address, PidsOf(cluster));
  for (int turn = 0; turn < 2; ++turn) {
    // Each pair outlasts its turn, as it does when a server stalls.
    const auto figures =
        program({.clients = 2, .duration = absl::ZeroDuration()});
    ASSERT_TRUE(figures.ok()) << figures.status();
    EXPECT_EQ(figures->pairs, 2);
    EXPECT_GT(figures->per_second, 0);
    EXPECT_GT(figures->p50_us, 0);
    EXPECT_GE(figures->p99_us, figures->p50_us);
  }
}

LoadProgram BuildGoLoad(const AgentCluster& cluster) {
  // It saves compiling Go's standard library.
  const std::string go = cluster.folder() + "/go";
  std::filesystem::create_directory(go);
  const absl::StatusOr<CommandResult> unpacked =
      RunCommand({"/bin/tar", "-xf", "tests/tools/go/go_cache.tar", "-C", go},
                 absl::Now() + absl::Minutes(1));
  EXPECT_TRUE(unpacked.ok() && unpacked->exit_status.ok());
  return LoadProgram::InGo(cluster, /*with_etcd=*/false).value();
}

TEST(PeersTest, RedlockClientsTakeAndReleaseLocks) {
  for (const auto log : {Redlock::Log::kNone, Redlock::Log::kInMemory}) {
    const absl::StatusOr<Redlock> redlock = Redlock::Start(log);
    ASSERT_TRUE(redlock.ok()) << redlock.status();
    ExpectPairs(*redlock);
  }
}

TEST(PeersTest, EmbeddedClientsTakeAndReleaseLocks) {
  absl::StatusOr<EmbeddedCluster> cluster = EmbeddedCluster::Start();
  ASSERT_TRUE(cluster.ok()) << cluster.status();
  ExpectPairs(*cluster);
}

TEST(PeersTest, TheFloorIsMeasured) {
  EXPECT_GT(MeasureRoundTrip(kBriefly).value(), absl::ZeroDuration());
}

TEST(PeersTest, APeerIsNamedWithItsVersion) {
  EXPECT_EQ(AskVersion({"echo", "Valkey server v=8.1.3 sha=0:1"}).value(),
            "8.1.3");
  EXPECT_EQ(AskVersion({"echo", "Apache ZooKeeper, version 3.8.0-11"}).value(),
            "3.8.0");
  EXPECT_FALSE(AskVersion({"no-such-peer", "1.0"}).ok());
  EXPECT_TRUE(DescribeRedis().ok());
}

TEST(PeersTest, AFailoverLastsUntilTheNextLeaderGrantsALock) {
  AgentCluster cluster =
      AgentCluster::Create({.security = AgentCluster::Security::kCertificates})
          .value();
  ASSERT_TRUE(cluster.StartAll().ok());
  ASSERT_TRUE(cluster.AwaitVoters(0, absl::Seconds(30)).ok());
  const LoadProgram load = BuildGoLoad(cluster);
  const std::vector<int> agents = ChooseAgents(cluster, "all").value();
  const auto read_term = [&] {
    return cluster.Ask(agents.back(), {"status"}).body.value("term", 0);
  };
  const int term = read_term();
  const auto time =
      MeasureFailover(load, "cachalot", cluster.EntryOf(agents.back()),
                      cluster.ProcessOf(agents.front()), SIGSTOP);
  ASSERT_TRUE(time.ok()) << time.status();
  EXPECT_GT(read_term(), term);
}

TEST(PeersTest, EachInterfaceAndACrowdTakeLocks) {
  AgentCluster cluster = AgentCluster::Create({.size = 1}).value();
  ASSERT_TRUE(cluster.StartAll().ok());
  ASSERT_TRUE(cluster.AwaitVoters(0, absl::Seconds(30)).ok());
  const auto interfaces = MeasureInterfaces(cluster, 0, kBriefly);
  ASSERT_TRUE(interfaces.ok()) << interfaces.status();
  EXPECT_EQ(interfaces->size(), 3u);
  const absl::StatusOr<CrowdFigures> crowd =
      MeasureCrowd(cluster, 100, absl::ZeroDuration());
  ASSERT_TRUE(crowd.ok()) << crowd.status();
  EXPECT_EQ(crowd->elections, 0);
}

// The peers' libraries are not needed for our side of the comparisons.
TEST(PeersTest, TheLoadProgramsTakeAndKeepLocks) {
  AgentCluster cluster =
      AgentCluster::Create(
          {.size = 1, .security = AgentCluster::Security::kCertificates})
          .value();
  ASSERT_TRUE(cluster.StartAll().ok());
  ASSERT_TRUE(cluster.AwaitVoters(0, absl::Seconds(30)).ok());
  ExpectTurns(LoadProgram::InPython(), cluster, cluster.SocketOf(0));
  ExpectTurns(BuildGoLoad(cluster), cluster, cluster.EntryOf(0));
  // MeasureRenewals() copies it again.
  std::filesystem::remove_all(cluster.folder() + "/go/src");
  for (const bool in_go : {false, true}) {
    const auto renewals = MeasureRenewals(
        cluster,
        {.clients = 3, .locks = 100, .duration = kBriefly, .in_go = in_go});
    ASSERT_TRUE(renewals.ok()) << renewals.status();
    EXPECT_EQ(renewals->lost, 0);
  }
}

}  // namespace
}  // namespace cachalot::tools
