#include "tools/dev/benchmark/client_workload.h"

#include <errno.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/api/coordinator.h"
#include "io/local/client.h"
#include "io/local/path.h"
#include "io/os/socket.h"
#include "io/os/wait_deadline.h"
#include "tools/base/interrupt.h"
#include "tools/dev/benchmark/histogram.h"
#include "tools/dev/benchmark/pair_workload.h"

namespace cachalot::tools {
namespace {

constexpr absl::Duration kCallTimeout = absl::Seconds(10);
constexpr absl::Duration kLeaseTtl = absl::Seconds(30);
constexpr char kOwnKey[] = "bench-interface";

absl::StatusOr<FencingToken> CallOk(LocalClient& client,
                                    ClientRequest request) {
  const absl::StatusOr<LocalReply> reply =
      client.Call(ToLocalRequest(std::move(request)), kCallTimeout);
  if (!reply.ok()) return reply.status();
  if (reply->answer.outcome == Outcome::kOk) return reply->answer.token;
  return absl::UnavailableError(absl::StrCat(OutcomeName(reply->answer.outcome),
                                             " ", reply->answer.text));
}

absl::Status PairLocally(LocalClient& client) {
  const absl::StatusOr<FencingToken> token =
      CallOk(client, {.what = AcquireLock{{.key = kOwnKey, .ttl = kLeaseTtl}}});
  if (!token.ok()) return token.status();
  return CallOk(client, {.what = GrantRequest{kOwnKey, *token, "",
                                              GrantRequest::Release()}})
      .status();
}

absl::Status PairThinly(Coordinator& client) {
  absl::StatusOr<HeldLock> lock = client.TryLock(kOwnKey, kLeaseTtl);
  return lock.ok() ? lock->Release() : lock.status();
}

// The body of the response, which is one flat JSON object.
absl::StatusOr<nlohmann::json> Post(int socket, absl::string_view path,
                                    absl::string_view body) {
  const std::string request = absl::StrCat(
      "POST ", path,
      " HTTP/1.1\r\nHost: localhost\r\nContent-Length: ", body.size(),
      "\r\n\r\n", body);
  if (send(socket, request.data(), request.size(), MSG_NOSIGNAL) < 0)
    return SystemError("send", errno);
  std::string response;
  std::array<char, 4096> buffer;
  while (!absl::StrContains(response, '}')) {
    const ssize_t count = recv(socket, buffer.data(), buffer.size(), 0);
    if (count <= 0) return absl::UnavailableError("no HTTP response");
    response.append(buffer.data(), static_cast<size_t>(count));
  }
  if (!absl::StartsWith(response, "HTTP/1.1 200"))
    return absl::UnavailableError(response);
  return nlohmann::json::parse(response.substr(response.find('{')));
}

absl::Status PairOverHttp(int socket) {
  const auto grant =
      Post(socket, "/v1/acquire",
           absl::StrCat(R"({"ttl":"30s","key":")", kOwnKey, "\"}"));
  if (!grant.ok()) return grant.status();
  return Post(socket, "/v1/release",
              absl::StrCat(R"({"key":")", kOwnKey, R"(","token":")",
                           grant->value("token", ""), "\"}"))
      .status();
}

absl::StatusOr<FileDescriptor> ConnectPlainly(const std::string& path) {
  const absl::StatusOr<SocketAddress> address = ToUnixAddress(path);
  if (!address.ok()) return address.status();
  FileDescriptor fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval timeout = absl::ToTimeval(kCallTimeout);
  if (setsockopt(fd.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) !=
          0 ||
      connect(fd.get(), address->get(), address->length) != 0) {
    return SystemError("connect", errno);
  }
  return fd;
}

absl::StatusOr<double> MedianMicroseconds(
    const std::function<absl::Status()>& pair, absl::Duration turn) {
  Histogram times;
  const WaitDeadline end = WaitDeadline::After(turn);
  do {
    const auto begin = std::chrono::steady_clock::now();
    if (const absl::Status status = pair(); !status.ok()) return status;
    times.Record(absl::FromChrono(std::chrono::steady_clock::now() - begin));
  } while (!end.has_passed());
  return absl::ToDoubleMicroseconds(times.Quantile(0.5));
}

}  // namespace

absl::StatusOr<std::vector<InterfaceFigures>> MeasureInterfaces(
    const AgentCluster& cluster, int agent, absl::Duration duration) {
  constexpr absl::Duration kTurn = absl::Milliseconds(100);
  const std::string& path = cluster.SocketOf(agent);
  const auto local = LocalClient::Connect(path);
  if (!local.ok()) return local.status();
  const auto thin = Coordinator::Create({.agent = path});
  if (!thin.ok()) return thin.status();
  const absl::StatusOr<FileDescriptor> http = ConnectPlainly(path);
  if (!http.ok()) return http.status();
  const std::vector<std::pair<std::string, std::function<absl::Status()>>>
      kinds = {{"local", [&] { return PairLocally(**local); }},
               {"thin", [&] { return PairThinly(**thin); }},
               {"http", [&] { return PairOverHttp(http->get()); }}};
  std::vector<std::vector<double>> times(kinds.size());
  for (int64_t round = 0; round < std::max<int64_t>(1, duration / kTurn);
       ++round) {
    if (Interrupted()) return absl::CancelledError("interrupted");
    for (size_t i = 0; i < kinds.size(); ++i) {
      const absl::StatusOr<double> median =
          MedianMicroseconds(kinds[i].second, kTurn);
      if (!median.ok()) return median.status();
      times[i].push_back(*median);
    }
  }
  std::vector<InterfaceFigures> figures;
  for (size_t i = 0; i < kinds.size(); ++i) {
    std::vector<double> ratios = times[i];
    for (size_t round = 0; round < ratios.size(); ++round)
      ratios[round] /= times[0][round];
    figures.push_back(
        {kinds[i].first, Estimate::Of(times[i]), Estimate::Of(ratios)});
  }
  return figures;
}

absl::StatusOr<CrowdFigures> MeasureCrowd(AgentCluster& cluster, int clients,
                                          absl::Duration duration) {
  rlimit limit = {};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0 ||
      limit.rlim_cur < static_cast<rlim_t>(clients) + 64) {
    return absl::ResourceExhaustedError(
        "too few open files for these clients; raise ulimit -Hn");
  }
  const auto find_term = [&] {
    return cluster.Ask(0, {"status"}).body.value("term", int64_t{0});
  };
  const int64_t term = find_term();
  const pid_t agent = cluster.ProcessOf(0).pid();
  const double kib_before = ReadKibOf(agent, "VmRSS:");
  std::vector<std::pair<std::unique_ptr<LocalClient>, GrantRequest>> crowd;
  for (int i = 0; i < clients; ++i) {
    auto client = LocalClient::Connect(cluster.SocketOf(0));
    if (!client.ok()) return client.status();
    const std::string key = absl::StrCat("crowd-", clients, "-", i);
    const AcquireLock acquire = {{.key = key, .ttl = kLeaseTtl},
                                 {.binding = GrantTerms::Binding::kConnection,
                                  .renewer = GrantTerms::Renewer::kMember}};
    const absl::StatusOr<FencingToken> token =
        CallOk(**client, {.what = acquire, .is_portable = true});
    if (!token.ok()) return token.status();
    (*client)->Send(GrantRequest{
        key, *token, "", GrantRequest::AwaitLoss{.or_revocation = true}});
    crowd.emplace_back(*std::move(client),
                       GrantRequest{key, *token, "", GrantRequest::Check()});
  }
  const WaitDeadline end = WaitDeadline::After(duration);
  do {
    const WaitDeadline next = WaitDeadline::After(absl::Seconds(1));
    for (const auto& [client, check] : crowd) {
      if (const absl::Status status = CallOk(*client, {.what = check}).status();
          !status.ok())
        return status;
    }
    if (!SleepUntil(next)) return absl::CancelledError("interrupted");
  } while (!end.has_passed());
  return CrowdFigures{
      .kib_per_client = (ReadKibOf(agent, "VmRSS:") - kib_before) / clients,
      .elections = find_term() - term};
}

}  // namespace cachalot::tools
