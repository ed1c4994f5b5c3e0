#include "tools/dev/benchmark/zookeeper_cluster.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "tools/dev/benchmark/peer_version.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {
namespace {

std::string JarFolder() {
  const char* const folder = std::getenv("ZOOKEEPER_JARS");
  return folder == nullptr ? "/usr/share/java" : folder;
}

// Jute comes first, because the server's manifest names the system's copy.
std::string ClassPath() {
  return absl::StrCat(JarFolder(), "/zookeeper-jute.jar:", JarFolder(),
                      "/zookeeper.jar:/usr/share/java/slf4j-simple.jar");
}

}  // namespace

absl::StatusOr<std::string> ZooKeeperCluster::Describe() {
  const absl::StatusOr<std::string> version =
      AskVersion({"java", "-cp", ClassPath(),
                  "org.apache.zookeeper.version.VersionInfoMain"});
  if (!version.ok()) return version.status();
  return "ZooKeeper " + *version;
}

absl::StatusOr<ZooKeeperCluster> ZooKeeperCluster::Start(
    const std::string& folder) {
  constexpr size_t kMembers = 3;
  std::error_code error;
  if (!std::filesystem::exists(JarFolder() + "/zookeeper.jar", error))
    return absl::NotFoundError(
        "no ZooKeeper; install the package libzookeeper-java");
  const absl::StatusOr<std::vector<int>> ports = FreePorts(3 * kMembers);
  if (!ports.ok()) return ports.status();
  std::string servers;
  for (size_t i = 0; i < kMembers; ++i) {
    absl::StrAppend(&servers, "server.", i + 1,
                    "=127.0.0.1:", (*ports)[kMembers + i], ":",
                    (*ports)[2 * kMembers + i], "\n");
  }
  const auto home_of = [&](size_t i) {
    return absl::StrCat(folder, "/zookeeper", i);
  };
  ZooKeeperCluster cluster;
  for (size_t i = 0; i < kMembers; ++i) {
    const std::string home = home_of(i);
    std::filesystem::create_directories(home, error);
    std::ofstream(home + "/myid") << i + 1;
    std::ofstream(home + "/zoo.cfg")
        << "tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer="
           "false\n"
        << "clientPortAddress=127.0.0.1\nclientPort=" << (*ports)[i]
        << "\ndataDir=" << home << "\n"
        << servers;
    absl::StatusOr<ChildProcess> member = ChildProcess::Start(
        {"/usr/bin/env", "java", "-cp", ClassPath(),
         absl::StrCat("-Dorg.slf4j.simpleLogger.logFile=", home, "/log"),
         "org.apache.zookeeper.server.quorum.QuorumPeerMain",
         home + "/zoo.cfg"});
    if (!member.ok()) return member.status();
    cluster.members.push_back(*std::move(member));
  }
  const absl::Status ready =
      Eventually("ZooKeeper to serve clients", absl::Minutes(1), [&] {
        size_t serving = 0;
        for (size_t i = 0; i < kMembers; ++i) {
          std::ifstream log(home_of(i) + "/log");
          const std::string text(std::istreambuf_iterator<char>(log), {});
          serving += absl::StrContains(text, " - broadcast") ? 1 : 0;
          if (absl::StrContains(text, "leading - broadcast"))
            cluster.leader = absl::StrCat("127.0.0.1:", (*ports)[i]);
        }
        return serving == kMembers;
      });
  if (!ready.ok()) return ready;
  return cluster;
}

}  // namespace cachalot::tools
