#ifndef TOOLS_DEV_BENCHMARK_ZOOKEEPER_CLUSTER_H_
#define TOOLS_DEV_BENCHMARK_ZOOKEEPER_CLUSTER_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/base/child_process.h"

namespace cachalot::tools {

// Three of Debian's ZooKeeper on loopback, with the settings of its sample
// configuration, so each write is synced. They end when this is destroyed.
struct ZooKeeperCluster {
  // Its name and version. Errors: those of AskVersion().
  static absl::StatusOr<std::string> Describe();
  // `folder` gets their data.
  // Errors: NotFound (no ZooKeeper), and those of Eventually().
  static absl::StatusOr<ZooKeeperCluster> Start(const std::string& folder);

  std::vector<ChildProcess> members;
  std::string leader;  // its address for clients
};

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_ZOOKEEPER_CLUSTER_H_
