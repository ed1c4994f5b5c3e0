#include "tools/dev/benchmark/failover_comparison.h"

#include <signal.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "tools/dev/benchmark/contestants.h"
#include "tools/dev/benchmark/etcd_cluster.h"
#include "tools/dev/benchmark/pair_workload.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

constexpr Timeouts kOurDefaults = {absl::Milliseconds(50),
                                   absl::Milliseconds(250)};

// The milliseconds of each turn, with one choice of timeouts.
struct Failovers {
  Timeouts timeouts;
  std::vector<double> ours;
  std::vector<double> etcd;
};

absl::Status StartAnew(AgentCluster& cluster, const Timeouts& timeouts) {
  for (int i = 0; i < cluster.size(); ++i) {
    std::error_code absent;
    std::filesystem::remove_all(cluster.DirectoryOf(i), absent);
    absl::Status started = cluster.Start(
        i, {"--heartbeat", absl::FormatDuration(timeouts.heartbeat),
            "--election-timeout", absl::FormatDuration(timeouts.election)});
    if (!started.ok()) return started;
  }
  return cluster.AwaitVoters(0, absl::Minutes(1));
}

absl::StatusOr<absl::Duration> FailAgents(const LoadProgram& load,
                                          AgentCluster& cluster,
                                          const Timeouts& timeouts,
                                          int signal) {
  if (absl::Status started = StartAnew(cluster, timeouts); !started.ok())
    return started;
  const auto agents = ChooseAgents(cluster, "all");
  if (!agents.ok()) return agents.status();
  absl::StatusOr<absl::Duration> time =
      MeasureFailover(load, "cachalot", cluster.EntryOf(agents->back()),
                      cluster.ProcessOf(agents->front()), signal);
  for (int i = 0; i < cluster.size(); ++i) cluster.Kill(i);
  return time;
}

absl::StatusOr<absl::Duration> FailEtcd(const LoadProgram& load,
                                        const std::string& folder,
                                        const Timeouts& timeouts, int signal) {
  absl::StatusOr<EtcdCluster> etcd = EtcdCluster::Start(folder, timeouts);
  if (!etcd.ok()) return etcd.status();
  const size_t follower = (etcd->leader + 1) % etcd->members.size();
  return MeasureFailover(load, "etcd", etcd->addresses[follower],
                         etcd->members[etcd->leader], signal);
}

absl::Status AddTurn(const LoadProgram& load, AgentCluster& cluster, int signal,
                     Failovers& failovers) {
  const auto ours = FailAgents(load, cluster, failovers.timeouts, signal);
  if (!ours.ok()) return ours.status();
  const auto etcd =
      FailEtcd(load, cluster.folder(), failovers.timeouts, signal);
  if (!etcd.ok()) return etcd.status();
  failovers.ours.push_back(absl::ToDoubleMilliseconds(*ours));
  failovers.etcd.push_back(absl::ToDoubleMilliseconds(*etcd));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<absl::Duration> MeasureFailover(const LoadProgram& load,
                                               const std::string& system,
                                               const std::string& follower,
                                               ChildProcess& leader,
                                               int signal) {
  const Contestant client = AsProgram(load, system + "-failover", follower, {});
  if (const auto connected = client({}); !connected.ok())
    return connected.status();
  leader.Signal(signal);
  const absl::StatusOr<TurnFigures> resumed = client({});
  if (!resumed.ok()) return resumed.status();
  return absl::Microseconds(resumed->p50_us);
}

absl::StatusOr<std::vector<ComparedFigure>> CompareFailoversWithEtcd(
    int turns) {
  const absl::StatusOr<std::string> peer = EtcdCluster::Describe();
  if (!peer.ok()) return peer.status();
  absl::StatusOr<AgentCluster> cluster = AgentCluster::Create(
      {.keeps_log = true, .security = AgentCluster::Security::kCertificates});
  if (!cluster.ok()) return cluster.status();
  const auto load = LoadProgram::InGo(*cluster, /*with_etcd=*/true);
  if (!load.ok()) return load.status();
  std::vector<ComparedFigure> figures;
  for (const auto& [signal, failure] :
       {std::pair(SIGKILL, "killed"), std::pair(SIGSTOP, "silent")}) {
    Failovers fast = {kOurDefaults};
    Failovers slow = {EtcdCluster::kDefaults};
    for (int turn = 0; turn < turns; ++turn) {
      for (Failovers* const each : {&fast, &slow}) {
        const absl::Status added = AddTurn(*load, *cluster, signal, *each);
        if (!added.ok()) return added;
      }
    }
    const std::string name = absl::StrCat("failover ms, ", failure, ", ");
    figures.push_back(Compare(name + "defaults", *peer, fast.ours, slow.etcd));
    for (const Failovers* const each : {&fast, &slow}) {
      figures.push_back(
          Compare(absl::StrCat(name, "both ",
                               absl::FormatDuration(each->timeouts.election)),
                  *peer, each->ours, each->etcd));
    }
  }
  return figures;
}

}  // namespace cachalot::tools
