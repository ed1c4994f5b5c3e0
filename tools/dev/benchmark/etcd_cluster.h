#ifndef TOOLS_DEV_BENCHMARK_ETCD_CLUSTER_H_
#define TOOLS_DEV_BENCHMARK_ETCD_CLUSTER_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/base/child_process.h"

namespace cachalot::tools {

// Three of Debian's etcd on loopback, with default timeouts, and with mutual
// TLS between them and towards clients. They end when this is destroyed.
struct EtcdCluster {
  // `folder` has an Authority, and gets their certificates and data.
  // Errors: NotFound (no etcd), and those of Eventually() and
  // Authority.
  static absl::StatusOr<EtcdCluster> Start(const std::string& folder);

  std::vector<ChildProcess> members;
  std::vector<std::string> addresses;  // for clients
};

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_ETCD_CLUSTER_H_
