#include "tools/benchmark/peer_comparison.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"
#include "tools/benchmark/embedded_workload.h"
#include "tools/benchmark/etcd_cluster.h"
#include "tools/benchmark/load_program.h"
#include "tools/benchmark/redlock.h"
#include "tools/benchmark/zookeeper_cluster.h"

namespace cachalot::tools {
namespace {

// Returns the figure of one turn.
using Contestant = std::function<absl::StatusOr<double>(const PairOptions&)>;

struct Rival {
  const char* name;
  Contestant measure;
};

struct Contest {
  const char* name;
  PairOptions options;
  Contestant ours;
  std::vector<Rival> peers;
};

// The latency of a single client; else the pairs or hand-offs in a second.
Contestant InProcess(
    std::function<absl::StatusOr<PairFigures>(const PairOptions&)> measure) {
  return [measure = std::move(measure)](
             const PairOptions& options) -> absl::StatusOr<double> {
    const absl::StatusOr<PairFigures> figures = measure(options);
    if (!figures.ok()) return figures.status();
    if (options.clients == 1)
      return absl::ToDoubleMicroseconds(figures->latencies.Quantile(0.5));
    const Histogram& counted =
        options.wanted == Wanted::kOne ? figures->waits : figures->latencies;
    return static_cast<double>(counted.count()) /
           absl::ToDoubleSeconds(options.duration);
  };
}

Contestant AsProgram(const LoadProgram& load, const std::string& system,
                     const std::string& addresses, const std::string& figure) {
  return [=](const PairOptions& options) -> absl::StatusOr<double> {
    absl::StatusOr<ChildProcess> program =
        load.Start({system, addresses, absl::StrCat(options.clients),
                    absl::StrCat(absl::ToDoubleSeconds(options.duration))});
    if (!program.ok()) return program.status();
    const auto figures = LoadProgram::ReadFigures(
        *program, 2 * options.duration + absl::Minutes(1));
    if (!figures.ok()) return figures.status();
    program->Finish(absl::Now() + absl::Minutes(1));
    return figures->value(figure, 0.0);
  };
}

// Adds one figure for each peer.
absl::Status RunContest(const Contest& contest, int turns,
                        std::vector<ComparedFigure>& figures) {
  std::vector<double> ours;
  std::vector<std::vector<double>> theirs(contest.peers.size());
  for (int turn = 0; turn < turns; ++turn) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    for (size_t i = 0; i < theirs.size(); ++i) {
      const auto score = contest.peers[i].measure(contest.options);
      if (!score.ok()) return score.status();
      theirs[i].push_back(*score);
      // Between the peers, because the speed of a machine changes.
      if (i > 0) continue;
      const absl::StatusOr<double> our = contest.ours(contest.options);
      if (!our.ok()) return our.status();
      ours.push_back(*our);
    }
  }
  for (size_t i = 0; i < theirs.size(); ++i) {
    std::vector<double> ratios(ours.size());
    for (size_t turn = 0; turn < ours.size(); ++turn) {
      ratios[turn] = ours[turn] / std::max(1.0, theirs[i][turn]);
    }
    figures.push_back({contest.name, contest.peers[i].name, Estimate::Of(ours),
                       Estimate::Of(theirs[i]), Estimate::Of(ratios)});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ComparedFigure>> RunContests(
    std::vector<Contest> contests, int turns, absl::Duration duration) {
  std::vector<ComparedFigure> figures;
  for (Contest& contest : contests) {
    contest.options.duration = duration;
    contest.options.warm_up = duration / 4;
    const absl::Status status = RunContest(contest, turns, figures);
    if (!status.ok()) return status;
  }
  return figures;
}

}  // namespace

absl::StatusOr<std::vector<ComparedFigure>> CompareWithRedlock(
    AgentCluster& in_memory, AgentCluster& on_disks, int turns,
    absl::Duration duration) {
  const auto logging = Redlock::Start(Redlock::Log::kInMemory);
  if (!logging.ok()) return logging.status();
  const auto bare = Redlock::Start(Redlock::Log::kNone);
  if (!bare.ok()) return bare.status();
  const std::vector<Rival> redlock = {
      {"Redlock, log in memory",
       InProcess(std::bind_front(&Redlock::MeasurePairs, &*logging))},
      {"Redlock, no log",
       InProcess(std::bind_front(&Redlock::MeasurePairs, &*bare))}};
  const Contestant agents = InProcess([&](const PairOptions& options) {
    return MeasurePairs(in_memory, options);
  });
  const Contestant durable = InProcess([&](const PairOptions& options) {
    return MeasurePairs(on_disks, options);
  });
  const Contestant embedded =
      InProcess([](const PairOptions& options) -> absl::StatusOr<PairFigures> {
        absl::StatusOr<EmbeddedCluster> cluster = EmbeddedCluster::Start();
        if (!cluster.ok()) return cluster.status();
        return cluster->MeasurePairs(options);
      });
  std::vector<Contest> contests = {
      {"pairs/s, 256 clients", {.clients = 256}, agents, redlock},
      {"pairs/s, 16 clients", {.clients = 16}, agents, redlock},
      {"p50 us, one client, leader's agent",
       {.via = "leader"},
       agents,
       redlock},
      {"p50 us, embedded in the leader", {}, embedded, redlock},
      {"hand-offs/s, 16 clients, one key",
       {.wanted = Wanted::kOne, .clients = 16},
       agents,
       redlock},
      {"pairs/s, 256 clients, with disks",
       {.clients = 256},
       durable,
       {{"Cachalot in memory", agents}}}};
  return RunContests(std::move(contests), turns, duration);
}

absl::StatusOr<std::vector<ComparedFigure>> CompareWithEtcd(
    AgentCluster& secured, int turns, absl::Duration duration) {
  const auto load = LoadProgram::InGo(secured, /*with_etcd=*/true);
  if (!load.ok()) return load.status();
  const absl::StatusOr<EtcdCluster> etcd = EtcdCluster::Start(secured.folder());
  if (!etcd.ok()) return etcd.status();
  const auto leader = ChooseAgents(secured, "leader");
  if (!leader.ok()) return leader.status();
  const auto contest = [&](const char* name, int clients, const char* figure) {
    return Contest{
        name,
        {.clients = clients},
        AsProgram(*load, "cachalot", secured.EntryOf(leader->front()), figure),
        {{"etcd", AsProgram(*load, "etcd", absl::StrJoin(etcd->addresses, ","),
                            figure)}}};
  };
  return RunContests({contest("pairs/s, 256 goroutines", 256, "pairs_per_s"),
                      contest("p50 us, one goroutine", 1, "p50_us")},
                     turns, duration);
}

absl::StatusOr<std::vector<ComparedFigure>> CompareWithCurator(
    AgentCluster& on_disks, int turns, absl::Duration duration) {
  const auto load = LoadProgram::InJava(on_disks.folder());
  if (!load.ok()) return load.status();
  const auto zookeeper = ZooKeeperCluster::Start(on_disks.folder());
  if (!zookeeper.ok()) return zookeeper.status();
  const auto leader = ChooseAgents(on_disks, "leader");
  if (!leader.ok()) return leader.status();
  const auto contest = [&](const char* name, int clients, const char* figure) {
    return Contest{
        name,
        {.clients = clients},
        AsProgram(*load, "cachalot", on_disks.SocketOf(leader->front()),
                  figure),
        {{"Curator", AsProgram(*load, "curator", zookeeper->leader, figure)}}};
  };
  return RunContests({contest("pairs/s, 64 threads", 64, "pairs_per_s"),
                      contest("p50 us, one thread", 1, "p50_us")},
                     turns, duration);
}

absl::StatusOr<std::vector<ComparedFigure>> CompareWithRedisPy(
    AgentCluster& single, int turns, absl::Duration duration) {
  const absl::StatusOr<std::vector<int>> ports = FreePorts(1);
  if (!ports.ok()) return ports.status();
  const absl::StatusOr<ChildProcess> redis = StartRedis(ports->front(), {});
  if (!redis.ok()) return redis.status();
  const LoadProgram load = LoadProgram::InPython();
  const Contestant ours =
      AsProgram(load, "cachalot", single.SocketOf(0), "pairs_per_s");
  const Rival rival = {
      "redis-py",
      AsProgram(load, "redis", absl::StrCat("127.0.0.1:", ports->front()),
                "pairs_per_s")};
  return RunContests({{"pairs/s, one thread", {.clients = 1}, ours, {rival}},
                      {"pairs/s, 16 threads", {.clients = 16}, ours, {rival}}},
                     turns, duration);
}

absl::StatusOr<absl::Duration> MeasureRoundTrip(absl::Duration duration) {
  sockaddr_in address = {.sin_family = AF_INET,
                         .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const FileDescriptor listener(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const FileDescriptor near(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (bind(listener.get(), name, size) != 0 || listen(listener.get(), 1) != 0 ||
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
