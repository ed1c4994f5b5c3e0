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

struct Contest {
  const char* name;
  PairOptions options;
  Contestant ours;
  Contestant peer;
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

}  // namespace

absl::StatusOr<std::vector<ComparedFigure>> CompareWithRedlock(
    AgentCluster& in_memory, AgentCluster& on_disks, int turns,
    absl::Duration duration) {
  const absl::StatusOr<Redlock> servers = Redlock::Start();
  if (!servers.ok()) return servers.status();
  const Contestant redlock = [&](const PairOptions& options) {
    return servers->MeasurePairs(options);
  };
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
      {"pairs/s, 256 clients, disks to memory",
       {.clients = 256},
       durable,
       agents}};
  std::vector<ComparedFigure> figures;
  for (Contest& contest : contests) {
    contest.options.duration = duration;
    contest.options.warm_up = duration / 4;
    std::vector<double> ours;
    std::vector<double> peers;
    std::vector<double> ratios;
    for (int turn = 0; turn < turns; ++turn) {
      if (Interrupted()) return absl::CancelledError("interrupted");
      const absl::StatusOr<double> our = Score(contest.ours, contest.options);
      if (!our.ok()) return our.status();
      const absl::StatusOr<double> peer = Score(contest.peer, contest.options);
      if (!peer.ok()) return peer.status();
      ours.push_back(*our);
      peers.push_back(*peer);
      ratios.push_back(*our / std::max(1.0, *peer));
    }
    figures.push_back({contest.name, Estimate::Of(ours), Estimate::Of(peers),
                       Estimate::Of(ratios)});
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
