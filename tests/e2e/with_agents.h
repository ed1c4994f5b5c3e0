#ifndef TESTS_E2E_WITH_AGENTS_H_
#define TESTS_E2E_WITH_AGENTS_H_

#include <fstream>
#include <sstream>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/storage/memory_file.h"
#include "engine/types/memory.h"
#include "engine/types/options.h"
#include "gtest/gtest.h"
#include "tools/dev/harness/agent_cluster.h"

namespace cachalot::tools {

// Waits until the agent's directory names its cluster. An agent reports that
// it is a member before it has saved that.
inline absl::Status AwaitSavedCluster(const AgentCluster& cluster, int agent,
                                      absl::Duration timeout) {
  return Eventually("the cluster to be saved", timeout, [&] {
    std::ostringstream bytes;
    bytes << std::ifstream(cluster.DirectoryOf(agent) + "/memory").rdbuf();
    const absl::StatusOr<Memory> memory =
        DecodeMemory(kDefaultCluster, bytes.str());
    return memory.ok() && !memory->cluster.IsNone();
  });
}

// A fixture whose tests share one cluster of `kSize` agents, all of which vote
// that may.
template <int kSize, typename Base = testing::Test>
class WithAgents : public Base {
 protected:
  static void SetUpTestSuite() {
    cluster_ = new AgentCluster(AgentCluster::Create({.size = kSize}).value());
    ASSERT_TRUE(cluster_->StartAll().ok());
    const absl::Status status = cluster_->AwaitVoters(0, absl::Seconds(30));
    ASSERT_TRUE(status.ok()) << status;
  }
  static void TearDownTestSuite() {
    delete cluster_;
    cluster_ = nullptr;
  }

  static inline AgentCluster* cluster_ = nullptr;
};

}  // namespace cachalot::tools

#endif  // TESTS_E2E_WITH_AGENTS_H_
