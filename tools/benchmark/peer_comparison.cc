#include "tools/benchmark/peer_comparison.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>

#include "absl/status/status.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"
#include "tools/benchmark/embedded_workload.h"
#include "tools/benchmark/redlock.h"

namespace cachalot::tools {
namespace {

using Contestant =
    std::function<absl::StatusOr<PairFigures>(const PairOptions&)>;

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
absl::StatusOr<double> Score(const Contestant& contestant,
                             const PairOptions& options) {
  const absl::StatusOr<PairFigures> figures = contestant(options);
  if (!figures.ok()) return figures.status();
  if (options.clients == 1)
    return absl::ToDoubleMicroseconds(figures->latencies.Quantile(0.5));
  const Histogram& counted =
      options.wanted == Wanted::kOne ? figures->waits : figures->latencies;
  return static_cast<double>(counted.count()) /
         absl::ToDoubleSeconds(options.duration);
}

// Adds one figure for each peer.
absl::Status RunContest(const Contest& contest, int turns,
                        std::vector<ComparedFigure>& figures) {
  std::vector<double> ours;
  std::vector<std::vector<double>> theirs(contest.peers.size());
  for (int turn = 0; turn < turns; ++turn) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    for (size_t i = 0; i < theirs.size(); ++i) {
      const auto score = Score(contest.peers[i].measure, contest.options);
      if (!score.ok()) return score.status();
      theirs[i].push_back(*score);
      // Between the peers, because the speed of a machine changes.
      if (i > 0) continue;
      const absl::StatusOr<double> our = Score(contest.ours, contest.options);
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
       std::bind_front(&Redlock::MeasurePairs, &*logging)},
      {"Redlock, no log", std::bind_front(&Redlock::MeasurePairs, &*bare)}};
  const Contestant agents = [&](const PairOptions& options) {
    return MeasurePairs(in_memory, options);
  };
  const Contestant durable = [&](const PairOptions& options) {
    return MeasurePairs(on_disks, options);
  };
  const Contestant embedded =
      [](const PairOptions& options) -> absl::StatusOr<PairFigures> {
    absl::StatusOr<EmbeddedCluster> cluster = EmbeddedCluster::Start();
    if (!cluster.ok()) return cluster.status();
    return cluster->MeasurePairs(options);
  };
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
  std::vector<ComparedFigure> figures;
  for (Contest& contest : contests) {
    contest.options.duration = duration;
    contest.options.warm_up = duration / 4;
    const absl::Status status = RunContest(contest, turns, figures);
    if (!status.ok()) return status;
  }
  return figures;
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
