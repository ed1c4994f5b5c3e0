#include "tools/dev/benchmark/embedded_workload.h"

#include <poll.h>

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "io/os/wait_deadline.h"

namespace cachalot::tools {

absl::StatusOr<EmbeddedCluster> EmbeddedCluster::Start() {
  constexpr char kAnyPort[] = "127.0.0.1:0";
  EmbeddedCluster cluster;
  auto leader =
      EmbeddedCoordinator::Create({.bind = kAnyPort,
                                   .seeds = {kAnyPort},
                                   .bootstrap = true,
                                   .birth_delay = absl::ZeroDuration()});
  if (!leader.ok()) return leader.status();
  cluster.leader_ = *std::move(leader);
  for (int i = 0; i < 2; ++i) {
    auto follower = Coordinator::Create(
        {.bind = kAnyPort, .seeds = {cluster.leader_->address().ToString()}});
    if (!follower.ok()) return follower.status();
    cluster.followers_.push_back(*std::move(follower));
  }
  const WaitDeadline deadline = WaitDeadline::After(absl::Seconds(30));
  while (cluster.leader_->GetStatus().value_or(AgentStatus()).survival.deaths ==
         0) {
    if (deadline.has_passed())
      return absl::DeadlineExceededError(
          "the three members did not become voters");
    cluster.TakeTurn();
  }
  return cluster;
}

void EmbeddedCluster::TakeTurn() {
  pollfd watched = {.fd = leader_->fd(), .events = POLLIN, .revents = 0};
  if (poll(&watched, 1, /*timeout=*/100) > 0) leader_->Process();
}

absl::StatusOr<PairFigures> EmbeddedCluster::MeasurePairs(
    const PairOptions& options) {
  using Steady = std::chrono::steady_clock;
  const Steady::time_point counted_from =
      Steady::now() + absl::ToChronoNanoseconds(options.warm_up);
  const Steady::time_point end =
      counted_from + absl::ToChronoNanoseconds(options.duration);
  PairFigures figures;
  figures.pairs.resize(static_cast<size_t>(options.clients));
  size_t running = figures.pairs.size();
  absl::Status failure;
  const auto stop = [&](const absl::Status& status) {
    failure.Update(status);
    --running;
  };
  const std::function<void(size_t)> begin = [&](size_t client) {
    const Steady::time_point begun = Steady::now();
    if (begun >= end) return stop(absl::OkStatus());
    const std::string key =
        absl::StrCat("bench-", options.wanted == Wanted::kOwn ? client : 0);
    leader_->LockAsync(
        key, absl::Minutes(1), {.wait = absl::Seconds(10)},
        [&, client, begun](absl::StatusOr<HeldLock> lock) {
          if (!lock.ok()) return stop(lock.status());
          if (begun >= counted_from)
            figures.waits.Record(absl::FromChrono(Steady::now() - begun));
          lock->ReleaseAsync([&, client, begun](const absl::Status& released) {
            if (!released.ok()) return stop(released);
            if (begun >= counted_from) {
              figures.latencies.Record(absl::FromChrono(Steady::now() - begun));
              ++figures.pairs[client];
            }
            begin(client);
          });
        });
  };
  for (size_t client = 0; client < figures.pairs.size(); ++client)
    begin(client);
  // Each call is answered by its deadline.
  while (running > 0) TakeTurn();
  if (!failure.ok()) return failure;
  return figures;
}

}  // namespace cachalot::tools
