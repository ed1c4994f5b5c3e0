#include "tools/dev/benchmark/outage_workload.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/types/request.h"
#include "io/local/client.h"
#include "io/local/protocol.h"
#include "nlohmann/json.hpp"
#include "tools/base/child_process.h"
#include "tools/base/interrupt.h"

namespace cachalot::tools {
namespace {

using Clock = std::chrono::steady_clock;

// Before the outage, so that there is something to compare with.
constexpr std::chrono::seconds kUsualTime(1);
constexpr absl::Duration Patience() { return absl::Seconds(30); }
constexpr absl::Duration CallTimeout() { return absl::Seconds(10); }

// A program that takes a lock and releases it, again and again, and does not
// give up if the agent is gone. Then it takes another lock: the one that it may
// have had is held until the session of that agent ends.
class Client {
 public:
  Client(std::string socket, std::string key)
      : socket_(std::move(socket)), key_(std::move(key)) {
    thread_ = std::jthread([this](std::stop_token stop) { Run(stop); });
  }

  // When it was granted a lock, in order. To be called once.
  std::vector<Clock::time_point> Stop() {
    thread_.request_stop();
    thread_.join();
    return std::move(grants_);
  }
  bool WasGrantedAfter(Clock::time_point time) const {
    const std::lock_guard<std::mutex> lock(mutex_);
    return !grants_.empty() && grants_.back() > time;
  }

 private:
  void Run(const std::stop_token& stop) {
    std::unique_ptr<LocalClient> agent;
    std::string key;
    for (int agents = 0; !stop.stop_requested();) {
      if (agent == nullptr) {
        absl::StatusOr<std::unique_ptr<LocalClient>> connected =
            LocalClient::Connect(socket_, {.timeout = absl::Milliseconds(100)});
        if (!connected.ok()) {
          std::this_thread::sleep_for(std::chrono::milliseconds(1));
          continue;
        }
        agent = *std::move(connected);
        key = absl::StrCat(key_, "-", ++agents);
      }
      const absl::StatusOr<LocalReply> granted = agent->Call(
          AcquireLock{{.key = key, .ttl = absl::Minutes(1)},
                      {.binding = GrantTerms::Binding::kConnection}},
          CallTimeout());
      if (!granted.ok()) {
        agent.reset();
      } else if (granted->answer.outcome == Outcome::kOk) {
        Note(Clock::now());
        const absl::StatusOr<LocalReply> released =
            agent->Call(GrantRequest{key, granted->answer.token, "",
                                     GrantRequest::Release()},
                        CallTimeout());
        if (!released.ok()) agent.reset();
      }
    }
  }

  void Note(Clock::time_point time) {
    const std::lock_guard<std::mutex> lock(mutex_);
    grants_.push_back(time);
  }

  const std::string socket_;
  const std::string key_;
  mutable std::mutex mutex_;
  std::vector<Clock::time_point> grants_;
  std::jthread thread_;
};

// The longest time between two of `times`, from `begin` to `end`.
absl::Duration LongestGap(const std::vector<Clock::time_point>& times,
                          Clock::time_point begin, Clock::time_point end) {
  Clock::duration longest{};
  Clock::time_point last = begin;
  for (const Clock::time_point time : times) {
    if (time <= begin || time > end) continue;
    longest = std::max(longest, time - last);
    last = time;
  }
  return absl::FromChrono(longest);
}

absl::StatusOr<int> FindLeader(const AgentCluster& cluster) {
  const AgentCluster::Reply status = cluster.Ask(0, {"members"});
  if (status.body.is_object()) {
    for (const nlohmann::json& member : status.body["members"]) {
      if (member.value("role", "") != "leader") continue;
      for (int i = 0; i < cluster.size(); ++i) {
        if (member.value("name", "") == AgentCluster::NameOf(i)) return i;
      }
    }
  }
  return absl::UnavailableError(absl::StrCat("nobody leads: ", status.text));
}

absl::Status Begin(AgentCluster& cluster, Outage outage, int leader) {
  switch (outage) {
    case Outage::kKillLeader:
      cluster.Kill(leader);
      return absl::OkStatus();
    case Outage::kStopLeader:
      cluster.ProcessOf(leader).Signal(SIGSTOP);
      return absl::OkStatus();
    case Outage::kRestartAll:
      for (int i = 0; i < cluster.size(); ++i) cluster.Kill(i);
      return cluster.StartAll();
  }
  return absl::OkStatus();
}

absl::Status Mend(AgentCluster& cluster, Outage outage, int leader) {
  if (outage == Outage::kStopLeader) {
    cluster.ProcessOf(leader).Signal(SIGCONT);
  }
  if (outage == Outage::kKillLeader) {
    if (absl::Status status = cluster.Start(leader); !status.ok()) {
      return status;
    }
  }
  return cluster.AwaitVoters(leader, Patience());
}

}  // namespace

absl::StatusOr<OutageFigures> MeasureOutage(AgentCluster& cluster,
                                            Outage outage) {
  const absl::StatusOr<int> leader = FindLeader(cluster);
  if (!leader.ok()) return leader.status();
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < cluster.size(); ++i) {
    if (i == *leader && outage != Outage::kRestartAll) continue;
    clients.push_back(std::make_unique<Client>(cluster.SocketOf(i),
                                               absl::StrCat("outage-", i)));
  }
  const Clock::time_point started = Clock::now();
  std::this_thread::sleep_for(kUsualTime);
  const Clock::time_point begun = Clock::now();
  if (absl::Status status = Begin(cluster, outage, *leader); !status.ok()) {
    return status;
  }
  // What was on its way may still come.
  const Clock::time_point settled = begun + std::chrono::milliseconds(50);
  const absl::Status over = Eventually("grants to all", Patience(), [&] {
    return std::all_of(clients.begin(), clients.end(), [&](const auto& client) {
      return client->WasGrantedAfter(settled);
    });
  });
  OutageFigures figures;
  std::vector<Clock::time_point> all;
  for (const std::unique_ptr<Client>& client : clients) {
    const std::vector<Clock::time_point> grants = client->Stop();
    figures.worst_client =
        std::max(figures.worst_client, LongestGap(grants, begun, Clock::now()));
    all.insert(all.end(), grants.begin(), grants.end());
  }
  std::sort(all.begin(), all.end());
  figures.any_client = LongestGap(all, begun, Clock::now());
  figures.before =
      LongestGap(all, started + std::chrono::milliseconds(100), begun);
  if (!over.ok()) return over;
  if (absl::Status status = Mend(cluster, outage, *leader); !status.ok()) {
    return status;
  }
  return figures;
}

}  // namespace cachalot::tools
