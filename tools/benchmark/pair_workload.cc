#include "tools/benchmark/pair_workload.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/types/demand.h"
#include "engine/types/request.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "nlohmann/json.hpp"

namespace cachalot::tools {
namespace {

using Clock = std::chrono::steady_clock;

constexpr absl::Duration Ttl() { return absl::Minutes(1); }
constexpr absl::Duration ReplyTimeout() { return absl::Seconds(10); }

Clock::duration ToClock(absl::Duration duration) {
  return absl::ToChronoNanoseconds(duration);
}

// When pairs begin.
struct Schedule {
  Clock::time_point first;
  Clock::time_point counted_from;
  Clock::time_point end;     // no pair begins later
  Clock::duration interval;  // of one client; 0: when the last one is done
};

// --- One connection ----------------------------------------------------------

// Clients that share one connection to one agent. Each has one request in
// flight; what the connection has read at once is answered at once, in one
// write.
class Load {
 public:
  Load(std::unique_ptr<LocalClient> connection, const Schedule& schedule)
      : connection_(std::move(connection)), schedule_(schedule) {}

  // Its first pair is due `delay` after those of the others.
  void Add(std::string key, const Demand& demand, Clock::duration delay) {
    due_.insert({schedule_.first + delay, clients_.size()});
    clients_.push_back({.key = std::move(key), .demand = demand});
  }

  // Blocks until all is over and all locks are released.
  absl::Status Run();

  void AddTo(PairFigures& figures) const {
    figures.latencies.Merge(latencies_);
    figures.waits.Merge(waits_);
    for (const Client& client : clients_) figures.pairs.push_back(client.pairs);
  }

 private:
  struct Client {
    std::string key;
    Demand demand;
    Clock::time_point begun;  // or when it was due
    bool holds = false;
    uint64_t pairs = 0;  // that count
  };

  void BeginDue();
  void Begin(size_t client, Clock::time_point due);
  void Send(size_t client, const LocalRequest& request) {
    in_flight_[connection_->Send(request)] = client;
  }
  absl::Status Take(const LocalReply& reply);

  std::unique_ptr<LocalClient> connection_;
  const Schedule schedule_;
  std::vector<Client> clients_;
  std::set<std::pair<Clock::time_point, size_t>> due_;  // clients that wait
  absl::flat_hash_map<uint64_t, size_t> in_flight_;     // request -> client
  Histogram latencies_;
  Histogram waits_;
};

absl::Status Load::Run() {
  Clock::time_point heard = Clock::now();
  for (;;) {
    BeginDue();
    if (in_flight_.empty() && due_.empty()) return absl::OkStatus();
    if (absl::Status status = connection_->Flush(); !status.ok()) {
      return status;
    }
    const Clock::time_point now = Clock::now();
    if (in_flight_.empty()) heard = now;
    const Clock::time_point silent = heard + ToClock(ReplyTimeout());
    const Clock::time_point until =
        due_.empty() ? silent : std::min(silent, due_.begin()->first);
    absl::Status status;
    const auto take = [&](const LocalReply& reply) {
      status.Update(Take(reply));
    };
    // Flush() reads while the agent takes no more.
    if (const std::optional<LocalReply> reply = connection_->TakeReply()) {
      take(*reply);
      if (!status.ok()) return status;
      continue;
    }
    pollfd watched = {.fd = connection_->fd(), .events = POLLIN};
    const timespec timeout = absl::ToTimespec(
        std::max(absl::ZeroDuration(), absl::FromChrono(until - now)));
    if (ppoll(&watched, 1, &timeout, nullptr) == 0) {
      if (until < silent) continue;
      return absl::DeadlineExceededError("the agent did not reply in time");
    }
    heard = Clock::now();
    const absl::Status read = connection_->ReadSome(take);
    status.Update(read);
    if (!status.ok()) return status;
  }
}

void Load::BeginDue() {
  const Clock::time_point now = Clock::now();
  while (!due_.empty() && due_.begin()->first <= now) {
    const auto [due, client] = *due_.begin();
    due_.erase(due_.begin());
    Begin(client, due);
  }
}

void Load::Begin(size_t client, Clock::time_point due) {
  // More than the agents can do is not waited for.
  if (std::max(due, Clock::now()) >= schedule_.end) return;
  clients_[client].begun = due;
  Send(client, {.operation = LocalOperation::kAcquire,
                .lock = {.key = clients_[client].key,
                         .ttl = Ttl(),
                         .wait = ReplyTimeout(),
                         .demand = clients_[client].demand}});
}

absl::Status Load::Take(const LocalReply& reply) {
  const auto found = in_flight_.find(reply.id);
  if (found == in_flight_.end()) {
    return absl::InternalError("a reply to nothing");
  }
  const size_t client = found->second;
  in_flight_.erase(found);
  if (reply.answer.outcome != Outcome::kOk) {
    return absl::UnavailableError(
        absl::StrCat("the agent answered: ", OutcomeName(reply.answer.outcome),
                     " ", reply.answer.text));
  }
  Client& it = clients_[client];
  it.holds = !it.holds;
  const Clock::time_point now = Clock::now();
  const bool counts = it.begun >= schedule_.counted_from;
  if (it.holds) {
    if (counts) waits_.Record(absl::FromChrono(now - it.begun));
    Send(client, {.operation = LocalOperation::kRelease,
                  .lock = {.key = it.key},
                  .token = reply.answer.token});
    return absl::OkStatus();
  }
  if (counts) {
    latencies_.Record(absl::FromChrono(now - it.begun));
    ++it.pairs;
  }
  if (schedule_.interval == Clock::duration::zero()) {
    Begin(client, now);
  } else {
    due_.insert({it.begun + schedule_.interval, client});
  }
  return absl::OkStatus();
}

// --- The agents --------------------------------------------------------------

// proc(5): the 14th and 15th field of stat; its second may have spaces in it.
absl::Duration CpuTimeOf(pid_t process) {
  std::ifstream file(absl::StrCat("/proc/", process, "/stat"));
  std::string word;
  while (file >> word && word.back() != ')') {
  }
  for (int field = 3; field < 14; ++field) file >> word;
  double user = 0;
  double kernel = 0;
  file >> user >> kernel;
  return absl::Seconds((user + kernel) /
                       static_cast<double>(sysconf(_SC_CLK_TCK)));
}

Demand DemandOf(Wanted wanted, int client) {
  const bool reads = wanted == Wanted::kShared ||
                     (wanted == Wanted::kMixed && client % 10 != 0);
  return {.mode = reads ? LockMode::kShared : LockMode::kExclusive};
}

}  // namespace

double ReadKibOf(pid_t process, const std::string& label) {
  std::ifstream file(absl::StrCat("/proc/", process, "/status"));
  std::string word;
  while (file >> word && word != label) {
  }
  double kib = 0;
  file >> kib;
  return kib;
}

absl::Duration CpuTimeOfAll(AgentCluster& cluster) {
  absl::Duration sum;
  for (int i = 0; i < cluster.size(); ++i) {
    sum += CpuTimeOf(cluster.ProcessOf(i).pid());
  }
  return sum;
}

absl::StatusOr<std::vector<int>> ChooseAgents(const AgentCluster& cluster,
                                              const std::string& via) {
  const AgentCluster::Reply members = cluster.Ask(0, {"members"});
  std::vector<int> agents;
  for (const nlohmann::json& member : members.body["members"]) {
    const bool leads = member.value("role", "") == "leader";
    for (int i = 0; i < cluster.size(); ++i) {
      if (member.value("name", "") != AgentCluster::NameOf(i)) continue;
      if (via == "leader" && !leads) continue;
      if (via == "follower" && leads) continue;
      agents.insert(leads ? agents.begin() : agents.end(), i);
    }
  }
  if (agents.empty()) return absl::InternalError(members.text);
  return agents;
}

absl::StatusOr<PairFigures> MeasurePairs(AgentCluster& cluster,
                                         const PairOptions& options) {
  const absl::StatusOr<std::vector<int>> agents =
      ChooseAgents(cluster, options.via);
  if (!agents.ok()) return agents.status();
  Schedule schedule = {.first = Clock::now(), .interval = {}};
  schedule.counted_from = schedule.first + ToClock(options.warm_up);
  schedule.end = schedule.counted_from + ToClock(options.duration);
  if (options.rate > 0) {
    schedule.interval = ToClock(absl::Seconds(options.clients / options.rate));
  }
  std::vector<Load> loads;
  for (size_t i = 0; i < agents->size(); ++i) {
    absl::StatusOr<std::unique_ptr<LocalClient>> connection =
        LocalClient::Connect(cluster.SocketOf((*agents)[i]));
    if (!connection.ok()) return connection.status();
    loads.emplace_back(*std::move(connection), schedule);
  }
  for (int i = 0; i < options.clients; ++i) {
    const int key = options.wanted == Wanted::kOwn ? i : 0;
    loads[static_cast<size_t>(i) % loads.size()].Add(
        absl::StrCat("bench-", key), DemandOf(options.wanted, i),
        schedule.interval / options.clients * i);
  }

  const absl::Duration cpu_before = CpuTimeOfAll(cluster);
  std::vector<absl::Status> statuses(loads.size());
  std::vector<std::thread> threads;
  for (size_t i = 0; i < loads.size(); ++i) {
    threads.emplace_back([&, i] { statuses[i] = loads[i].Run(); });
  }
  for (std::thread& thread : threads) thread.join();

  PairFigures figures;
  const absl::Duration taken = absl::FromChrono(Clock::now() - schedule.first);
  figures.cores = absl::FDivDuration(CpuTimeOfAll(cluster) - cpu_before, taken);
  for (int i = 0; i < cluster.size(); ++i) {
    figures.largest_mib =
        std::max(figures.largest_mib,
                 ReadKibOf(cluster.ProcessOf(i).pid(), "VmHWM:") / 1024);
  }
  for (size_t i = 0; i < loads.size(); ++i) {
    if (!statuses[i].ok()) return statuses[i];
    loads[i].AddTo(figures);
  }
  return figures;
}

}  // namespace cachalot::tools
