#include "tools/dev/benchmark/peer_comparison.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "tools/dev/benchmark/contestants.h"
#include "tools/dev/benchmark/embedded_workload.h"
#include "tools/dev/benchmark/etcd_cluster.h"
#include "tools/dev/benchmark/load_program.h"
#include "tools/dev/benchmark/peer_version.h"
#include "tools/dev/benchmark/redlock.h"
#include "tools/dev/benchmark/zookeeper_cluster.h"

namespace cachalot::tools {
namespace {

constexpr Metric kPairRate = {"pairs/s", &TurnFigures::per_second};
constexpr Metric kHandOffRate = {"hand-offs/s", &TurnFigures::per_second};
constexpr Metric kMedianTime = {"p50 us", &TurnFigures::p50_us};

Contestant AtAgents(AgentCluster& cluster) {
  return InProcess(std::bind_front(&MeasurePairs, std::ref(cluster)),
                   PidsOf(cluster));
}

Contestant AtRedlock(const Redlock& redlock) {
  return InProcess(std::bind_front(&Redlock::MeasurePairs, &redlock),
                   PidsOf(redlock.servers()));
}

// An EmbeddedCluster cannot pause, so each turn starts and warms a new one.
absl::StatusOr<TurnFigures> RunEmbeddedTurn(const PairOptions& options) {
  absl::StatusOr<EmbeddedCluster> cluster = EmbeddedCluster::Start();
  if (!cluster.ok()) return cluster.status();
  const Contestant embedded =
      InProcess(std::bind_front(&EmbeddedCluster::MeasurePairs, &*cluster), {});
  const auto warmed = embedded({.duration = options.duration / 4});
  return warmed.ok() ? embedded(options) : warmed;
}

absl::StatusOr<std::vector<ComparedFigure>> RunContests(
    std::vector<Contest> contests, int turns, absl::Duration duration) {
  std::vector<ComparedFigure> all;
  for (Contest& contest : contests) {
    contest.options.duration = duration;
    const auto figures = RunContest(contest, turns);
    if (!figures.ok()) return figures.status();
    all.insert(all.end(), figures->begin(), figures->end());
  }
  return all;
}

}  // namespace

absl::StatusOr<std::vector<ComparedFigure>> CompareWithRedlock(
    AgentCluster& in_memory, AgentCluster& on_disks, int turns,
    absl::Duration duration) {
  const absl::StatusOr<std::string> server = DescribeRedis();
  if (!server.ok()) return server.status();
  const auto logging = Redlock::Start(Redlock::Log::kInMemory);
  if (!logging.ok()) return logging.status();
  const auto bare = Redlock::Start(Redlock::Log::kNone);
  if (!bare.ok()) return bare.status();
  const std::vector<Rival> redlock = {
      {"Redlock on " + *server + ", log in memory", AtRedlock(*logging)},
      {"Redlock on " + *server + ", no log", AtRedlock(*bare)}};
  const Contestant agents = AtAgents(in_memory);
  std::vector<Contest> contests = {
      {kPairRate, "256 clients", {.clients = 256}, agents, redlock},
      {kPairRate, "16 clients", {.clients = 16}, agents, redlock},
      {kMedianTime,
       "one client, leader's agent",
       {.via = "leader"},
       agents,
       redlock},
      {kMedianTime, "embedded in the leader", {}, RunEmbeddedTurn, redlock},
      {kHandOffRate,
       "16 clients, one key",
       {.wanted = Wanted::kOne, .clients = 16},
       agents,
       redlock},
      {kPairRate,
       "256 clients, with disks",
       {.clients = 256},
       AtAgents(on_disks),
       {{"Cachalot in memory", agents}}}};
  return RunContests(std::move(contests), turns, duration);
}

absl::StatusOr<std::vector<ComparedFigure>> CompareWithEtcd(
    AgentCluster& secured, int turns, absl::Duration duration) {
  const absl::StatusOr<std::string> peer = EtcdCluster::Describe();
  if (!peer.ok()) return peer.status();
  const auto load = LoadProgram::InGo(secured, /*with_etcd=*/true);
  if (!load.ok()) return load.status();
  const absl::StatusOr<EtcdCluster> etcd = EtcdCluster::Start(secured.folder());
  if (!etcd.ok()) return etcd.status();
  const auto leader = ChooseAgents(secured, "leader");
  if (!leader.ok()) return leader.status();
  const auto contest = [&](Metric headline, const char* name, int clients) {
    return Contest{
        headline,
        name,
        {.clients = clients},
        AsProgram(*load, "cachalot", secured.EntryOf(leader->front()),
                  PidsOf(secured)),
        {{*peer, AsProgram(*load, "etcd", absl::StrJoin(etcd->addresses, ","),
                           PidsOf(etcd->members))}}};
  };
  return RunContests({contest(kPairRate, "256 goroutines", 256),
                      contest(kMedianTime, "one goroutine", 1)},
                     turns, duration);
}

absl::StatusOr<std::vector<ComparedFigure>> CompareWithCurator(
    AgentCluster& on_disks, int turns, absl::Duration duration) {
  const absl::StatusOr<std::string> server = ZooKeeperCluster::Describe();
  if (!server.ok()) return server.status();
  const auto load = LoadProgram::InJava(on_disks.folder());
  if (!load.ok()) return load.status();
  const auto zookeeper = ZooKeeperCluster::Start(on_disks.folder());
  if (!zookeeper.ok()) return zookeeper.status();
  const auto leader = ChooseAgents(on_disks, "leader");
  if (!leader.ok()) return leader.status();
  const auto contest = [&](Metric headline, const char* name, int clients) {
    return Contest{
        headline,
        name,
        {.clients = clients},
        AsProgram(*load, "cachalot", on_disks.SocketOf(leader->front()),
                  PidsOf(on_disks)),
        {{"Curator on " + *server,
          AsProgram(*load, "curator", zookeeper->leader,
                    PidsOf(zookeeper->members))}}};
  };
  return RunContests({contest(kPairRate, "64 threads", 64),
                      contest(kMedianTime, "one thread", 1)},
                     turns, duration);
}

absl::StatusOr<std::vector<ComparedFigure>> CompareWithRedisPy(
    AgentCluster& single, int turns, absl::Duration duration) {
  const absl::StatusOr<std::string> server = DescribeRedis();
  if (!server.ok()) return server.status();
  const absl::StatusOr<std::string> client =
      AskVersion({LoadProgram::FindPython(), "-c",
                  "import redis; print(redis.__version__)"});
  if (!client.ok()) return client.status();
  const absl::StatusOr<std::vector<int>> ports = FreePorts(1);
  if (!ports.ok()) return ports.status();
  // As the agent is reached, since TCP would cost redis-py more.
  const std::string socket = single.folder() + "/redis.sock";
  const absl::StatusOr<ChildProcess> redis =
      StartRedis(ports->front(), {"--unixsocket", socket});
  if (!redis.ok()) return redis.status();
  const LoadProgram load = LoadProgram::InPython();
  const auto contest = [&](const char* name, int clients) {
    return Contest{
        kPairRate,
        name,
        {.clients = clients},
        AsProgram(load, "cachalot", single.SocketOf(0), PidsOf(single)),
        {{absl::StrCat("redis-py ", *client, " on ", *server),
          AsProgram(load, "redis", socket, {redis->pid()})}}};
  };
  return RunContests({contest("one thread", 1), contest("16 threads", 16)},
                     turns, duration);
}

absl::StatusOr<absl::Duration> MeasureRoundTrip(absl::Duration duration) {
  sockaddr_in address = {.sin_family = AF_INET,
                         .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const FileDescriptor listener(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const FileDescriptor near(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (listener.get() < 0 || near.get() < 0 ||
      bind(listener.get(), name, size) != 0 || listen(listener.get(), 1) != 0 ||
      getsockname(listener.get(), name, &size) != 0 ||
      connect(near.get(), name, size) != 0) {
    return SystemError("loopback", errno);
  }
  const FileDescriptor far(
      accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (!far.is_open()) return SystemError("accept", errno);
  for (const int fd : {near.get(), far.get()})
    SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  const std::jthread echo([&far] {
    char byte = 0;
    while (recv(far.get(), &byte, 1, 0) == 1 &&
           send(far.get(), &byte, 1, MSG_NOSIGNAL) == 1) {
    }
  });
  Histogram times;
  char byte = 0;
  for (const WaitDeadline end = WaitDeadline::After(duration);
       !end.has_passed();) {
    const auto begin = std::chrono::steady_clock::now();
    if (send(near.get(), &byte, 1, MSG_NOSIGNAL) != 1 ||
        recv(near.get(), &byte, 1, 0) != 1)
      break;
    times.Record(absl::FromChrono(std::chrono::steady_clock::now() - begin));
  }
  shutdown(near.get(), SHUT_WR);
  return times.Quantile(0.5);
}

}  // namespace cachalot::tools
