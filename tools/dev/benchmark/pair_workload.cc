#include "tools/dev/benchmark/pair_workload.h"

#include <poll.h>
#include <sys/socket.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/types/demand.h"
#include "engine/types/request.h"
#include "flatbuffers/flatbuffers.h"
#include "io/local/client.h"
#include "io/local/local_generated.h"
#include "io/local/protocol.h"
#include "io/os/frame_reader.h"
#include "io/os/frame_writer.h"
#include "nlohmann/json.hpp"

namespace cachalot::tools {
namespace {

using Clock = std::chrono::steady_clock;

constexpr absl::Duration Ttl() { return absl::Minutes(1); }
constexpr absl::Duration ReplyTimeout() { return absl::Seconds(10); }

Clock::duration ToClock(absl::Duration duration) {
  return absl::ToChronoNanoseconds(duration);
}

absl::Status AgentGone() {
  return absl::UnavailableError("the agent closed the connection");
}

// When pairs begin.
struct Schedule {
  Clock::time_point first;
  Clock::time_point counted_from;
  Clock::time_point end;     // no pair begins later
  Clock::duration interval;  // of one client; 0: when the last one is done
};

// --- The clients -------------------------------------------------------------

// An encoded request, whose numbers can be overwritten unless they were zero.
local::wire::Request& Mutable(std::string& request) {
  return *static_cast<local::wire::Request*>(
      local::wire::GetMutableMessage(request.data())->mutable_body());
}

// All clients. Like those of Redlock they run on one thread, encode their
// requests once, and read replies in place, so that the servers are measured.
// Those of one agent share a
// connection, and each has one request in flight. What a connection has read at
// once is answered at once, in one write.
class Load {
 public:
  explicit Load(const Schedule& schedule) : schedule_(schedule) {}

  void Connect(std::unique_ptr<LocalClient> connection) {
    watched_.push_back({.fd = connection->fd(), .events = POLLIN});
    agents_.push_back({.connection = std::move(connection)});
  }
  // Its first pair is due `delay` after those of the others.
  void Add(const std::string& key, const Demand& demand,
           Clock::duration delay) {
    due_.insert({schedule_.first + delay, clients_.size()});
    const LocalRequest acquire = {.id = 1,
                                  .operation = LocalOperation::kAcquire,
                                  .lock = {.key = key,
                                           .ttl = Ttl(),
                                           .wait = ReplyTimeout(),
                                           .demand = demand}};
    const LocalRequest release = {.id = 1,
                                  .operation = LocalOperation::kRelease,
                                  .lock = {.key = key},
                                  .token = FencingToken(1)};
    clients_.push_back({.agent = clients_.size() % agents_.size(),
                        .acquire = EncodeLocal(acquire),
                        .release = EncodeLocal(release)});
  }

  // Blocks until all is over and all locks are released.
  absl::Status Run();

  void AddTo(PairFigures& figures) const {
    figures.latencies.Merge(latencies_);
    figures.waits.Merge(waits_);
    for (const Client& client : clients_) figures.pairs.push_back(client.pairs);
  }

 private:
  struct Agent {
    std::unique_ptr<LocalClient> connection;
    FrameReader reader{kLocalFrameBytesMax};
    FrameWriter writer;
  };
  struct Client {
    size_t agent = 0;
    std::string acquire;  // the requests
    std::string release;
    uint64_t asked = 0;       // the id of the one in flight
    Clock::time_point begun;  // or when it was due
    bool holds = false;
    uint64_t pairs = 0;  // that count
  };

  void BeginDue(Clock::time_point now);
  void Begin(size_t client, Clock::time_point due, Clock::time_point now);
  void Send(size_t client, std::string& request) {
    Client& it = clients_[client];
    it.asked = ++requests_ * kClientsMax + client;
    Mutable(request).mutate_id(it.asked);
    agents_[it.agent].writer.Copy(request);
    ++in_flight_;
  }
  absl::Status Flush(size_t agent);
  absl::Status Read(size_t agent);
  absl::Status Take(const local::wire::Reply& reply);

  static constexpr uint64_t kClientsMax = uint64_t{1} << 20;

  const Schedule schedule_;
  std::vector<Agent> agents_;
  std::vector<pollfd> watched_;  // for each agent
  std::vector<Client> clients_;
  std::set<std::pair<Clock::time_point, size_t>> due_;  // clients that wait
  size_t in_flight_ = 0;
  uint64_t requests_ = 0;
  Histogram latencies_;
  Histogram waits_;
};

absl::Status Load::Run() {
  Clock::time_point heard = Clock::now();
  for (;;) {
    const Clock::time_point now = Clock::now();
    if (in_flight_ == 0) heard = now;
    BeginDue(now);
    for (size_t i = 0; i < agents_.size(); ++i) {
      if (absl::Status status = Flush(i); !status.ok()) return status;
    }
    if (in_flight_ == 0 && due_.empty()) return absl::OkStatus();
    const Clock::time_point silent = heard + ToClock(ReplyTimeout());
    const Clock::time_point until =
        due_.empty() ? silent : std::min(silent, due_.begin()->first);
    const timespec timeout = absl::ToTimespec(
        std::max(absl::ZeroDuration(), absl::FromChrono(until - Clock::now())));
    if (ppoll(watched_.data(), watched_.size(), &timeout, nullptr) == 0) {
      if (until < silent) continue;
      return absl::DeadlineExceededError("the agent did not reply in time");
    }
    heard = Clock::now();
    for (size_t i = 0; i < agents_.size(); ++i) {
      if (watched_[i].revents == 0) continue;
      if (absl::Status status = Read(i); !status.ok()) return status;
    }
  }
}

absl::Status Load::Flush(size_t agent) {
  using enum FrameWriter::Progress;
  const auto progress = agents_[agent].writer.WriteTo(watched_[agent].fd);
  if (progress == kBroken) return AgentGone();
  watched_[agent].events = progress == kBlocked ? POLLIN | POLLOUT : POLLIN;
  return absl::OkStatus();
}

absl::Status Load::Read(size_t agent) {
  std::array<char, 65536> buffer;
  const ssize_t count =
      recv(watched_[agent].fd, buffer.data(), buffer.size(), 0);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return absl::OkStatus();
  if (count <= 0) return AgentGone();
  absl::Status status;
  const bool is_whole = agents_[agent].reader.Read(
      {buffer.data(), static_cast<size_t>(count)},
      [&](const std::string& frame) {
        status = Take(*local::wire::GetMessage(frame.data())->body_as_Reply());
        return status.ok();
      });
  if (is_whole) return Flush(agent);
  return status.ok() ? absl::InternalError("a reply is malformed") : status;
}

void Load::BeginDue(Clock::time_point now) {
  while (!due_.empty() && due_.begin()->first <= now) {
    const auto [due, client] = *due_.begin();
    due_.erase(due_.begin());
    Begin(client, due, now);
  }
}

void Load::Begin(size_t client, Clock::time_point due, Clock::time_point now) {
  // More than the agents can do is not waited for.
  if (now >= schedule_.end) return;
  clients_[client].begun = due;
  Send(client, clients_[client].acquire);
}

absl::Status Load::Take(const local::wire::Reply& reply) {
  const size_t client = reply.id() % kClientsMax;
  if (client >= clients_.size() ||
      std::exchange(clients_[client].asked, 0) != reply.id()) {
    return absl::InternalError("a reply to nothing");
  }
  --in_flight_;
  if (const Outcome outcome{reply.outcome()}; outcome != Outcome::kOk) {
    return absl::UnavailableError(
        absl::StrCat("the agent answered: ", OutcomeName(outcome), " ",
                     flatbuffers::GetCstring(reply.text())));
  }
  Client& it = clients_[client];
  it.holds = !it.holds;
  const Clock::time_point now = Clock::now();
  const bool counts = it.begun >= schedule_.counted_from;
  if (it.holds) {
    if (counts) waits_.Record(absl::FromChrono(now - it.begun));
    Mutable(it.release).mutate_token(reply.token());
    Send(client, it.release);
    return absl::OkStatus();
  }
  if (counts) {
    latencies_.Record(absl::FromChrono(now - it.begun));
    ++it.pairs;
  }
  if (schedule_.interval == Clock::duration::zero()) {
    Begin(client, now, now);
  } else {
    due_.insert({it.begun + schedule_.interval, client});
  }
  return absl::OkStatus();
}

// --- The agents --------------------------------------------------------------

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

absl::Duration CpuTimeOf(pid_t process) {
  clockid_t clock = 0;
  timespec used = {};
  if (clock_getcpuclockid(process, &clock) == 0) clock_gettime(clock, &used);
  return absl::DurationFromTimespec(used);
}

absl::Duration CpuTimeOfAll(AgentCluster& cluster) {
  absl::Duration sum;
  for (int i = 0; i < cluster.size(); ++i) {
    sum += CpuTimeOf(cluster.ProcessOf(i).pid());
  }
  return sum;
}

int64_t FindHighest(const AgentCluster& cluster, const char* figure) {
  int64_t highest = 0;
  for (int i = 0; i < cluster.size(); ++i) {
    const nlohmann::json status = cluster.Ask(i, {"status"}).body;
    if (!status.is_object()) continue;
    highest = std::max(highest, status.value(figure, int64_t{0}));
  }
  return highest;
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
  Load load(schedule);
  for (const int agent : *agents) {
    absl::StatusOr<std::unique_ptr<LocalClient>> connection =
        LocalClient::Connect(cluster.SocketOf(agent));
    if (!connection.ok()) return connection.status();
    load.Connect(*std::move(connection));
  }
  for (int i = 0; i < options.clients; ++i) {
    const int key = options.wanted == Wanted::kOwn ? i : 0;
    load.Add(absl::StrCat("bench-", key), DemandOf(options.wanted, i),
             schedule.interval / options.clients * i);
  }

  const absl::Duration cpu_before = CpuTimeOfAll(cluster);
  if (absl::Status status = load.Run(); !status.ok()) return status;

  PairFigures figures;
  const absl::Duration taken = absl::FromChrono(Clock::now() - schedule.first);
  figures.cores = absl::FDivDuration(CpuTimeOfAll(cluster) - cpu_before, taken);
  for (int i = 0; i < cluster.size(); ++i) {
    figures.largest_mib =
        std::max(figures.largest_mib,
                 ReadKibOf(cluster.ProcessOf(i).pid(), "VmHWM:") / 1024);
  }
  load.AddTo(figures);
  return figures;
}

}  // namespace cachalot::tools
