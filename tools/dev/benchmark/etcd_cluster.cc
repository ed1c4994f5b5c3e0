#include "tools/dev/benchmark/etcd_cluster.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "tools/cli/secure/authority.h"
#include "tools/dev/benchmark/peer_version.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

absl::StatusOr<std::string> EtcdCluster::Describe() {
  const absl::StatusOr<std::string> version = AskVersion({"etcd", "--version"});
  if (!version.ok()) return version.status();
  return "etcd " + *version;
}

absl::StatusOr<EtcdCluster> EtcdCluster::Start(const std::string& folder,
                                               const Timeouts& timeouts) {
  constexpr size_t kMembers = 3;
  const absl::StatusOr<std::vector<int>> ports = FreePorts(2 * kMembers);
  if (!ports.ok()) return ports.status();
  const Authority authority(folder);
  const CertificateFiles files = authority.FilesOf("etcd");
  std::error_code absent;
  if (!std::filesystem::exists(files.cert, absent)) {
    const absl::Status issued =
        authority.Issue("etcd", CertificateRole::kMember, {}, {"127.0.0.1"});
    if (!issued.ok()) return issued;
  }
  const std::string home = folder + "/etcd-data";
  std::filesystem::remove_all(home, absent);
  std::filesystem::create_directory(home, absent);
  const auto url = [&](size_t i) {
    return absl::StrCat("https://127.0.0.1:", (*ports)[i]);
  };
  std::vector<std::string> peers;
  peers.reserve(kMembers);
  for (size_t i = 0; i < kMembers; ++i) {
    peers.push_back(absl::StrCat("etcd", i, "=", url(i)));
  }
  EtcdCluster cluster;
  for (size_t i = 0; i < kMembers; ++i) {
    const std::string clients = url(kMembers + i);
    std::vector<std::string> command = {
        "/usr/bin/env", "etcd", absl::StrCat("--name=etcd", i),
        absl::StrCat("--data-dir=", home, "/", i),
        absl::StrCat("--heartbeat-interval=",
                     absl::ToInt64Milliseconds(timeouts.heartbeat)),
        absl::StrCat("--election-timeout=",
                     absl::ToInt64Milliseconds(timeouts.election)),
        "--initial-cluster=" + absl::StrJoin(peers, ","),
        "--listen-peer-urls=" + url(i),
        "--initial-advertise-peer-urls=" + url(i),
        "--listen-client-urls=" + clients, "--advertise-client-urls=" + clients,
        // Nobody reads its log later, and a full pipe would stop it.
        "--logger=zap", absl::StrCat("--log-outputs=", home, "/", i, ".log")};
    for (const char* const side : {"--", "--peer-"}) {
      command.insert(command.end(),
                     {absl::StrCat(side, "cert-file=", files.cert),
                      absl::StrCat(side, "key-file=", files.key),
                      absl::StrCat(side, "trusted-ca-file=", files.ca),
                      absl::StrCat(side, "client-cert-auth")});
    }
    absl::StatusOr<ChildProcess> member =
        ChildProcess::Start(std::move(command));
    if (!member.ok()) return member.status();
    cluster.members.push_back(*std::move(member));
    cluster.addresses.push_back(clients);
  }
  for (size_t i = 0; i < kMembers; ++i) {
    const absl::Status ready =
        Eventually("etcd to serve clients", absl::Seconds(30), [&] {
          std::ifstream log(absl::StrCat(home, "/", i, ".log"));
          const std::string text(std::istreambuf_iterator<char>(log), {});
          if (absl::StrContains(text, "became leader")) cluster.leader = i;
          return absl::StrContains(text, "serving client traffic");
        });
    if (!ready.ok()) return ready;
  }
  return cluster;
}

}  // namespace cachalot::tools
