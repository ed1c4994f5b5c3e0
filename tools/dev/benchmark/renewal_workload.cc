#include "tools/dev/benchmark/renewal_workload.h"

#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "io/api/coordinator.h"
#include "tools/dev/benchmark/load_program.h"
#include "tools/dev/benchmark/pair_workload.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration kLease = absl::Seconds(30);
constexpr absl::Duration kSettling = absl::Seconds(22);
constexpr int kLoadClients = 16384;

absl::Duration HoldingTime(const RenewalOptions& options) {
  return kSettling + options.duration +
         (options.kills_leader ? kLease + absl::Seconds(5) : absl::Seconds(1));
}

double BytesWrittenBy(pid_t process) {
  std::ifstream file(absl::StrCat("/proc/", process, "/io"));
  double bytes = 0;
  for (std::string label; file >> label >> bytes && label != "wchar:";) {
  }
  return bytes;
}

// Clients that take their locks, and keep them renewed.
class LockHolders {
 public:
  virtual ~LockHolders() = default;
  // Returns when all locks are held.
  virtual absl::Status Take(const std::vector<std::string>& agents) = 0;
  // Returns how many were lost, once HoldingTime() has passed since Take().
  virtual absl::StatusOr<int64_t> AwaitEnd() = 0;
};

class GoHolders : public LockHolders {
 public:
  GoHolders(LoadProgram load, const RenewalOptions& options)
      : load_(std::move(load)), options_(options) {}

  absl::Status Take(const std::vector<std::string>& agents) override {
    program_ = load_.Start(
        {"hold", absl::StrJoin(agents, ","), absl::StrCat(options_.clients),
         absl::StrCat(absl::ToDoubleSeconds(HoldingTime(options_))),
         absl::StrCat(options_.locks)});
    if (!program_.ok()) return program_.status();
    return LoadProgram::ReadFigures(*program_, absl::Minutes(10)).status();
  }

  absl::StatusOr<int64_t> AwaitEnd() override {
    const auto held = LoadProgram::ReadFigures(
        *program_, HoldingTime(options_) + absl::Minutes(1));
    if (!held.ok()) return held.status();
    return held->value("lost", int64_t{options_.locks});
  }

 private:
  const LoadProgram load_;
  const RenewalOptions options_;
  absl::StatusOr<ChildProcess> program_;
};

class CppHolders : public LockHolders {
 public:
  explicit CppHolders(const RenewalOptions& options)
      : options_(options), clients_(static_cast<size_t>(options.clients)) {}

  absl::Status Take(const std::vector<std::string>& agents) override {
    std::vector<std::thread> threads;
    threads.reserve(clients_.size());
    for (size_t i = 0; i < clients_.size(); ++i) {
      threads.emplace_back([this, &agents, i] {
        std::vector<std::string> own = agents;
        absl::c_rotate(own, own.begin() + static_cast<int>(i % own.size()));
        clients_[i].status = TakeShare(i, absl::StrJoin(own, ","));
      });
    }
    absl::Status status;
    for (size_t i = 0; i < clients_.size(); ++i) {
      threads[i].join();
      status.Update(clients_[i].status);
    }
    end_ = absl::Now() + HoldingTime(options_);
    return status;
  }

  absl::StatusOr<int64_t> AwaitEnd() override {
    absl::SleepFor(end_ - absl::Now());
    int64_t lost = 0;
    for (const Holder& client : clients_) {
      lost += absl::c_count_if(client.locks, [](const HeldLock& lock) {
        return lock.state() == Belief::kLost;
      });
    }
    return lost;
  }

 private:
  struct Holder {
    // Before the coordinator, whose end releases them all at once.
    std::vector<HeldLock> locks;
    std::unique_ptr<Coordinator> coordinator;
    absl::Status status;
  };

  absl::Status TakeShare(size_t number, const std::string& agent) {
    Holder& client = clients_[number];
    auto coordinator = Coordinator::Create({.agent = agent});
    if (!coordinator.ok()) return coordinator.status();
    client.coordinator = *std::move(coordinator);
    for (size_t i = number; i < static_cast<size_t>(options_.locks);
         i += clients_.size()) {
      absl::StatusOr<HeldLock> lock =
          client.coordinator->Lock(absl::StrCat("held/", i), kLease,
                                   {.wait = absl::Minutes(1), .renew = true});
      if (!lock.ok()) return lock.status();
      client.locks.push_back(*std::move(lock));
    }
    return absl::OkStatus();
  }

  const RenewalOptions options_;
  std::vector<Holder> clients_;
  absl::Time end_;
};

absl::StatusOr<std::unique_ptr<LockHolders>> MakeHolders(
    AgentCluster& cluster, const RenewalOptions& options) {
  if (!options.in_go) return std::make_unique<CppHolders>(options);
  absl::StatusOr<LoadProgram> load =
      LoadProgram::InGo(cluster, /*with_etcd=*/false);
  if (!load.ok()) return load.status();
  return std::make_unique<GoHolders>(*std::move(load), options);
}

// Takes the duration, and returns the pairs a second that were completed.
absl::StatusOr<double> ApplyLoad(AgentCluster& cluster,
                                 const RenewalOptions& options) {
  if (options.rate == 0) {
    absl::SleepFor(options.duration);
    return 0;
  }
  const absl::StatusOr<PairFigures> pairs =
      MeasurePairs(cluster, {.clients = kLoadClients,
                             .duration = options.duration,
                             .rate = options.rate,
                             .warm_up = absl::ZeroDuration()});
  if (!pairs.ok()) return pairs.status();
  return static_cast<double>(pairs->latencies.count()) /
         absl::ToDoubleSeconds(options.duration);
}

}  // namespace

absl::StatusOr<RenewalFigures> MeasureRenewals(AgentCluster& cluster,
                                               const RenewalOptions& options) {
  const auto holders = MakeHolders(cluster, options);
  if (!holders.ok()) return holders.status();
  const absl::StatusOr<std::vector<int>> agents = ChooseAgents(cluster, "all");
  if (!agents.ok()) return agents.status();
  std::vector<std::string> addresses;
  for (const int agent : *agents) {
    addresses.push_back(options.in_go ? cluster.EntryOf(agent)
                                      : cluster.SocketOf(agent));
  }
  const int64_t first_term = FindHighest(cluster, "term");
  const absl::Time began = absl::Now();
  const absl::Status taken = (*holders)->Take(addresses);
  if (!taken.ok()) return taken;
  const absl::Duration taking = absl::Now() - began;

  absl::SleepFor(kSettling);
  const pid_t leader = cluster.ProcessOf(agents->front()).pid();
  const absl::Duration leader_before = CpuTimeOf(leader);
  const absl::Duration all_before = CpuTimeOfAll(cluster);
  const double bytes_before = BytesWrittenBy(leader);
  const absl::StatusOr<double> pairs = ApplyLoad(cluster, options);
  if (!pairs.ok()) return pairs.status();
  RenewalFigures figures = {
      .taking = taking,
      .leader_cores = absl::FDivDuration(CpuTimeOf(leader) - leader_before,
                                         options.duration),
      .agents_cores = absl::FDivDuration(CpuTimeOfAll(cluster) - all_before,
                                         options.duration),
      .leader_bytes_per_second = (BytesWrittenBy(leader) - bytes_before) /
                                 absl::ToDoubleSeconds(options.duration),
      .elections = FindHighest(cluster, "term") - first_term,
      .pairs_per_second = *pairs};
  if (options.kills_leader) cluster.Kill(agents->front());
  const absl::StatusOr<int64_t> lost = (*holders)->AwaitEnd();
  if (!lost.ok()) return lost.status();
  figures.lost = *lost;
  return figures;
}

}  // namespace cachalot::tools
