#ifndef TOOLS_DEV_BENCHMARK_ETCD_CLUSTER_H_
#define TOOLS_DEV_BENCHMARK_ETCD_CLUSTER_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tools/base/child_process.h"

namespace cachalot::tools {

struct Timeouts {
  absl::Duration heartbeat;
  // The least; both etcd and Cachalot wait for up to twice as long.
  absl::Duration election;
};

// Three of the etcd in $PATH on loopback, with mutual TLS between them and
// towards clients. They end when this is destroyed.
struct EtcdCluster {
  static constexpr Timeouts kDefaults = {absl::Milliseconds(100),
                                         absl::Seconds(1)};

  // Its name and version. Errors: those of AskVersion().
  static absl::StatusOr<std::string> Describe();
  // `folder` has an Authority, and gets their certificates and data, which
  // replace those of an earlier cluster.
  // Errors: those of Eventually() and Authority.
  static absl::StatusOr<EtcdCluster> Start(
      const std::string& folder, const Timeouts& timeouts = kDefaults);

  std::vector<ChildProcess> members;
  std::vector<std::string> addresses;  // for clients
  size_t leader = 0;                   // at the start
};

}  // namespace cachalot::tools

#endif  // TOOLS_DEV_BENCHMARK_ETCD_CLUSTER_H_
