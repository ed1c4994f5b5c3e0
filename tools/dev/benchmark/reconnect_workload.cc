#include "tools/dev/benchmark/reconnect_workload.h"

#include <sched.h>

#include <chrono>
#include <latch>
#include <memory>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "io/local/client.h"
#include "io/secure/certificates.h"
#include "tools/cli/secure/authority.h"

namespace cachalot::tools {

absl::StatusOr<absl::Duration> MeasureReconnect(const AgentCluster& cluster,
                                                int clients) {
  constexpr absl::Duration kPatience = absl::Minutes(1);
  const auto certificates = Certificates::Load(
      Authority(cluster.folder()).FilesOf("client"), CertificateRole::kClient);
  if (!certificates.ok()) return certificates.status();
  const auto security =
      std::make_shared<StreamSecurity>(*certificates, StreamUse::kClients);
  const Address agent = *Address::Parse(cluster.ClientsOf(0));
  std::vector<absl::StatusOr<std::unique_ptr<LocalClient>>> connections(
      static_cast<size_t>(clients));
  std::latch start(1);
  const auto connect_and_lock = [&](size_t i) {
    // They stand for other machines, and must not take the processors of the
    // agents.
    const sched_param none = {};
    sched_setscheduler(0, SCHED_IDLE, &none);
    start.wait();
    auto& client = connections[i];
    client =
        LocalClient::ConnectRemote(agent, security, {.timeout = kPatience});
    if (!client.ok()) return;
    const absl::StatusOr<LocalReply> reply = (*client)->Call(
        AcquireLock{{.key = absl::StrCat("reconnect-", i),
                     .ttl = kPatience,
                     .wait = kPatience},
                    {.binding = GrantTerms::Binding::kConnection}},
        kPatience);
    if (!reply.ok()) {
      client = reply.status();
    } else if (reply->answer.outcome != Outcome::kOk) {
      client = absl::UnavailableError(reply->answer.text);
    }
  };
  const auto find_term = [&] {
    return cluster.Ask(0, {"status"}).body["term"];
  };
  const auto term = find_term();
  std::vector<std::jthread> threads;
  for (size_t i = 0; i < connections.size(); ++i) {
    threads.emplace_back(connect_and_lock, i);
  }
  const auto begin = std::chrono::steady_clock::now();
  start.count_down();
  threads.clear();
  const absl::Duration time =
      absl::FromChrono(std::chrono::steady_clock::now() - begin);
  for (const auto& client : connections) {
    if (!client.ok()) return client.status();
  }
  if (find_term() == term) return time;
  return absl::UnavailableError("the handshakes have caused an election");
}

}  // namespace cachalot::tools
